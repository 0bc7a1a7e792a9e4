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
		"px.1":            "\n.TP\n\\fBpx\\-send(1)\\fP\nsend a message, or each line of standard input\n",
		"px-send.1":       "\n.TP\n\\fB\\-\\-room ROOM\\fP\nsend to ROOM [$PX_ROOM]\n",
		"px-device.1":     "\n.TP\n\\fBpx\\-device\\-add(1)\\fP\nprint a one\\-time code",
		"px-room-speak.1": "\n.TP\n\\fBaccounts\\fP\nusers with an account",
		"px-stress.1":     "\n.PP\nLegacy clients",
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
		t.Skip("bash is not installed")
	}
	files := map[string]string{}
	if err := addCompletions(files, newApp()); err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(t.TempDir(), "px.bash")
	if err := os.WriteFile(script, []byte(files["px.bash"]), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"px se":                "send search setup secret",
		"px send --ro":         "--router --room",
		"px user un":           "unregister unblock unreserve undelete",
		"px user register --c": "--code",
		"px room un":           "",
		"px room go un":        "unban unmute unarchive",
		"px room go close --d": "--dry-run --data",
		"px help comm":         "commands",
		"px peo":               "",
		"px export room":       "",
	} {
		words := strings.Fields(line)
		complete := `source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _px px "${!#}"; echo "${COMPREPLY[*]}"`
		out, err := exec.Command("bash", append([]string{"-c", complete, script}, words...)...).CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != want {
			t.Errorf("%s: %v, %q; want %q", line, err, got, want)
		}
	}
}
