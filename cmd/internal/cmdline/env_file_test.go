package cmdline

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestParseEnvFile(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"# it's a comment\n; too\n\nPX_A=1\r\n":    "map[PX_A:1]",
		"ROUTER_OPTIONS=\"--a b\"\nPATH=/x\nPX_A=": "map[PATH:/x PX_A: ROUTER_OPTIONS:--a b]",
		" PX_A = a b \nPX_B=1\nPX_B=$HOME # x":     "map[PX_A:a b PX_B:$HOME # x]",
		`PX_A=" a \"b\" \n "`:                      `map[PX_A: a "b" \n ]`,
		"PX_A='a\\\nb'\nPX_B=a\\\nb":               "map[PX_A:a\\\nb PX_B:ab]",
		"# old Mac\rPX_A=1\rPX_B=2\r":              "map[PX_A:1 PX_B:2]",
		"# mixed\rPX_A=1\r\nPX_B=2\n":              "map[PX_A:1 PX_B:2]",
		"PX_A=1\nhunter2":                          `line 2: expected NAME=VALUE, without "export"`,
		"export PX_A=hunter2":                      `line 1: expected NAME=VALUE, without "export"`,
		`PX_A='it'"'" 's' x "y"`:                   `map[PX_A:it'sx "y"]`,
		"\n\nPX_A=\"hunter2":                       "line 3: the closing quote is missing",
	} {
		variables, err := ParseEnvFile(text)
		got := fmt.Sprint(variables)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// FuzzEnvFileValue checks that any text can be parsed, and that a quoted value is read back unchanged.
func FuzzEnvFileValue(f *testing.F) {
	f.Add("PX_A=\"a\\\"\n'b' \\")
	f.Fuzz(func(t *testing.T, value string) {
		if variables, err := ParseEnvFile(value); err != nil && variables != nil {
			t.Errorf("got both %v and %v", variables, err)
		}
		value = strings.ReplaceAll(value, "\r", "")
		variables, err := ParseEnvFile("PX_A=" + Quote(value))
		if err != nil || variables["PX_A"] != value {
			t.Errorf("%q was read as %q, %v", value, variables["PX_A"], err)
		}
	})
}

func TestSplitOptions(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"":                        `[]`,
		" --a \t b\n--c=d ":       `["--a" "b" "--c=d"]`,
		`--a 'b c' "d 'e" f\ g`:   `["--a" "b c" "d 'e" "f g"]`,
		`--a="b c"d '' "unclosed`: `["--a=b cd" "" "unclosed"]`,
	} {
		if got := fmt.Sprintf("%q", SplitOptions(line)); got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
	}
}

// FuzzSplitOptions checks that any line can be split, and that a quoted argument is read back unchanged.
func FuzzSplitOptions(f *testing.F) {
	f.Add(`a "b\" 'c\`)
	f.Fuzz(func(t *testing.T, arg string) {
		SplitOptions(arg)
		if got := SplitOptions("--a " + Quote(arg)); len(got) != 2 || got[1] != arg {
			t.Errorf("%q was read as %q", arg, got)
		}
	})
}

func TestSetDefaultsAppliesNetworkVariables(t *testing.T) {
	for _, name := range []string{"SSL_CERT_FILE", "no_proxy", "NO_PROXY", "HTTPS_PROXY", "RESTIC_PASSWORD"} {
		t.Setenv(name, "")
		os.Unsetenv(name)
	}
	t.Setenv("https_proxy", "from the environment")
	if err := SetDefaults(map[string]string{"SSL_CERT_FILE": "x", "no_proxy": "x", "HTTPS_PROXY": "x", "RESTIC_PASSWORD": "x"}); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"SSL_CERT_FILE": "x", "no_proxy": "x", "HTTPS_PROXY": "", "RESTIC_PASSWORD": ""} {
		if got := os.Getenv(name); got != want {
			t.Errorf("%s = %q, want %q", name, got, want)
		}
	}
}
