package syntax

import (
	"strings"
	"testing"
)

func TestUnknownCommandsSuggestTheNearest(t *testing.T) {
	const none = "/help lists commands; start with // to send a message that begins with a slash"
	for typed, want := range map[string]string{
		"jion":                    "did you mean /join?",
		"JOIN":                    "did you mean /join?",
		"room":                    "did you mean /rooms?",
		"user":                    "did you mean /users?",
		"webhooks":                "did you mean /webhook?",
		"retension":               "did you mean /retention?",
		"reg":                     "did you mean /register?",
		"mgs":                     "did you mean /dm?",
		"histroy":                 "did you mean /retention?",
		"x":                       none,
		"fly":                     none,
		"":                        none,
		strings.Repeat("a", 1000): none,
	} {
		if _, err := Parse("/" + typed + " bob"); err == nil || !strings.HasSuffix(err.Error(), "; "+want) {
			t.Errorf("/%s: got %v, want %s", typed, err, want)
		}
	}
}

// Released spellings must keep working, with the same arguments as the standard name.
func TestAliasesParseLikeTheStandardName(t *testing.T) {
	for alias, name := range map[string]string{
		"answer": "reply", "r": "reply", "msg": "dm", "query": "dm", "part": "leave", "list": "rooms",
		"names": "users", "n": "users", "who": "users", "history": "retention", "clean": "purge", "claim": "register",
		"unclaim": "unregister", "forget-me": "delete-account", "hook": "webhook", "phone": "push", "newcomer": "invite-code",
	} {
		got, err := Parse("/" + alias + " #tea for two")
		want, _ := Parse("/" + name + " #tea for two")
		if err != nil || got != want || got.Command != name {
			t.Errorf("/%s: got %+v, %v; want %+v", alias, got, err, want)
		}
	}
}

func FuzzSuggestionsNameACommand(f *testing.F) {
	f.Add("jion")
	f.Add("ü\xff")
	f.Fuzz(func(t *testing.T, word string) {
		name := nearest(word)
		if c, _ := Lookup(name); c.Name != name {
			t.Errorf("%q suggests /%s, which is not a standard name", word, name)
		}
	})
}
