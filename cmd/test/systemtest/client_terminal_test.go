package systemtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// TestClientHandlesOddTerminalsAndBadConfig checks that a draft survives any window size, that a configuration error names its line,
// and that dumb terminals get line mode.
func TestClientHandlesOddTerminalsAndBadConfig(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router, w := term.openInOwnRoom("abe")
	w.typeText("half a sentence")
	for _, size := range [][2]string{{"1", "1"}, {"2", "2"}, {"7", "3"}, {"200", "50"}, {"40", "10"}} {
		term.tmux("resize-window", "-t", "abe", "-x", size[0], "-y", size[1])
		w.see("a window of "+size[0], func(screen string) bool {
			if size[1] == "10" || size[1] == "50" {
				return strings.Contains(screen, "half a sentence") && strings.Contains(screen, "? help")
			}
			return w.pid() > 0 // The window is too small to draw in, but the client survives.
		})
	}
	w.line(", whole now")
	w.see("the message", func(screen string) bool { return marks(screen, "✓") == 1 })
	config := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(config, []byte("user = \"bea\"\ncolour = 3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	bea := term.client("bea", 80, 24, "--router", router, "--user", "bea", "--room", "abe", "--config", config)
	bea.see("what is wrong with the configuration", func(screen string) bool { // A long path wraps over several rows.
		return strings.Contains(strings.Join(strings.Fields(screen), ""), "client.toml,line2")
	})
	term.tmux("new-session", "-d", "-s", "dumb", "-x", "80", "-y", "24", "TERM=dumb exec "+pxBinary()+" client --router "+router+" --user eve --room abe")
	dumb := &pane{term, "dumb"}
	dumb.seeText("* you are in #abe")
	dumb.line("from a dumb one")
	bea.seeText("eve from a dumb one")
	w.seeText("from a dumb one")
}

// TestWideEmojiLeavesNoResidue covers terminals that draw an emoji with a skin tone wider than the client expects,
// over the following text.
func TestWideEmojiLeavesNoResidue(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	_, w := term.openInOwnRoom("cid")
	w.typeText("thanks 👍🏽")
	w.seeText("cid ▸ thanks 👍")
	w.keys("Enter")
	w.see("the message, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	screen := w.see("an empty line", func(screen string) bool {
		return strings.HasSuffix(strings.TrimSpace(lineOf(screen, "cid ▸")), "▸")
	})
	if n := strings.Count(screen, "🏽"); n > 1 {
		t.Errorf("it stands %d times on the screen:\n%s", n, screen)
	}
}

// TestCopyThroughTmux uses a terminal type for which the screen library knows no clipboard. The client must name the
// tmux option that copying requires.
func TestCopyThroughTmux(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router, _ := term.openInOwnRoom("dee")
	term.tmux("set-option", "-g", "set-clipboard", "on")
	term.tmux("set-option", "-g", "default-terminal", "screen")
	w := term.client("dov", 80, 24, "--router", router, "--user", "dov", "--room", "dee")
	w.seeText("no messages yet")
	w.line("for the clipboard")
	w.line("/copy")
	w.seeText("1 copied (tmux needs")
	await(t, "the copy", func() bool {
		return term.tmux("list-buffers", "-F", "#{buffer_sample}") == "for the clipboard\n"
	})
}

// TestWrappedLinkIsOneLineInCopyMode checks that the terminal knows the rows belong together, so that the link can be
// selected.
func TestWrappedLinkIsOneLineInCopyMode(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router, w := term.openInOwnRoom("eli")
	link := "https://example.org/" + strings.Repeat("a-long-path/", 20) + "end"
	if _, errs, code := px("send", "--router", router, "--room", "eli", "--user", "bob", link); code != 0 {
		t.Fatal(errs)
	}
	w.seeText("/end")
	w.keys("M-l")
	w.see("the link alone", func(screen string) bool { return !strings.Contains(screen, "▸") })
	await(t, "the link, whole", func() bool {
		return strings.TrimSpace(lineOf(term.tmux("capture-pane", "-p", "-J", "-t", "eli"), "https")) == link
	})
}

// TestAltEnterInsertsNewline also checks that the text saved by a killed client's editor becomes the next client's
// draft.
func TestAltEnterInsertsNewline(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	term.editor("echo from the editor > \"$1\"\necho saved\nexec sleep 60\n") // saves, and keeps running
	router, w := term.openInOwnRoom("vera")
	w.typeText("one")
	w.keys("M-Enter")
	w.line("two")
	w.see("the message, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	if texts := storedTexts(t, router, "vera", 1); texts[0] != `one\ntwo` {
		t.Errorf("stored: %q", texts)
	}
	w.keys("M-e")
	w.seeText("saved")
	w.end(syscall.SIGHUP)
	w = term.client("again", 80, 24, "--router", router, "--user", "vera")
	w.seeText("vera ▸ from the editor")
	w.keys("C-q")
	w.awaitExit()
}

// A closing terminal sends SIGHUP and SIGCONT, and the client may handle either first. Several clients cover both orders.
func TestClientExitsIfItsTerminalClosesWhileAMessageWaits(t *testing.T) {
	t.Parallel()
	dir, term := t.TempDir(), newTerminal(t)
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir).addr("client")
	if err := connectTo(t, "", router).Create(t.Context(), "quiet", ""); err != nil {
		t.Fatal(err)
	}
	var windows []*pane
	for _, user := range []string{"ada", "bob", "eve", "mia", "tom"} {
		w := term.client(user, 80, 24, "--router", router, "--user", user, "--room", "quiet")
		w.seeText("no messages yet")
		windows = append(windows, w)
	}
	shard.signal(syscall.SIGSTOP)
	defer shard.signal(syscall.SIGCONT)
	var pids []int
	for _, w := range windows {
		w.line("this waits")
		w.see("an empty input", func(screen string) bool { return !strings.Contains(screen, "▸ this waits") })
		pids = append(pids, w.pid())
		term.tmux("kill-session", "-t", "="+w.name)
	}
	defer func() {
		for _, pid := range pids {
			syscall.Kill(pid, syscall.SIGKILL) //nolint:errcheck // it may have exited meanwhile
		}
	}()
	await(t, "the exit of all clients", func() bool {
		pids = slices.DeleteFunc(pids, func(pid int) bool { return syscall.Kill(pid, 0) != nil })
		return len(pids) == 0
	})
}

