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

// helping lets one test at a time parse a command line in this process: all write to the library's one flag for help.
var helping sync.Mutex

// helpOf returns what a command line that asks for help prints, in this process.
func helpOf(t *testing.T, line string) string {
	t.Helper()
	helping.Lock()
	defer helping.Unlock()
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

// TestHelpTellsOneDefault of a flag: the library adds those that it sees.
func TestHelpTellsOneDefault(t *testing.T) {
	t.Parallel()
	for _, command := range newApp().Commands {
		for line := range strings.Lines(helpOf(t, command.Name+" --help")) {
			if strings.Count(line, "(default") > 1 {
				t.Errorf("px %s: %s", command.Name, line)
			}
		}
	}
}

// TestHelpIsGivenAnywhere on a command line that is right or wrong.
func TestHelpIsGivenAnywhere(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"where --help", "where general --help", "stress fanout -h", "send -h hi", "drain --fly s1 --help", "shard --help"} {
		helpOf(t, line)
	}
}

// TestHelpOfPeopleHasItsWords, each at the beginning of a line or behind a comma.
func TestHelpOfPeopleHasItsWords(t *testing.T) {
	t.Parallel()
	help := helpOf(t, "people --help")
	words := slices.Collect(maps.Keys(userSubcommands))
	for _, word := range append(words, "on", "door", "arrivals", "out", "invite", "list") {
		if !regexp.MustCompile(`(?m)^ {5}(.*, )?` + word + `\b`).MatchString(help) {
			t.Errorf("%s is not in it", word)
		}
	}
}
