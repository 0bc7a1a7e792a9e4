package cmdline

import (
	"os"

	"github.com/urfave/cli/v2"
)

// px rejects the names of earlier releases, and prints their replacements. To ignore one would be dangerous: without
// PX_LOG, a node would start an empty cluster beside the real one.

// renamedFlags lists the former flags. Two flags of different commands may have had one name.
var renamedFlags = []struct {
	former, current string
	hasVariable     bool
}{
	{"log", "store", true},
	{"history", "retention", true},
	{"talk-rate", "rate-limit", true},
	{"shared-address", "limit-exempt", true},
	{"crowd", "presence-limit", true},
	{"phones", "push-host", true},
	{"phone-pause", "push-delay", true},
	{"hooks", "webhook-listen", true},
	{"hooks-url", "webhook-url", true},
	{"places", "max-sessions", true},
	{"back", "remove", true},
	{"description", "topic", true},
	{"patience", "request-timeout", true}, // only a variable
	{"places", "uses", false},
	{"why", "reason", false},
	{"answer", "reply-to", false},
	{"young", "min-age", false},
	{"leave-out", "skip-partition", false},
	{"without-rest", "keep-partial", false},
}

// renamedCommands maps the former commands to their replacements.
var renamedCommands = map[string]string{
	"people":        "px user, device, invite, operator, registration or purge",
	"hook":          "px webhook create",
	"secret change": "px secret rotate",
	"room none":     "px room ROOM reset",
	"room history":  "px room ROOM retention",
	"room guests":   "px room ROOM speak",
}

// CheckRenamedVariables returns a usage error if the environment has a former variable.
func CheckRenamedVariables() error {
	for _, f := range renamedFlags {
		if former := EnvName(f.former); f.hasVariable && os.Getenv(former) != "" {
			return Usagef("%s is now %s: rename the variable", former, EnvName(f.current))
		}
	}
	return nil
}

// checkRenamedFlag returns a usage error if arg is the former name of one of the command's flags.
func checkRenamedFlag(command *cli.Command, arg string) error {
	if known, _ := KnownFlag(command, arg); known || !looksLikeFlag(arg) {
		return nil
	}
	for _, f := range renamedFlags {
		if f.former == FlagName(arg) && FindFlag(command, f.current) != nil {
			return Usagef("--%s is now --%s", f.former, f.current)
		}
	}
	return nil
}
