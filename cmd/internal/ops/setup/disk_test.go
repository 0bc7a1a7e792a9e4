package setup

import (
	"os"
	"path/filepath"
	"testing"
)

func TestEditChangesOnlyTheNamedVariables(t *testing.T) {
	t.Parallel()
	const added = "\n# Added by px setup.\nA=\"n \\\"w\"\n"
	for before, want := range map[string]string{
		"":                                 added,
		"# mine\nAB=1":                     "# mine\nAB=1" + added,
		"A=1\nC=2\n A='3'":                 "#A=1\nC=2\n# A='3'\n" + added,
		"B=1\r\nC=2\r\n":                   "#B=1\r\nC=2\r\n" + added,
		"A=\"1\n2\"\nB=3 \\\n4\nC=5\n":     "#A=\"1\n#2\"\n#B=3 \\\n#4\nC=5\n" + added,
		"C=\"1\nA=part of another value\"": "C=\"1\nA=part of another value\"" + added,
	} {
		path := filepath.Join(t.TempDir(), "px.conf")
		if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
			t.Fatal(err)
		}
		err := editConfig(path, []string{`A=n "w`, "B"})
		if got, _ := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%q: got %q (%v), want %q", before, got, err, want)
		}
	}
}
