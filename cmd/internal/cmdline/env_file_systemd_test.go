package cmdline

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLinesThatSystemdReadsDifferentlyCauseAWarning(t *testing.T) {
	for text, want := range map[string]string{
		"# it's a=b\n; too\n\n A = a b \r\nB=\nC=\"x \\\"$y\\z\\\n\" \nD='a\\\nb'\nE=a\\\n b\\ \nF=a \"b\" # c": "",
		"\ufeff# comment\nA=1": "",
		"export A=1\nA=2":      "",

		"A=1\nexport A=hunter2":       `line 2: systemd ignores A; remove "export"`,
		"export\tA=1":                 "line 1: systemd may ignore A",
		"\ufeffA=1":                   "line 1: systemd may ignore A",
		"\xff\xfeA\x00=\x001\x00":     "line 1: systemd may ignore A",
		"# B=--a \\\nA=1":             "line 2: systemd may ignore A",
		`A="hunter2" # comment`:       "line 1: systemd reads another value for A",
		`A='it'"'"'s'`:                "line 1: systemd reads another value for A",
		"A=--a \\\r\n --b\r\n":        "line 1: systemd reads another value for A",
		"B=1\r\nA=\"--a\r\n--b\"\r\n": "line 2: systemd reads another value for A",
		"A=hunter2\\":                 "line 1: systemd reads another value for A",
	} {
		path := filepath.Join(t.TempDir(), "px.conf")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadEnvFile(path); err != nil {
			t.Errorf("%q: %v", text, err)
		}
		var out strings.Builder
		WarnOfSystemdDifferences(&out, path)
		got := out.String()
		if !strings.Contains(got, want) || strings.Count(got, "\n") != min(len(want), 1) || strings.Contains(got, "hunter2") {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
