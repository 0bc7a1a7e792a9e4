package profile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestSetChangesOnlyOneSettingInFile(t *testing.T) {
	for name, c := range map[string]struct{ text, set, to, want, refused string }{
		"no file":            {"", "theme", "dark", "theme = \"dark\"\n", ""},
		"new setting":        {"bell = true\n", "clock", "12h", "bell = true\nclock = \"12h\"\n", ""},
		"a comment":          {"#px client reads this\n", "bell", "no", "bell = false\n#px client reads this\n", ""},
		"with a prefix":      {"#px clock = \"12h\"\n", "clock", "24h", "#px clock = \"24h\"\n", ""},
		"it is there":        {"bell = true # loud\ntheme='dark'  # my eyes\n", "theme", "light", "bell = true # loud\ntheme=\"light\"  # my eyes\n", ""},
		"above the tables":   {"# mine\nuser = \"ada\"\n\n[keys]\n\"Alt-J\" = \"next-room\"\n", "mouse", "yes", "# mine\nuser = \"ada\"\nmouse = true\n\n[keys]\n\"Alt-J\" = \"next-room\"\n", ""},
		"only tables":        {"[keys]\n\"Alt-J\" = \"next-room\"\n", "order", "new", "order = \"new\"\n[keys]\n\"Alt-J\" = \"next-room\"\n", ""},
		"a list":             {"highlight = [\"s4\"]", "highlight", "release s5", "highlight = [\"release\", \"s5\"]", ""},
		"without a line end": {"user = \"ada\"", "bell", "no", "user = \"ada\"\nbell = false\n", ""},
		"a wrong value":      {"user = \"ada\"\n", "clock", "13h", "user = \"ada\"\n", "clock = \"13h\": use 24h, 12h"},
		"not yes or no":      {"", "mouse", "maybe", "", "mouse must be yes or no"},
		"at the start alone": {"", "user", "bob", "", `unknown setting "user"`},
	} {
		t.Run(name, func(t *testing.T) {
			useTempHome(t)
			if c.text != "" {
				if err := os.MkdirAll(filepath.Dir(ConfigPath()), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(ConfigPath(), []byte(c.text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			config, err := LoadConfig("")
			if err != nil {
				t.Fatal(err)
			}
			config.User = "a flag's"
			next, err := config.Set(c.set, c.to)
			refused := ""
			if err != nil {
				refused = err.Error()
			}
			if !strings.Contains(refused, c.refused) || (refused == "") != (c.refused == "") || next.User != "a flag's" {
				t.Errorf("%v, %+v", err, next)
			}
			if b, _ := os.ReadFile(ConfigPath()); string(b) != c.want {
				t.Errorf("the file has\n%s\nwant\n%s", b, c.want)
			}
			if again, err := LoadConfig(""); err != nil || refused == "" && valueOf(again, c.set) != valueOf(next, c.set) {
				t.Errorf("read again: %v, %s", err, valueOf(again, c.set))
			}
		})
	}
}

func valueOf(c Config, name string) string {
	for _, s := range c.Settings() {
		if s.Name == name {
			return s.Value
		}
	}
	return "none"
}

// Settings can be changed without a file, unless a newer version wrote them. Those stay unchanged.
func TestSetInMemory(t *testing.T) {
	for text, want := range map[string]string{"": "theme = \"dark\"\n", "bell = false": "bell = false\ntheme = \"dark\"\n", "later = 1": "later = 1"} {
		config, err := ParseConfig(text)
		next, setErr := config.SetInMemory("theme", "dark")
		if refused := text == want; (err != nil) != refused || (setErr != nil) != refused || next.Text() != want {
			t.Errorf("%q: read with %v, set with %v, and then %q", text, err, setErr, next.Text())
		}
	}
}

func TestListSettingAcceptsItsOwnSyntaxAndBrackets(t *testing.T) {
	config := Defaults()
	for _, step := range []struct {
		typed string
		want  []string
	}{
		{`["release", "on call"]`, []string{"release", "on call"}},
		{`[urgent] a"]b`, []string{"[urgent]", `a"]b`}},
		{"kiwi", []string{"kiwi"}},
		{"release, outage,s4", []string{"release", "outage", "s4"}},
		{"on call, x, ", []string{"on call", "x"}},
		{"off", nil},
		{"[]", nil},
	} {
		var err error
		if config, err = config.SetInMemory("highlight", step.typed); err != nil || !slices.Equal(config.Highlight, step.want) {
			t.Errorf("%s: got %q, %v, want %q", step.typed, config.Highlight, err, step.want)
		}
	}
}
