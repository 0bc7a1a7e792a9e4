package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/service"
)

// errDryRun stops a command with --dry-run before its first change. The command exits with status 0.
var errDryRun = errors.New("dry run")

// confirmFlags are the flags of commands that delete data. They have no environment variables, so that a setting meant
// for one command cannot disable the prompts of all.
func confirmFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "yes", Usage: "do not prompt for confirmation", DisableDefaultText: true},
		&cli.BoolFlag{Name: "dry-run", Usage: "print what a command that deletes data would do, and change nothing", DisableDefaultText: true},
	}
}

// rejectDryRun returns a usage error if --dry-run is set for an action that would ignore it. supported names the
// command's actions that have a dry run.
func rejectDryRun(c *cli.Context, supported string) error {
	if c.Bool("dry-run") {
		return usagef("px %s supports --dry-run only with %s; nothing was changed", c.Command.Name, supported)
	}
	return nil
}

// prompts reports whether confirm waits for an answer.
func prompts(c *cli.Context) bool {
	return isTerminal(os.Stdin) && !c.Bool("yes") && !c.Bool("dry-run")
}

// confirm must precede every irreversible change, and returns nil if the change may be made. effects describe the change,
// one line each. With --dry-run, confirm prints them and returns errDryRun. If standard input is a terminal, it shows them
// there with the question, wherever output is redirected.
func confirm(c *cli.Context, question string, effects ...string) error {
	switch {
	case c.Bool("dry-run"):
		fmt.Print(effectLines("", effects), "dry run: nothing was changed\n")
		return errDryRun
	case !prompts(c):
		return nil
	}
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err == nil {
		defer tty.Close()
	} else {
		tty = os.Stdin // The process has no controlling terminal, as under su -c or on Windows.
	}
	prompt := effectLines("px: ", effects) + question + " (y/N) "
	if _, err := io.WriteString(tty, prompt); err != nil {
		fmt.Fprint(os.Stderr, prompt)
	}
	return readYes(c.Context, tty)
}

// logAndConfirm is confirm for commands that also record their effects on standard error, for the logs of scripts.
func logAndConfirm(c *cli.Context, question string, effects ...string) error {
	if !c.Bool("dry-run") && (!prompts(c) || !isTerminal(os.Stderr)) {
		fmt.Fprint(os.Stderr, effectLines("px: ", effects))
	}
	return confirm(c, question, effects...)
}

// effectLines formats effects for a terminal. They may quote text that users wrote.
func effectLines(prefix string, effects []string) string {
	var lines strings.Builder
	for _, effect := range effects {
		lines.WriteString(prefix + tui.Clean(effect) + "\n")
	}
	return lines.String()
}

// confirmInteractive prompts before a reversible action, and only if no standard stream is redirected.
func confirmInteractive(ctx context.Context, question string) error {
	if !isTerminal(os.Stdin) || !isTerminal(os.Stdout) || !isTerminal(os.Stderr) {
		return nil
	}
	fmt.Fprintf(os.Stderr, "%s (y/N) ", question)
	return readYes(ctx, os.Stdin)
}

// readYes reads the answer to a prompt, and returns an error unless it is yes.
func readYes(ctx context.Context, in io.Reader) error {
	answer, err := readAnswer(ctx, bufio.NewReader(in))
	if errors.Is(err, service.ErrInterrupted) {
		return err
	}
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer == "y" || answer == "yes" {
		return nil
	}
	return errors.New("nothing was done")
}

// readAnswer reads one line of user input. It returns service.ErrInterrupted if ctx is cancelled first.
func readAnswer(ctx context.Context, in *bufio.Reader) (line string, err error) {
	type answer struct {
		line string
		err  error
	}
	read := make(chan answer, 1)
	go func() { // A terminal read cannot be cancelled, so this goroutine may run until the process exits.
		line, err := in.ReadString('\n')
		read <- answer{line, err}
	}()
	select {
	case <-ctx.Done():
		return "", service.ErrInterrupted
	case a := <-read:
		return a.line, a.err
	}
}
