package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

// helpMu serializes parsing in this process, because the library writes to one global help flag.
var helpMu sync.Mutex

// helpOf runs a command line that asks for help in this process, and returns the output.
func helpOf(t *testing.T, line string) string {
	t.Helper()
	helpMu.Lock()
	defer helpMu.Unlock()
	var out strings.Builder
	app := newApp()
	app.Writer = &out
	args, err := cmdline.FlagsFirst(app, strings.Fields("px "+line))
	if err == nil {
		err = app.RunContext(t.Context(), args)
	}
	if name, _, _ := strings.Cut(line, " "); err != nil || !strings.Contains(out.String(), "\n   px "+name+" - ") || !strings.Contains(out.String(), "OPTIONS") {
		t.Errorf("px %s: %v, %s", line, err, out.String())
	}
	return out.String()
}

// TestHelpShowsOneDefaultPerFlag guards against repeating a default that the library adds itself.
func TestHelpShowsOneDefaultPerFlag(t *testing.T) {
	t.Parallel()
	for _, command := range newApp().Commands {
		for line := range strings.Lines(helpOf(t, command.Name+" --help")) {
			if strings.Count(line, "(default") > 1 {
				t.Errorf("px %s: %s", command.Name, line)
			}
		}
	}
}

// TestHelpFlagWorksInAnyPosition includes invalid command lines.
func TestHelpFlagWorksInAnyPosition(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"where --help", "where general --help", "stress fanout -h", "send -h hi", "drain --fly s1 --help", "shard --help"} {
		helpOf(t, line)
	}
}

// TestPeopleHelpListsEverySubcommand expects each at the start of a line or after a comma.
func TestPeopleHelpListsEverySubcommand(t *testing.T) {
	t.Parallel()
	help := helpOf(t, "people --help")
	words := slices.Collect(maps.Keys(userSubcommands))
	for _, word := range append(words, "on", "door", "arrivals", "out", "invite", "list") {
		if !regexp.MustCompile(`(?m)^ {5}(.*, )?` + word + `\b`).MatchString(help) {
			t.Errorf("%s is not in it", word)
		}
	}
}
