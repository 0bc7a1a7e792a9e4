package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// terminal is a private tmux server that runs clients in its windows, to test them as users see them.
type terminal struct {
	t      testing.TB
	socket string
	env    []string
}

// newTerminal returns a terminal whose server starts with its first window. It skips the test if tmux is missing.
func newTerminal(t testing.TB) *terminal {
	t.Helper()
	if _, err := exec.LookPath("tmux"); err != nil {
		t.Skip("tmux is not installed: the client is not tried in a real terminal")
	}
	dir, err := os.MkdirTemp("", "px-tmux") // short, because socket paths are limited in length
	if err != nil {
		t.Fatal(err)
	}
	term := &terminal{t: t, socket: filepath.Join(dir, "s")}
	for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		term.env = append(term.env, v+"="+filepath.Join(dir, v))
	}
	t.Cleanup(func() {
		out, _ := exec.Command("tmux", "-S", term.socket, "list-panes", "-a", "-F", "#{pane_pid}").Output()
		exec.Command("tmux", "-S", term.socket, "kill-server").Run()
		awaitExits(strings.Fields(string(out)))
		os.RemoveAll(dir)
	})
	return term
}

// awaitExits waits up to ten seconds for processes that are not our children. A client that loses its terminal still
// writes its files before it exits.
func awaitExits(pids []string) {
	deadline := time.Now().Add(10 * time.Second)
	for _, pid := range pids {
		for n, err := strconv.Atoi(pid); err == nil && !hasExited(n) && time.Now().Before(deadline); {
			<-time.After(5 * time.Millisecond)
		}
	}
}

// hasExited reports whether a process that is not our child has exited. Zombies count, because a container's init
// process may never reap them.
func hasExited(pid int) bool {
	state, _, err := roomlog.ProcessStat(pid)
	return err == nil && state == 'Z' || syscall.Kill(pid, 0) != nil
}