// TestEscapeSequencesDoNotSwallowInput types after Alt keys and after a paste, in a terminal that sends Alt as an ESC
// prefix.
func TestEscapeSequencesDoNotSwallowInput(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	_, w := term.openInOwnRoom("walt")
	w.keys("M-_", "M-]", "M-^", "M-X")
	w.typeText("hello")
	w.seeText("walt ▸ hello")
	term.tmux("set-buffer", " \x1b]0;you \x1b")
	term.tmux("paste-buffer", "-p", "-t", "walt")
	w.typeText("there")
	w.seeText("walt ▸ hello ]0;you there")
	w.keys("C-q")
	w.awaitExit()
}

// TestUnknownTerminalFallsBackToLineMode covers a terminal whose description is not installed where px runs, as can happen over
// SSH.
func TestUnknownTerminalFallsBackToLineMode(t *testing.T) {
	router := useSharedCluster(t).router
	t.Parallel()
	term := newTerminal(t)
	term.tmux("new-session", "-d", "-s", "new", "-x", "120", "-y", "24", "TERM=nobody-knows exec "+pxBinary()+" client --router "+router+" --user eve")
	w := &pane{term, "new"}
	w.seeText(`px: the terminal type is unknown (TERM="nobody-knows"; try xterm-256color): using line mode, as with --plain`)
	w.seeText("* you are in #general")
}
