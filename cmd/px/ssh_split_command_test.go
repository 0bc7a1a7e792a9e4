package main

import (
	"slices"
	"testing"

	"positivity-exchange/comms"
)

func TestRemoteCommandsAreSplit(t *testing.T) {
	for line, want := range map[string][]string{
		"tail  ci --no-follow":          {"tail", "ci", "--no-follow"},
		"send ci":                       {"send", "ci"},
		"send ci ":                      {"send", "ci"},
		"send ci -":                     {"send", "ci", "-"},
		"send ci --help":                {"send", "ci", "--help"},
		"send ci --whole":               {"send", "ci", "--whole"},
		"send ci   a  'b'\n\t\"c\" \n":  {"send", "ci", "--", "  a  'b'\n\t\"c\" \n"},
		"send ci - item":                {"send", "ci", "--", "- item"},
		"send ci -5 degrees":            {"send", "ci", "--", "-5 degrees"},
		"send ci -h is short":           {"send", "ci", "--", "-h is short"},
		"send ci --force was --json":    {"send", "ci", "--", "--force was --json"},
		"send ci -- --json is a flag":   {"send", "ci", "--", "--json is a flag"},
		"send --id x ci --json a  b":    {"send", "--id", "x", "ci", "--json", "--", "a  b"},
		"send --to bob --- a":           {"send", "--to", "bob", "--", "--- a"},
		"send --room=ci a  b":           {"send", "--room=ci", "--", "a  b"},
		"send --nonsense ci a":          {"send", "--nonsense", "ci", "--", "a"},
		"send ci --timeout 5s --answer": {"send", "ci", "--timeout", "5s", "--answer"},
		"send --timeout 5s --room ci":   {"send", "--timeout", "5s", "--room", "ci"},
	} {
		if got := splitRemoteCommand(line); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func FuzzRemoteSendKeepsItsText(f *testing.F) {
	f.Add(" --json\n'a'  b ")
	f.Fuzz(func(t *testing.T, text string) {
		splitRemoteCommand("send " + text)
		want := []string{"send", "ci", "--", text}
		if got := splitRemoteCommand("send ci -- " + text); !comms.IsBlank(text) && !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
