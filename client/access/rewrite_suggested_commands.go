package access

import (
	"cmp"
	"regexp"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/profile"
)

// routerCommand matches the px commands in a notice that contact a router. Servers suggest such commands too, without
// knowing the address at which users reach them.
var routerCommand = regexp.MustCompile(`\bpx (?:(?:user|device|operator|webhook) [a-z-]+|invite(?: list| revoke)?|registration|purge|room|people|status|where|create|delete)\b`)

// RewriteCommands rewrites the px commands in a notice so that they work as printed: program is how px is started on this
// machine, and routers and trust are as in Config.
func RewriteCommands(program, routers, trust, notice string) string {
	return routerCommand.ReplaceAllStringFunc(notice, func(command string) string {
		return withRouterFlags(routers, trust, cmp.Or(program, "px")+strings.TrimPrefix(command, "px"))
	})
}

// withRouterFlags appends to a px command the flags that it needs to reach routers. It omits --router for the default
// address.
func withRouterFlags(routers, trust, command string) string {
	if host, port, _ := strings.Cut(routers, ":"); host != "" && (host != "localhost" && host != "127.0.0.1" || port != "" && port != "8080") {
		command += " --router " + routers
	}
	switch trust {
	case "":
		return command
	case profile.TrustSystem:
		return command + " --tls"
	}
	return command + " --tls-ca " + syntax.ShellQuote(trust)
}
