package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// editor installs a script as the editor for clients that are started later.
func (term *terminal) editor(script string) {
	term.t.Helper()
	path := filepath.Join(term.t.TempDir(), "editor")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o700); err != nil {
		term.t.Fatal(err)
	}
	term.env = append(term.env, "EDITOR="+path, "VISUAL=")
}

// TestInterruptsGoToOpenEditor matters because many editors use those keys and keep running. A mention rings the bell
// meanwhile, because the user cannot see it.
func TestInterruptsGoToOpenEditor(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	term.editor("trap '' INT QUIT\necho open\nread line\necho \"$line\" > \"$1\"\n")
	router, w := term.openInOwnRoom("pam")
	w.keys("M-e")
	w.seeText("open")
	w.keys("C-c", "C-\\", "C-c")
	sendMessages(t, router, "pam", "pam: look")
	await(t, "a bell", func() bool {
		return term.tmux("display-message", "-p", "-t", "pam", "#{window_bell_flag}") == "1\n"
	})
	w.line("from the editor")
	w.seeText("pam ▸ from the editor")
	w.seeText("1 new")
	w.keys("C-q")
	w.awaitExit()
}

// TestSuspendedEditorDoesNotStopUp checks that both the editor and the cluster of px up continue.
func TestSuspendedEditorDoesNotStopUp(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	term.editor("kill -TSTP 0\necho from the editor > \"$1\"\n")
	w := term.up("ada", t.TempDir())
	w.keys("M-e")
	w.seeText("ada ▸ from the editor")
	w.keys("C-q") // Otherwise the cluster would write to a directory that is being removed.
	w.seeText("quit again to confirm")
	w.keys("C-q")
	w.awaitExit()
}

// up runs px up with a user's client, from a shell with job control.
func (term *terminal) up(user, dir string) *pane {
	term.t.Helper()
	w := term.open(user, 80, 24, "set -m; "+pxBinary()+" up --shards 1 --listen 127.0.0.1:0 --http 127.0.0.1:0 --gossip 127.0.0.1:0 --data "+dir+" --user "+user+"; exit")
	w.seeText("no messages yet")
	return w
}

// TestSecondSIGHUPDoesNotLoseEditorDraft simulates a closed terminal, for which both the kernel and the shell send SIGHUP.
// The second signal must not force an exit, and the editor's text becomes the next client's draft.
func TestSecondSIGHUPDoesNotLoseEditorDraft(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	dir := t.TempDir()
	told, end := filepath.Join(dir, "told"), filepath.Join(dir, "end")
	term.editor("trap 'touch " + told + "' HUP\necho from the editor > \"$1\"\necho saved\nwhile [ ! -e " + end + " ]; do sleep 0.01; done\n")
	router, w := term.openInOwnRoom("sam")
	w.keys("M-e")
	w.seeText("saved")
	pid := w.pid()
	for range 2 {
		if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		await(t, "SIGHUP in the editor", func() bool { _, err := os.Stat(told); return err == nil })
	}
	if err := os.WriteFile(end, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	w.awaitExit()
	w = term.client("again", 80, 24, "--router", router, "--user", "sam")
	w.seeText("sam ▸ from the editor")
}

// TestClientRedrawsAfterSuspend suspends the client with Ctrl-Z, SIGTSTP and SIGSTOP. The shell has the terminal
// meanwhile.
func TestClientRedrawsAfterSuspend(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	router, _ := term.openInOwnRoom("tess")
	w := term.open("shell", 80, 24, "PS1='shell> ' exec bash --norc --noprofile -i") // bash restores the terminal modes itself.
	w.seeText("shell>")
	w.line(pxBinary() + " client --user tom --router " + router)
	w.seeText("tom ▸")
	children := func() string {
		out, _ := exec.Command("pgrep", "-P", strconv.Itoa(w.pid())).Output()
		return strings.TrimSpace(string(out))
	}
	for i, stop := range []func(){
		func() { w.keys("C-z") },
		func() { exec.Command("kill", "-TSTP", children()).Run() },
		func() { exec.Command("kill", "-STOP", children()).Run() },
	} {
		draft := strings.Repeat("x", i+1)
		stop()
		w.see("the shell", func(screen string) bool { return strings.HasSuffix(strings.TrimSpace(screen), "shell>") })
		w.line("clear; fg")
		w.see("the client, drawn again", func(screen string) bool { // After a signal, the old screen remains around the shell's prompt.
			return !strings.Contains(screen, "shell>") && strings.Contains(screen, strings.TrimSpace("tom ▸ "+draft[1:]))
		})
		w.typeText("x")
		w.see("the client, which takes keys", func(screen string) bool {
			return strings.Contains(screen, "tom ▸ "+draft) && strings.Contains(screen, "? help")
		})
	}
	w.keys("C-q")
	w.seeText("shell>")
}
