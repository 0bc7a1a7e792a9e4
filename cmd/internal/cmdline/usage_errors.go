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
	name := c.Command.Name
	if name == c.App.Name {
		name = "COMMAND"
	}
	return fmt.Errorf("%w: %w; px %s --help lists the flags", ErrUsage, explainFlagError(c.Command, err), name)
}

// Usagef formats an error that wraps ErrUsage.
func Usagef(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUsage, fmt.Sprintf(format, args...))
}

// NoArgs returns a usage error if there are any arguments.
func NoArgs(c *cli.Context) error {
	if c.Args().Present() {
		return Usagef("unexpected argument %q; px %s --help shows an example", c.Args().First(), c.Command.Name)
	}
	return nil
}

// RequireFlag returns a usage error if a flag is missing. The library's own check is unsuitable: it prints the help
// on standard output, and main cannot distinguish its error from others.
func RequireFlag(c *cli.Context, name string) error {
	if c.String(name) == "" {
		return Usagef("px %s requires --%s; px %s --help shows an example", c.Command.Name, name, c.Command.Name)
	}
	return nil
}

// OneArg returns a usage error unless there is exactly one argument.
func OneArg(c *cli.Context) error { return RequireArgs(c, 1, "one argument") }

// RequireArgs returns a usage error unless there are exactly n arguments. what describes them.
func RequireArgs(c *cli.Context, n int, what string) error {
	if c.Args().Len() != n {
		return Usagef("px %s requires %s; px %[1]s --help shows an example", c.Command.Name, what)
	}
	return nil
}
