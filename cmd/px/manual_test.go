package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

// TestManualPagesMatchHelp also checks that table rows become tagged paragraphs.
func TestManualPagesMatchHelp(t *testing.T) {
	t.Parallel()
	pages := cmdline.ManualPages(newApp())
	for page, want := range map[string]string{
		"px.1":        "\n.TP\n\\fBpx\\-send(1)\\fP\nsend a message, or each line of standard input\n",
		"px-send.1":   "\n.TP\n\\fB\\-\\-room ROOM\\fP\nROOM to send to [$PX_ROOM]\n",
		"px-people.1": "\n.TP\ndevice NAME\nprint a code",
		"px-stress.1": "\n.PP\nEach number of a profile",
	} {
		if !strings.Contains(pages[page], want) {
			t.Errorf("%s lacks %q:\n%s", page, want, pages[page])
		}
	}
	if _, ok := pages["px-manual.1"]; ok {
		t.Error("a hidden command has a page")
	}
}

// TestBashCompletes covers commands and flags. bash completes everything else as file names.
func TestBashCompletes(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("there is no bash here")
	}
	files := map[string]string{}
	if err := cmdline.AddCompletions(files, newApp()); err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(t.TempDir(), "px.bash")
	if err := os.WriteFile(script, []byte(files["px.bash"]), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"px se":          "send search secret",
		"px send --ro":   "--router --room",
		"px export room": "",
	} {
		words := strings.Fields(line)
		complete := `source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _px px "${!#}"; echo "${COMPREPLY[*]}"`
		out, err := exec.Command("bash", append([]string{"-c", complete, script}, words...)...).CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != want {
			t.Errorf("%s: %v, %q; want %q", line, err, got, want)
		}
	}
}
