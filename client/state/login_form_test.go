package state

import (
	"testing"

	"positivity-exchange/client/internal/lineedit"
)

// The input is a name, a name and a device code, or only a code after a name was rejected. A code is never used as a
// name.
func TestConnectParsesNameAndDeviceCode(t *testing.T) {
	for typed, c := range map[string]struct{ taken, name, code, refused string }{
		"":                    {},
		" Ada ":               {name: "ada"},
		"ada k7m2-9qxe-hz3t":  {name: "ada", code: "k7m2-9qxe-hz3t"},
		"ADA  K7M2 9QXE HZ3T": {name: "ada", code: "k7m2-9qxe-hz3t"},
		"k7m2-9qxe-hz3t":      {refused: "this is a device code; enter your username before it, as in: ada k7m2-9qxe-hz3t"},
		"k7m2-9qxe-hz3u":      {taken: "ada", name: "ada", code: "k7m2-9qxe-hz3u"},
		"bob k7m2-9qxe-hz3t":  {taken: "ada", name: "bob", code: "k7m2-9qxe-hz3t"},
		"adak7m2-9qxe-hz3t":   {taken: "ada", name: "ada", code: "k7m2-9qxe-hz3t"},
		"happydancers":        {taken: "ada", name: "happydancers"}, // uses only the letters of a code
		"ada lovelace":        {refused: "a username cannot contain spaces; a device code looks like k7m2-9qxe-hz3t"},
		"ada k7m2-9qxe-hz3":   {refused: "a username cannot contain spaces; a device code looks like k7m2-9qxe-hz3t"},
		"a.d":                 {refused: `"a.d" is not a valid username; use 1 to 32 characters: a-z, 0-9 and '-'`},

		"tia https://chat.example.org/#invite=k7m2-9qxe-hz3t": {name: "tia", code: "k7m2-9qxe-hz3t"},
		"tia <http://[::1]:8000/px/#setup=k7m2-9qxe-hz3t>.":   {name: "tia", code: "k7m2-9qxe-hz3t"},
		"https://chat.example.org/#link=ada.k7m2-9qxe-hz3t":   {taken: "ada", name: "ada", code: "k7m2-9qxe-hz3t"},
	} {
		page := Connect{Name: lineedit.NewInput(typed), Taken: c.taken}
		name, code, err := page.Who()
		refused := ""
		if err != nil {
			refused = err.Error()
		}
		if name != c.name || code != c.code || refused != c.refused {
			t.Errorf("%q after %q: %q, %q, %q", typed, c.taken, name, code, refused)
		}
	}
}
