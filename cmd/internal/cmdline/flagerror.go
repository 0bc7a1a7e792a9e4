package cmdline

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/urfave/cli/v2"
)

// badValuePattern matches the library's errors for flag values that it cannot parse. Those errors mention Go types.
const badValuePattern = `^(?:invalid (?:boolean )?value|could not parse) ("(?:[^"\\]|\\.)*")(?: as .* value from environment variable "([^"]*)")? for (?:flag )?-?([a-z-]+): `

// explainFlagError replaces an error that matches badValuePattern with one that shows the expected format. It names
// the environment variable if the value came from one. Other errors are returned unchanged.
func explainFlagError(command *cli.Command, err error) error {
	m := regexp.MustCompile(badValuePattern).FindStringSubmatch(err.Error())
	if m == nil || command == nil {
		return err
	}
	value, variable, name := m[1], m[2], m[3]
	i := slices.IndexFunc(command.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), name) })
	if i < 0 {
		return err
	}
	var how string
	switch command.Flags[i].(type) {
	case *cli.BoolFlag:
		how = "true or false"
	case *cli.GenericFlag: // only TimeFlag creates generic flags
		how = "a time like 30s, 10m, 1h or 2d"
	case *cli.DurationFlag:
		how = "a time like 5s, 2m or 1h30m"
	case *cli.IntFlag, *cli.Int64Flag, *cli.Uint64Flag, *cli.IntSliceFlag:
		how = "a whole number"
	case *cli.Float64Flag:
		how = "a number"
	default:
		return err
	}
	return fmt.Errorf("%s %s: use %s", cmp.Or(variable, "--"+name), value, how)
}
