package main

import (
	"slices"
	"testing"

	"positivity-exchange/comms"
)

func TestRemoteCommandsAreSplit(t *testing.T) {
	for line, want := range map[string][]string{
		"tail  ci --no-follow":            {"tail", "ci", "--no-follow"},
		"send ci":                         {"send", "ci"},
		"send ci ":                        {"send", "ci"},
		"send ci -":                       {"send", "ci", "-"},
		"send ci --help":                  {"send", "ci", "--help"},
		"send ci --whole":                 {"send", "ci", "--whole"},
		"send ci   a  'b'\n\t\"c\" \n":    {"send", "ci", "--", "  a  'b'\n\t\"c\" \n"},
		"send ci - item":                  {"send", "ci", "--", "- item"},
		"send ci -5 degrees":              {"send", "ci", "--", "-5 degrees"},
		"send ci -h is short":             {"send", "ci", "--", "-h is short"},
		"send ci --force was --json":      {"send", "ci", "--", "--force was --json"},
		"send ci -- --json is a flag":     {"send", "ci", "--", "--json is a flag"},
		"send --id x ci --json a  b":      {"send", "--id", "x", "ci", "--json", "--", "a  b"},
		"send --to bob --- a":             {"send", "--to", "bob", "--", "--- a"},
		"send --room=ci a  b":             {"send", "--room=ci", "--", "a  b"},
		"send --nonsense ci a":            {"send", "--nonsense", "ci", "--", "a"},
		"send ci --timeout 5s --reply-to": {"send", "ci", "--timeout", "5s", "--reply-to"},
		"send --timeout 5s --room ci":     {"send", "--timeout", "5s", "--room", "ci"},
	} {
		if got, _ := splitRemoteCommand(line); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestRemoteFileNamesMayHaveSpaces(t *testing.T) {
	for rest, want := range map[string][]string{ // nil: rejected
		`--file "team photo.png"`:          {"--file", "team photo.png"},
		`--file 'bob's  photo.png' "look"`: {"--file", "bob's  photo.png", "--", `"look"`},
		`--file="a b.png" --json`:          {"--file", "a b.png", "--json"},
		`--file - --file-name a\ b\ c.png`: {"--file", "-", "--file-name", "a b c.png"},
		`--file bob's.txt see main.go`:     {"--file", "bob's.txt", "--", "see main.go"},
		`--file Makefile for version 1.2`:  {"--file", "Makefile", "--", "for version 1.2"},
		`--file Makefile -- see main.go`:   {"--file", "Makefile", "--", "see main.go"},
		`--file "Makefile" see main.go`:    {"--file", "Makefile", "--", "see main.go"},
		`--file team photo.png`:            nil,
		`--file Shot at 9.41.00 AM.png`:    nil,
		`--file "team photo.png`:           nil,
	} {
		got, err := splitRemoteCommand("send ci " + rest)
		if want == nil && err == nil || want != nil && !slices.Equal(got, append([]string{"send", "ci"}, want...)) {
			t.Errorf("%s: got %q, %v, want %q", rest, got, err, want)
		}
	}
}

func FuzzRemoteSendKeepsItsText(f *testing.F) {
	f.Add(" --json\n'a'  b ")
	f.Fuzz(func(t *testing.T, text string) {
		for _, start := range []string{"send ", "send ci --file ", "send ci --file="} {
			if args, err := splitRemoteCommand(start + text); (args == nil) == (err == nil) {
				t.Errorf("%q gives %q and %v", start+text, args, err)
			}
		}
		want := []string{"send", "ci", "--", text}
		if got, _ := splitRemoteCommand("send ci -- " + text); !comms.IsBlank(text) && !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
