package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
)

// Exit codes.
const (
	exitFailed      = 1
	exitUsage       = 2
	exitInterrupted = 130
)

func main() {
	service.ApplyTimeZone()
	ctx, editing := tui.WithEditor(context.Background())
	ctx, cancel := service.WithSignals(ctx, editing, exitInterrupted)
	defer cancel()
	app := newApp()
	args, err := cmdline.FlagsFirst(app, os.Args)
	if err == nil {
		err = app.RunContext(ctx, args)
	}
	if code := exitCode(ctx, err, os.Stderr); code != 0 {
		os.Exit(code)
	}
}

// exitCode returns the exit code for a command's error. It prints the error, unless the command was interrupted or
// was a dry run.
func exitCode(ctx context.Context, err error, to io.Writer) int {
	switch {
	case err == nil, errors.Is(err, cmdline.ErrDryRun):
		return 0
	case errors.Is(err, service.ErrInterrupted), errors.Is(err, context.Canceled) && ctx.Err() != nil:
		return exitInterrupted
	}
	fmt.Fprintln(to, "px:", markup.Clean(err.Error())) // Part of the text may come from a server.
	if errors.Is(err, cmdline.ErrUsage) {
		return exitUsage
	}
	return exitFailed
}

func newApp() *cli.App {
	app := &cli.App{
		Name:  "px",
		Usage: "chat in rooms from a terminal, on a cluster of your own",
		Description: "px up starts a cluster on this machine and opens the client. For more processes or machines:\n" +
			"px shard, px router, px client. px demo shows what happens when a shard dies.",
		Commands: withTLS([]*cli.Command{
			upCommand(), demoCommand(), shardCommand(), routerCommand(), sshCommand(), clientCommand(),
			sendCommand(), tailCommand(), searchCommand(), roomsCommand(), createCommand(), whereCommand(),
			statusCommand(), topCommand(), drainCommand(), secretCommand(), roomCommand(), userCommand(), webhookCommand(), auditCommand(), reactCommand(), editCommand(), deleteCommand(), exportCommand(), importCommand(), stressCommand(), versionCommand(), manualCommand(),
		}),
		ErrWriter:      os.Stderr,
		HideVersion:    true, // The library's version output is one line and has no --json.
		Flags:          []cli.Flag{&cli.BoolFlag{Name: "version", Aliases: []string{"v"}, Usage: "print the version", DisableDefaultText: true}},
		ExitErrHandler: func(*cli.Context, error) {}, // main chooses the exit code.
		Action: func(c *cli.Context) error {
			if c.Bool("version") && !c.Args().Present() {
				version().print(os.Stdout)
				return nil
			}
			if c.Args().Present() {
				return fmt.Errorf("%w: there is no command %q; px --help lists them", cmdline.ErrUsage, c.Args().First())
			}
			return cli.ShowAppHelp(c)
		},
		OnUsageError: cmdline.OnUsageError,
	}
	withFlagValidation(app.Commands)
	for _, name := range []string{"send", "tail", "search", "create", "where", "room"} { // These commands log in as a guest by default.
		app.Command(name).Action = withGuestHint(app.Command(name).Action)
	}
	return app
}

// withFlagValidation makes the commands validate their flags before they run.
func withFlagValidation(commands []*cli.Command) []*cli.Command {
	for _, command := range commands {
		command.OnUsageError = cmdline.OnUsageError
		before := command.Before
		command.Before = func(c *cli.Context) error {
			err := checkFlags(c)
			if err == nil && before != nil {
				err = before(c)
			}
			return err
		}
		command.HideHelpCommand = true // Otherwise "px where help" would print help instead of locating #help.
	}
	return commands
}
