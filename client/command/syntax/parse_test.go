package syntax

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestCommandsAreUniqueAndDocumented(t *testing.T) {
	var words []string
	for _, c := range Commands() {
		for _, word := range append([]string{c.Name}, c.Also...) {
			if slices.Contains(words, word) {
				t.Errorf("/%s means two commands", word)
			}
			words = append(words, word)
		}
		if c.Does == "" {
			t.Errorf("the help does not say what /%s does", c.Name)
		}
	}
}

// Every command that a suggestion names must exist.
func TestIRCCommandsSuggestAlternatives(t *testing.T) {
	for word, want := range map[string]string{"nick": "/connect", "kickban": "/ban", "wii": "/whois", "mode": "/owner", "voice": "/member", "notice": "/dm", "away": "/status", "fly": "/help"} {
		_, err := Parse("/" + word + " bob")
		if err == nil || !strings.Contains(err.Error(), "unknown command /"+word) || !strings.Contains(err.Error(), want) {
			t.Errorf("/%s: %v, want %s", word, err, want)
			continue
		}
		for _, named := range regexp.MustCompile(`(?:^|\s)/([a-z]+)`).FindAllStringSubmatch(err.Error(), -1) {
			if _, is := Lookup(named[1]); !is && named[1] != word {
				t.Errorf("/%s leads to /%s, which there is not", word, named[1])
			}
		}
	}
	if line, err := Parse("/op bob"); err != nil || line.Command != "owner" {
		t.Errorf("/op is %+v, %v", line, err)
	}
}

func TestParseInputLine(t *testing.T) {
	for line, want := range map[string]Parsed{
		"hello":                        {Text: "hello"},
		"//quit":                       {Text: "/quit"},
		"/quit":                        {Command: "quit"},
		"/q":                           {Command: "quit"},
		"/join  #tea ":                 {Command: "join", Args: "#tea", Room: "tea"},
		"/n tea":                       {Command: "users", Args: "tea", Room: "tea"},
		"/part":                        {Command: "leave"},
		"/create #tea  of all leaves ": {Command: "create", Args: "#tea  of all leaves", Room: "tea", Text: "of all leaves"},
		"/msg #tea  of all leaves ":    {Command: "dm", Args: "#tea  of all leaves", Room: "tea", Text: " of all leaves"},
		"/msg bob a secret":            {Command: "dm", Args: "bob a secret"},
		"/me waves":                    {Text: "/me waves"},
		"/topic a b  c":                {Command: "topic", Args: "a b  c"},
	} {
		if got, err := Parse(line); err != nil || got != want {
			t.Errorf("%q: %+v, %v", line, got, err)
		}
	}
	for _, line := range []string{"/fly", "/", "/me", "/ join"} {
		if got, err := Parse(line); err == nil {
			t.Errorf("%q is %+v", line, got)
		}
	}
}

// A row's synopsis reveals what the row has to declare.
func TestEveryCommandDeclaresItsBehaviour(t *testing.T) {
	namesTarget := regexp.MustCompile(`^\[?(#NUMBER|NAME)`).MatchString
	namesText := regexp.MustCompile(`TEXT|TOPIC|REASON|COMMENT|PATH`).MatchString
	takesOnlyWords := []string{"files", "search", "find", "people", "profile"} // a query or a name
	for _, c := range Commands() {
		if c.Runs == 0 {
			t.Errorf("/%s does not declare where it runs", c.Name)
		}
		if namesTarget(c.Args) && c.Target == NoTarget {
			t.Errorf("/%s does not declare its target", c.Name)
		}
		if namesText(c.Args) && c.Text == NoText && !slices.Contains(takesOnlyWords, c.Name) {
			t.Errorf("/%s does not declare its text", c.Name)
		}
	}
}
