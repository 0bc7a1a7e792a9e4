package tui

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestKeyOpensOnlyWebLinksOnTheUsersOwnDesktop(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the test replaces xdg-open")
	}
	const link = "https://example.org/a?b=$(id)&c;d"
	for name, c := range map[string]struct {
		text, unset, set string
		isRemote         bool
		opened, copied   string
	}{
		"a link":           {text: "see " + link, opened: link},
		"the first of two": {text: "ada@example.org [plan](https://example.org/1) www.example.org", opened: "https://example.org/1"},
		"with escapes":     {text: "https://example.org/a%2Fb/größe#q=R%26D-ö", opened: "https://example.org/a%2Fb/größe#q=R%26D-ö"},
		"an email address": {text: "ada@example.org", copied: "mailto:ada@example.org"},
		"other schemes":    {text: "file:///tmp/a.desktop [a](smb://example.org/a) --help"},
		"on the gateway":   {text: link, isRemote: true, copied: link},
		"in an SSH login":  {text: link, set: "SSH_CONNECTION", copied: link},
		"without a screen": {text: link, unset: "DISPLAY", copied: link},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			opener := filepath.Join(dir, "xdg-open")
			if err := os.WriteFile(opener, []byte("#!/bin/sh\nprintf %s \"$@\" >\"$0.out\"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
			env := map[string]string{"PATH": dir, "DISPLAY": ":0", "WAYLAND_DISPLAY": "", "SSH_CONNECTION": ""}
			env[c.unset], env[c.set] = "", "yes"
			delete(env, "")
			for variable, value := range env {
				t.Setenv(variable, value)
			}
			a, s := newTestApp(t, 80, 24, room(1, 3))
			defer s.Fini()
			a.opts.Remote = c.isRemote
			a.st = a.st.Apply(testMessage(a.st.Active, "bob", c.text, 4))
			a.chat.Selection().Select(4)
			pressAlt(a, 'j')
			a.effects.Wait()
			if got, _ := os.ReadFile(opener + ".out"); string(got) != c.opened {
				t.Errorf("opened %q, want %q", got, c.opened)
			}
			if got := string(s.GetClipboardData()); got != c.copied {
				t.Errorf("copied %q, want %q", got, c.copied)
			}
		})
	}
}
