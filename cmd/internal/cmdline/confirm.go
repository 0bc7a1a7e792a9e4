package cmdline

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/service"
)

// ErrDryRun stops a command with --dry-run before its first change. The command exits with status 0.
var ErrDryRun = errors.New("dry run")

// ConfirmFlags are the flags of commands that delete data. They have no environment variables, so that a setting meant
// for one command cannot disable the prompts of all.
func ConfirmFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "yes", Usage: "do not prompt for confirmation", DisableDefaultText: true},
		&cli.BoolFlag{Name: "dry-run", Usage: "print what the command would do, and change nothing", DisableDefaultText: true},
	}
}

// RejectDryRun returns a usage error if --dry-run is set for an action that would ignore it. supported names the
// actions that have a dry run.
func RejectDryRun(c *cli.Context, supported string) error {
	if c.Bool("dry-run") {
		return Usagef("--dry-run is only supported with %s; nothing was changed", supported)
	}
	return nil
}

// Prompts reports whether Confirm waits for an answer.
func Prompts(c *cli.Context) bool {
	return IsTerminal(os.Stdin) && !c.Bool("yes") && !c.Bool("dry-run")
}

// Confirm must precede every irreversible change, and returns nil if the change may be made. effects describe the change,
// one line each. With --dry-run, Confirm prints them and returns ErrDryRun. If standard input is a terminal, it shows them
// there with the question, wherever output is redirected.
func Confirm(c *cli.Context, question string, effects ...string) error {
	switch {
	case c.Bool("dry-run"):
		fmt.Print(effectLines("", effects), "dry run: nothing was changed\n")
		return ErrDryRun
	case !Prompts(c):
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

// LogAndConfirm is Confirm for commands that also record their effects on standard error, for the logs of scripts.
func LogAndConfirm(c *cli.Context, question string, effects ...string) error {
	if !c.Bool("dry-run") && (!Prompts(c) || !IsTerminal(os.Stderr)) {
		fmt.Fprint(os.Stderr, effectLines("px: ", effects))
	}
	return Confirm(c, question, effects...)
}

// effectLines formats effects for a terminal. They may quote text that users wrote.
func effectLines(prefix string, effects []string) string {
	var lines strings.Builder
	for _, effect := range effects {
		lines.WriteString(prefix + markup.Clean(effect) + "\n")
	}
	return lines.String()
}

// ConfirmInteractive prompts before a reversible action, and only if no standard stream is redirected.
func ConfirmInteractive(ctx context.Context, question string) error {
	if !IsTerminal(os.Stdin) || !IsTerminal(os.Stdout) || !IsTerminal(os.Stderr) {
		return nil
	}
	fmt.Fprintf(os.Stderr, "%s (y/N) ", question)
	return readYes(ctx, os.Stdin)
}

// readYes reads the answer to a prompt, and returns an error unless it is yes.
func readYes(ctx context.Context, in io.Reader) error {
	answer, err := ReadAnswer(ctx, bufio.NewReader(in))
	if errors.Is(err, service.ErrInterrupted) {
		return err
	}
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer == "y" || answer == "yes" {
		return nil
	}
	return errors.New("nothing was done")
}

// ReadAnswer reads one line of user input. It returns service.ErrInterrupted if ctx is cancelled first.
func ReadAnswer(ctx context.Context, in *bufio.Reader) (line string, err error) {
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

// IsTerminal reports whether stream is a file that refers to a terminal.
func IsTerminal(stream any) bool {
	f, is := stream.(*os.File)
	return is && term.IsTerminal(int(f.Fd()))
}
