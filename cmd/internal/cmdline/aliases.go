package cmdline

import (
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// Alias maps an old spelling to the current one. Old spellings are hidden, and work permanently.
type Alias struct{ Old, New string }

// Aliases lists every old spelling: commands without the leading px, flags with their dashes, and environment
// variables that have no flag. The variable of a renamed flag is renamed with it.
var Aliases = []Alias{
	{"people claim", "user register"},
	{"people unclaim", "user unregister"},
	{"people code", "user recover"},
	{"people keep", "user reserve"},
	{"people unkeep", "user unreserve"},
	{"people list", "user list"},
	{"people export", "user export"},
	{"people delete", "user delete"},
	{"people undelete", "user undelete"},
	{"people block", "user block"},
	{"people unblock", "user unblock"},
	{"people arrivals", "user logins"},
	{"people on", "user enable-accounts"},
	{"people device", "device add"},
	{"people devices", "device list"},
	{"people remove", "device remove"},
	{"people appoint", "operator add"},
	{"people dismiss", "operator remove"},
	{"people invite", "invite"},
	{"people invite list", "invite list"},
	{"people invite revoke", "invite revoke"},
	{"people door", "registration"},
	{"people out", "purge"},
	{"hook", "webhook create"},
	{"secret change", "secret rotate"},
	{"room none", "room reset"},
	{"room history", "room retention"},
	{"room guests", "room speak"},

	{"--log", "--store"},
	{"--history", "--retention"},
	{"--talk-rate", "--rate-limit"},
	{"--shared-address", "--limit-exempt"},
	{"--crowd", "--presence-limit"},
	{"--phones", "--push-host"},
	{"--phone-pause", "--push-delay"},
	{"--hooks", "--webhook-listen"},
	{"--hooks-url", "--webhook-url"},
	{"--places", "--max-sessions"},
	{"--places", "--uses"},
	{"--why", "--reason"},
	{"--answer", "--reply-to"},
	{"--back", "--remove"},
	{"--young", "--min-age"},
	{"--description", "--topic"},
	{"--leave-out", "--skip-partition"},
	{"--without-rest", "--keep-partial"},

	{"PX_PATIENCE", "PX_REQUEST_TIMEOUT"},
}

// IsFlag reports whether the alias renames a flag.
func (a Alias) IsFlag() bool { return strings.HasPrefix(a.Old, "--") }

// IsVariable reports whether the alias renames an environment variable.
func (a Alias) IsVariable() bool { return strings.HasPrefix(a.Old, "PX_") }

// IsCommand reports whether the alias renames a command.
func (a Alias) IsCommand() bool { return !a.IsFlag() && !a.IsVariable() }

// currentName returns the current name of a command, which may be given in an old spelling.
func currentName(name string) string {
	if i := slices.IndexFunc(Aliases, func(a Alias) bool { return a.IsCommand() && a.Old == name }); i >= 0 {
		return Aliases[i].New
	}
	return name
}

// addOldNames makes a flag accept its old name and, if it has an environment variable, the old variable.
func addOldNames(f cli.Flag) {
	current := "--" + flagField(f, "Name").String()
	for _, a := range Aliases {
		if a.New != current {
			continue
		}
		if old := FlagName(a.Old); !hasName(f, old) {
			names, variables := flagField(f, "Aliases"), flagField(f, "EnvVars")
			names.Set(reflect.Append(names, reflect.ValueOf(old)))
			if variables.Len() > 0 {
				variables.Set(reflect.Append(variables, reflect.ValueOf(EnvName(old))))
			}
		}
	}
}

// variableNames returns all spellings of an environment variable, the current one first.
func variableNames(name string) []string {
	for _, a := range Aliases {
		names := []string{a.New, a.Old}
		if a.IsFlag() {
			names = []string{EnvName(FlagName(a.New)), EnvName(FlagName(a.Old))}
		}
		if slices.Contains(names, name) {
			return names
		}
	}
	return []string{name}
}

// Getenv returns the value of an environment variable in any of its spellings, and the spelling that has the value.
func Getenv(name string) (value, spelling string) {
	for _, spelling := range variableNames(name) {
		if value := os.Getenv(spelling); value != "" {
			return value, spelling
		}
	}
	return "", name
}

// oldSpellingKey is the key in cli.App.Metadata that marks a command line with an old command name.
const oldSpellingKey = "old spelling"

// UsedOldSpelling reports whether the running command was called by an old name.
func UsedOldSpelling(c *cli.Context) bool { return c.App.Metadata[oldSpellingKey] != nil }

// adoptOldSpelling prepares command to run under the old name typed. It adds the flags of the hidden command that
// typed begins with, because px people accepted every flag with every subcommand.
func adoptOldSpelling(app *cli.App, command *cli.Command, typed string) {
	app.Metadata = map[string]any{oldSpellingKey: typed}
	first, _, _ := strings.Cut(typed, " ")
	old := app.Command(first)
	if !old.Hidden {
		return
	}
	if f := FindFlag(command, "json"); f != nil && command.Name != "invite list" { // PX_JSON did not affect the other commands.
		IgnoreEnvironment(f)
	}
	if before := command.Before; before != nil && FindFlag(command, "dry-run") == nil {
		command.Before = func(c *cli.Context) error {
			if c.Bool("dry-run") {
				return Usagef("px %s does not support --dry-run; nothing was changed", typed)
			}
			return before(c)
		}
	}
	addMissingFlags(command, old.Flags)
}
