package displayname

import (
	"strings"
	"testing"
	"unicode"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

func TestNormalize(t *testing.T) {
	for name, want := range map[string]string{ // "" means rejected
		"Maria Lopez":            "Maria Lopez",
		"  Maria \u00a0 Lopez\n": "Maria Lopez",
		"Jose\u0301":             "José",
		"山田\u3000太郎":             "山田 太郎",
		"علی\u200cرضا":           "علی\u200cرضا",
		"👩\u200d💻":               "👩\u200d💻",
		"<b>O'Neil</b>":          "<b>O'Neil</b>",
		strings.Repeat("é", 64):  strings.Repeat("é", 64),
		strings.Repeat("é", 65):  "",
		"":                       "",
		"\u200d \u2800":          "",
		"\u3164":                 "",
		"Ada @bob":               "",
		"Ada ＠bob":               "",
		"Ada\nbob":               "",
		"Ada\x1b[31m":            "",
		"\u202eadA":              "",
		"Ada\xff":                "",
	} {
		got, err := Normalize(name)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("Normalize(%+q) = %+q, %v; want %+q", name, got, err, want)
		}
	}
}

func TestCharactersThatClientsHideAreRejected(t *testing.T) {
	for r := range rune(unicode.MaxRune) {
		if markup.Hidden(r) && !isHidden(r) {
			t.Errorf("U+%04X is allowed in names", r)
		}
	}
}

func TestSuggestUsername(t *testing.T) {
	for name, want := range map[string]string{
		"José":                         "jose",
		"Maria Lopez":                  "maria-lopez",
		" Dr. Seán O'Neil ":            "dr-sean-o-neil",
		"Łukasz Søren Straße":          "lukasz-soren-strasse",
		"Nguyễn Đức":                   "nguyen-duc",
		"İlkay Işık":                   "ilkay-isik",
		"ＡＤＡ":                          "ada",
		"李 Wei":                        "wei",
		"李明":                           "",
		"Operator":                     "",
		"P. X.":                        "",
		strings.Repeat("a", 30) + " b": strings.Repeat("a", 30),
	} {
		if got := SuggestUsername(name); got != want {
			t.Errorf("SuggestUsername(%q) = %q, want %q", name, got, want)
		}
	}
}

func TestQueryMatches(t *testing.T) {
	for _, c := range []struct {
		query, username, name string
		want                  bool
	}{
		{"", "ada", "", true},
		{"@", "ada", "", true},
		{"@ad", "ada", "", true},
		{"jose", "jg", "José García", true},
		{"GARCÍ jo", "jg", "José García", true},
		{"ose", "jg", "José García", false},
		{"jose lopez", "jg", "José García", false},
		{"lop", "maria-lopez", "", true},
		{"maria-l", "maria-lopez", "", true},
		{"李", "ming", "李明", true},
		{"明", "ming", "李明", true},
		{"민수", "kim", "김민수", true},
		{"ив", "ivan", "Иван", true},
		{"علیرضا", "ali", "علی\u200cرضا", true},
		{"🦊", "fox", "🦊", true},
		{"🦊", "ada", "Ada", false},
	} {
		if got := NewQuery(c.query).Matches(c.username, c.name); got != c.want {
			t.Errorf("%q matches %s (%s): %v, want %v", c.query, c.name, c.username, got, c.want)
		}
	}
}

func FuzzNormalize(f *testing.F) {
	for _, seed := range []string{"Jose\u0301  García", "李明", "a\u00a0\u0301", "\u2000x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if username := SuggestUsername(text); username != "" && comms.CheckOwnName(username) != nil {
			t.Errorf("SuggestUsername(%+q) = %q, which is invalid", text, username)
		}
		name, err := Normalize(text)
		if err != nil {
			return
		}
		if again, err := Normalize(name); again != name {
			t.Errorf("Normalize(%+q) = %+q, %v; want no change", name, again, err)
		}
		if !NewQuery(name).Matches("user", name) {
			t.Errorf("%+q does not match itself", name)
		}
	})
}
