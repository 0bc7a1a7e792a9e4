package cmdline

import (
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"
)

// ErrUsage marks command-line errors.
var ErrUsage = errors.New("usage")

// OnUsageError turns the library's flag errors into usage errors. It is a cli.OnUsageErrorFunc.
func OnUsageError(c *cli.Context, err error, _ bool) error {
	return fmt.Errorf("%w: %w; px COMMAND --help lists the flags", ErrUsage, explainFlagError(c.Command, err))
}

// Usagef formats an error that wraps ErrUsage.
func Usagef(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUsage, fmt.Sprintf(format, args...))
}

// NoArgs returns a usage error if there are any arguments.
func NoArgs(c *cli.Context) error {
	if c.Args().Present() {
		return Usagef("%q is not expected; px %s --help shows what is", c.Args().First(), c.Command.Name)
	}
	return nil
}

// RequireFlag returns a usage error if a flag is missing. The library's own check is unsuitable: it prints the help
// on standard output, and main cannot distinguish its error from others.
func RequireFlag(c *cli.Context, name string) error {
	if c.String(name) == "" {
		return Usagef("px %s needs --%s; px %s --help shows an example", c.Command.Name, name, c.Command.Name)
	}
	return nil
}

// OneArg returns a usage error unless there is exactly one argument.
func OneArg(c *cli.Context) error {
	if c.Args().Len() != 1 {
		return Usagef("px %s takes one argument; px %s --help shows an example", c.Command.Name, c.Command.Name)
	}
	return nil
}
