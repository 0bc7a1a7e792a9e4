package tui

import (
	"regexp"
	"strings"

	"positivity-exchange/client/profile"
)

// asksRouter matches the commands in a notice that ask a router. Servers name such commands, too, and do not
// know at which address people reach them.
var asksRouter = regexp.MustCompile(`\bpx (?:room|people|status|where|create|delete)\b`)

// commandsAt adds to the commands in a notice the flags with which they reach some routers.
func commandsAt(routers, trust, notice string) string {
	return asksRouter.ReplaceAllStringFunc(notice, func(command string) string { return commandAt(routers, trust, command) })
}

// commandAt returns a command of px with the flags with which it reaches some routers, but for those that it
// asks without a flag.
func commandAt(routers, trust, command string) string {
	if host, port, _ := strings.Cut(routers, ":"); host != "" && (host != "localhost" && host != "127.0.0.1" || port != "" && port != "8080") {
		command += " --router " + routers
	}
	switch trust {
	case "":
		return command
	case profile.TrustSystem:
		return command + " --tls"
	}
	return command + " --tls-ca " + trust
}
