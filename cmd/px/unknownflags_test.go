package main

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/testkit/testlevel"
)

// parseOnly parses a command line as main does, and returns the arguments that the command would receive.
func parseOnly(t *testing.T, line ...string) (args []string, err error) {
	app := newApp()
	app.Writer, app.ErrWriter = io.Discard, io.Discard
	for _, command := range app.Commands {
		command.Before = nil
		command.Action = func(c *cli.Context) error {
			args = c.Args().Slice()
			return nil
		}
	}
	err = cmdline.Run(t.Context(), app, append([]string{"px"}, line...))
	return args, err
}

func TestLongEveryCommandRejectsUnknownFlagsInEveryPosition(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	freeTextFrom := map[string]int{"send": 1, "search": 1, "edit": 2, "react": 2}
	for _, command := range newApp().Commands {
		for _, unknown := range []string{"--pretend=1", "-1", "---x"} {
			for _, at := range []int{0, 1, 2, 4} {
				words := slices.Insert([]string{"one", "two", "three", "four"}, at, unknown)
				name := strings.Fields(strings.TrimPrefix(cmdline.Spelling(command.Name), "px "))
				from, hasText := freeTextFrom[command.Name]
				for _, prefix := range [][]string{name, append([]string{[]string{"-v", "--"}[at%2]}, name...)} {
					got, err := parseOnly(t, slices.Concat(prefix, words)...)
					if isText := hasText && at >= from; isText && (err != nil || !slices.Equal(got, words)) {
						t.Errorf("px %s %s: got %q, %v; want the text unchanged", prefix, words, got, err)
					} else if !isText && !errors.Is(err, cmdline.ErrUsage) {
						t.Errorf("px %s %s: got %q, %v; want a usage error", prefix, words, got, err)
					}
				}
			}
		}
	}
}

func TestDoubleDashAndMissingFlagValues(t *testing.T) {
	const usage = "usage error"
	for line, want := range map[string]string{
		"purge -- -eve":                "-eve",
		"room general ban -- -eve":     "general -eve",
		"react general 5 -- -1":        "general 5 -1",
		"search general -- --json":     "general -- --json",
		"edit general 5 -- so it goes": "general 5 -- so it goes",
		"purge eve --reason -spam-":    "eve",
		"purge eve --reason":           usage,
		"purge eve --reason --dry-run": usage,
		"room a b close --reason":      usage,
	} {
		args, err := parseOnly(t, strings.Fields(line)...)
		got := strings.Join(args, " ")
		if errors.Is(err, cmdline.ErrUsage) {
			got = usage
		}
		if got != want {
			t.Errorf("px %s: got %q, %v; want %q", line, got, err, want)
		}
	}
}
