package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestExecutedCommandIsNotRestoredAsDraft kills the client after a command. If the command came back as a draft, the next
// Enter would repeat it.
func TestExecutedCommandIsNotRestoredAsDraft(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router, w := term.openInOwnRoom("cal")
	w.seeRegistered("cal") // Guests cannot delete messages.
	w.line("a slip")
	w.see("the message, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	w.typeText("/delete #1")
	await(t, "the line on disk", func() bool {
		files, _ := filepath.Glob(filepath.Join(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), "positivity-exchange", "*", "client.json"))
		for _, file := range files {
			if b, err := os.ReadFile(file); err == nil && strings.Contains(string(b), "/delete #1") {
				return true
			}
		}
		return false
	})
	w.keys("Enter")
	w.seeText("(deleted)")
	w.end(syscall.SIGKILL)
	w = term.client("again", 80, 24, "--router", router, "--user", "cal", "--room", "cal")
	if screen := w.seeText("(deleted)"); !strings.HasSuffix(strings.TrimSpace(lineOf(screen, "cal ▸")), "▸") {
		t.Errorf("the line is still there:\n%s", screen)
	}
}
