package state

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCommandsAreWhole: no word means two commands, and each has all that the help, the
// palette and the clients ask of it.
func TestCommandsAreWhole(t *testing.T) {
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
		if c.run == nil && c.Name != "me" {
			t.Errorf("/%s does nothing", c.Name)
		}
	}
}

// TestCommandsOfIRCLeadSomewhere: each answer names a command that there is, unless it is another
// program's.
func TestCommandsOfIRCLeadSomewhere(t *testing.T) {
	for word, want := range map[string]string{"nick": "/connect", "kick": "/ban", "whois": "/names", "mode": "/owner", "voice": "/member", "notice": "/msg", "away": "away", "fly": "/help"} {
		_, err := Parse("/" + word + " bob")
		if err == nil || !strings.Contains(err.Error(), "there is no command /"+word) || !strings.Contains(err.Error(), want) {
			t.Errorf("/%s: %v, want %s", word, err, want)
			continue
		}
		for _, named := range regexp.MustCompile(`(?:^|\s)/([a-z]+)`).FindAllStringSubmatch(err.Error(), -1) {
			if _, is := commandNamed(named[1]); !is && named[1] != word {
				t.Errorf("/%s leads to /%s, which there is not", word, named[1])
			}
		}
	}
	if line, err := Parse("/op bob"); err != nil || line.Command != "owner" {
		t.Errorf("/op is %+v, %v", line, err)
	}
}