// tmux runs a tmux command.
func (term *terminal) tmux(args ...string) string {
	term.t.Helper()
	cmd := exec.Command("tmux", append([]string{"-S", term.socket, "-f", "/dev/null"}, args...)...)
	cmd.Env = append(os.Environ(), append(term.env, "LC_ALL=C.UTF-8", "TMUX=")...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		term.t.Fatalf("tmux %s: %v: %s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// passThrough lets programs write to the outer terminal, as the manual recommends. That includes hidden windows if
// this tmux supports it.
func (term *terminal) passThrough() {
	term.t.Helper()
	term.tmux("set-option", "-wg", "allow-passthrough", "on")
	exec.Command("tmux", "-S", term.socket, "set-option", "-wg", "allow-passthrough", "all").Run()
}

// pane is the tmux session of one client.
type pane struct {
	*terminal
	name string
}

// client opens px client in a new window.
func (term *terminal) client(name string, width, height int, args ...string) *pane {
	term.t.Helper()
	command := "exec " + pxBinary() + " client"
	for _, arg := range args {
		command += " '" + arg + "'"
	}
	return term.open(name, width, height, command)
}

// open runs a shell command in a new window.
func (term *terminal) open(name string, width, height int, command string) *pane {
	term.t.Helper()
	// Keep the server running without windows. Otherwise its exit could race with opening the next one.
	term.tmux("new-session", "-d", "-s", name, "-x", strconv.Itoa(width), "-y", strconv.Itoa(height), command, ";", "set-option", "-g", "exit-empty", "off")
	return &pane{term, name}
}

// openInOwnRoom opens a user's client on the shared cluster, in an otherwise empty room named after the user.
func (term *terminal) openInOwnRoom(user string) (router string, w *pane) {
	term.t.Helper()
	router = useSharedCluster(term.t, user).router
	w = term.client(user, 80, 24, "--router", router, "--user", user, "--room", user)
	w.seeText("no messages yet")
	return router, w
}

func (w *pane) keys(names ...string) {
	w.t.Helper()
	w.tmux(append([]string{"send-keys", "-t", w.name}, names...)...)
}

// line types text, and presses Enter once the client has read it. Text, Enter and further keys in one read would
// count as a paste.
func (w *pane) line(text string) {
	w.t.Helper()
	w.typeText(text)
	// A long text wraps or scrolls, and its last word alone may also be in the previous line or in a hint.
	const endLength = 20
	typed := []rune(withoutSpaces(text))
	end := string(typed[max(0, len(typed)-endLength):])
	w.see(text, func(screen string) bool {
		input := screen[max(0, strings.LastIndex(screen, "▸")):]
		return strings.Contains(withoutSpaces(input), end)
	})
	time.Sleep(10 * time.Millisecond) // The client joins input that follows within term.burstWait to the text.
	w.keys("Enter")
}

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

func (w *pane) typeText(text string) {
	w.t.Helper()
	w.tmux("send-keys", "-t", w.name, "-l", text)
}

func (w *pane) screen() string {
	w.t.Helper()
	return w.tmux("capture-pane", "-p", "-t", w.name)
}

// see waits until done accepts the screen, and returns the screen.
func (w *pane) see(what string, done func(screen string) bool) string {
	w.t.Helper()
	ctx := testContext(w.t)
	for pause := 30 * time.Millisecond; ; pause = min(pause*3/2, 250*time.Millisecond) { // Each poll starts a tmux process.
		screen := w.screen()
		if done(screen) {
			if testing.Verbose() {
				w.t.Logf("%s:\n%s", what, screen)
			}
			return screen
		}
		if strings.Contains(screen, "could not reach") && strings.Contains(screen, "Enter connects") {
			w.keys("Enter") // On a first visit, the client waits two seconds for a router and then asks to retry.
		}
		select {
		case <-ctx.Done():
			w.t.Fatalf("%s is not on the screen:\n%s", what, screen)
		case <-time.After(pause):
		}
	}
}

func (w *pane) seeText(text string) string {
	w.t.Helper()
	return w.see(text, func(screen string) bool { return strings.Contains(screen, text) })
}

// words returns the words of a screen separated by single spaces, regardless of line wrapping.
func words(screen string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(screen, "│", "")), " ")
}

// seeRegistered waits until the client confirms that the name is registered. If registration times out, as on a busy
// machine, it retries with /claim.
func (w *pane) seeRegistered(user string) {
	w.t.Helper()
	own, asked := user+" is now registered to you", time.Time{}
	w.see(own, func(screen string) bool {
		if strings.Contains(screen, own) || strings.Contains(screen, user+" is already registered to you") {
			return true
		}
		guest := strings.Contains(screen, "To make "+user+" your account") || strings.Contains(screen, user+" is not registered to you:")
		if guest && time.Since(asked) > 10*time.Second {
			w.line("/claim")
			asked = time.Now()
		}
		return false
	})
}

// pid returns the client's process ID.
func (w *pane) pid() int {
	w.t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(w.tmux("display-message", "-p", "-t", w.name, "#{pane_pid}")))
	if err != nil {
		w.t.Fatal(err)
	}
	return pid
}

// end sends the client a signal and waits until its window has closed.
func (w *pane) end(s syscall.Signal) {
	w.t.Helper()
	if err := syscall.Kill(w.pid(), s); err != nil {
		w.t.Fatal(err)
	}
	w.awaitExit()
}

func (w *pane) awaitExit() {
	w.t.Helper()
	await(w.t, "the end of "+w.name, func() bool {
		return exec.Command("tmux", "-S", w.socket, "has-session", "-t", "="+w.name).Run() != nil
	})
}

// marks counts a status mark after the user's own messages, at the end of a row or before the time.
func marks(screen, mark string) int {
	return len(regexp.MustCompile(`(?m) `+mark+`( +\d\d:\d\d)? *$`).FindAllString(screen, -1))
}

// lineOf returns the first line of a screen that contains text.
func lineOf(screen, text string) string {
	for _, line := range strings.Split(screen, "\n") {
		if strings.Contains(line, text) {
			return line
		}
	}
	return ""
}
