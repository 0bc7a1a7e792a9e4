package cmdline

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"
)

// badValuePattern matches the library's errors for flag values that it cannot parse. Those errors mention Go types.
const badValuePattern = `^(?:invalid (?:boolean )?value|could not parse) ("(?:[^"\\]|\\.)*")(?: as .* value from environment variable "([^"]*)")? for (?:flag )?-?([a-z-]+): `

// explainFlagError replaces an error that matches badValuePattern with one that shows the expected format. It names
// the environment variable if the value came from one. It also explains unknown flags.
func explainFlagError(command *cli.Command, err error) error {
	if name, ok := strings.CutPrefix(err.Error(), "flag provided but not defined: -"); ok {
		return unknownFlag(command, name)
	}
	m := regexp.MustCompile(badValuePattern).FindStringSubmatch(err.Error())
	if m == nil || command == nil {
		return err
	}
	value, variable, name := m[1], m[2], m[3]
	var how string
	switch FindFlag(command, name).(type) {
	case *cli.BoolFlag:
		how = "true or false"
	case *cli.GenericFlag: // only TimeFlag creates generic flags
		how = "a duration such as 30s, 10m, 1h or 2d"
	case *cli.DurationFlag:
		how = "a duration such as 5s, 2m or 1h30m"
	case *cli.IntFlag, *cli.Int64Flag, *cli.Uint64Flag, *cli.IntSliceFlag:
		how = "a whole number"
	case *cli.Float64Flag:
		how = "a number"
	default:
		return err
	}
	return fmt.Errorf("%s %s: use %s", cmp.Or(variable, "--"+name), value, how)
}

// unknownFlag returns the error for a flag that the command does not have, with a suggestion if it has a similar one.
func unknownFlag(command *cli.Command, name string) error {
	var names []string
	for _, f := range command.VisibleFlags() {
		names = append(names, f.Names()[0])
	}
	if near := Nearest(name, names); near != "" {
		return fmt.Errorf("unknown flag --%s (did you mean --%s?)", name, near)
	}
	return fmt.Errorf("unknown flag --%s", name)
}
