//go:build linux

package systemtest

import "testing"

// TestTypingInTheCLocale matters because minimal containers and services use that locale with UTF-8 terminals.
func TestTypingInTheCLocale(t *testing.T) {
	t.Parallel()
	for _, locale := range []string{"LC_ALL=C", "LC_ALL=POSIX"} {
		p := startOnPty(t, append(xdgEnv(t), locale))
		p.awaitText(t, "Which name do you want?")
		if _, err := p.master.WriteString("é日"); err != nil {
			t.Fatal(err)
		}
		p.awaitText(t, "é")
		p.awaitText(t, "日")
	}
}

func TestNonUTF8LocaleIsExplained(t *testing.T) {
	t.Parallel()
	p := startOnPty(t, append(xdgEnv(t), "LC_ALL=en_US.ISO-8859-1"))
	p.awaitText(t, "for example LC_ALL=C.UTF-8")
	p.cmd.Wait()
	if code := p.cmd.ProcessState.ExitCode(); code != 1 {
		t.Errorf("exited with %d", code)
	}
}
