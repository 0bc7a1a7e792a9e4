package atname

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func mentioned(text string) []string {
	return Find(text, func(user string) bool { return user != "nobody" })
}

func TestOnlyExplicitMentionsCount(t *testing.T) {
	for text, want := range map[string]string{
		"ada, see this":                       "",
		"@Ada, @bob-2 and (@ada). @nobody":    "ada bob-2",
		"@adaさん 请@bob ＠cy":                    "ada bob cy",
		"@ada님 ถึง@bob":                       "ada bob",
		"ada@bob.org `@cy` https://e.org/@di": "",
		"@josé":                               "",
		"@ @@":                                "",
	} {
		if got := strings.Join(mentioned(text), " "); got != want {
			t.Errorf("%q mentions %q, want %q", text, got, want)
		}
	}
}

func TestMentionsAreLimited(t *testing.T) {
	var text strings.Builder
	for i := range 2 * Max {
		fmt.Fprintf(&text, "@nobody @user%d ", i)
	}
	if got := len(mentioned(text.String())); got != Max {
		t.Errorf("got %d users, want %d", got, Max)
	}
}

func TestAddedOmitsEarlierMentions(t *testing.T) {
	for _, c := range []struct{ before, after, want string }{
		{"look", "@ada look", "ada"},
		{"@Ada look", "@ada @bob look", "bob"},
		{"`@ada` ada", "@ada", "ada"},
		{"@ada", "look", ""},
		{"look", "@nobody `@ada`", ""},
	} {
		got := Added(c.before, c.after, func(user string) bool { return user != "nobody" })
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q edited to %q: got %q, want %q", c.before, c.after, got, c.want)
		}
	}
}

func TestDashesAfterANameArePunctuation(t *testing.T) {
	accounts := []string{"bob", "bob-2", "a--b", "cy-"}
	for text, want := range map[string]string{
		"@bob- look": "bob", "@bob--thanks": "bob", "@bob-2-": "bob-2", "@bob-thanks": "", "@a--b @cy-": "a--b cy-", "@-- @-": "",
	} {
		got := Find(text, func(user string) bool { return slices.Contains(accounts, user) })
		if strings.Join(got, " ") != want {
			t.Errorf("%q mentions %q, want %q", text, got, want)
		}
		for _, user := range accounts {
			if Mentions(text, user) != slices.Contains(got, user) {
				t.Errorf("%q: Mentions and Find disagree about %s", text, user)
			}
		}
	}
}
