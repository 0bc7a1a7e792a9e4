package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestTypingDuringFailover kills the room's shard and types twenty messages, with a draft in another room.
func TestTypingDuringFailover(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	dir := t.TempDir()
	shards := map[string]*process{"s1": startShard(t, dir, "s1"), "s2": startShard(t, dir, "s2")}
	router := startRouter(t, dir).addr("client")
	w := term.client("ada", 80, 40, "--router", router, "--user", "ada")
	w.seeText("no messages yet")
	w.line("/join go")
	w.seeText(" #go")
	w.typeText("a draft that waits")
	w.keys("M-1")
	w.seeText(" #general")
	w.line("before")
	w.see("before, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	where, _, _ := px("where", "general", "--router", router)
	owner := ""
	for name := range shards {
		if strings.Contains(where, name) {
			owner = name
		}
	}
	if owner == "" {
		t.Fatalf("where: %s", where)
	}
	want := []string{"before"}
	shards[owner].signal(syscall.SIGKILL)
	for i := range 20 {
		text := fmt.Sprintf("message-%02d", i+1) // One word: w.line would not wait if the status line contained the number.
		w.line(text)
		want = append(want, text)
	}
	screen := w.see("all marks at stored", func(screen string) bool {
		return marks(screen, "✓") == 1 && marks(screen, "○") == 0 && !strings.Contains(screen, "waiting")
	})
	if n := strings.Count(screen, "message-07"); n != 1 {
		t.Errorf("message-07 stands %d times on the screen", n)
	}
	if texts := storedTexts(t, router, "general", 21); strings.Join(texts, "|") != strings.Join(want, "|") {
		t.Errorf("stored: %q", texts)
	}
	w.keys("M-/")
	w.seeText("ada ▸ a draft that waits")
	w.keys("C-q")
	w.awaitExit()
}

// TestOutboxSurvivesClientCrash kills the servers and then the client. Queued messages, drafts and history must be
// restored, both offline and at another router of the cluster.
func TestOutboxSurvivesClientCrash(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	dir := t.TempDir()
	shard, routing := startShard(t, dir, "s1"), startRouter(t, dir)
	router := routing.addr("client")
	args := []string{"--router", router, "--user", "ada"}
	w := term.client("ada", 80, 24, args...)
	w.seeText("no messages yet")
	w.line("stored before")
	w.see("stored before", func(screen string) bool { return marks(screen, "✓") == 1 })
	w.keys("C-q") // saves the cache
	w.awaitExit()
	shard.kill()
	routing.kill()

	w = term.client("again", 80, 24, args...)
	w.see("history without a server", func(screen string) bool {
		return strings.Contains(screen, "stored before") && strings.Contains(screen, "offline: no server at")
	})
	w.line("/join go") // for the first time
	w.line("queued in go")
	w.see("the first queued", func(screen string) bool { return marks(screen, "○") == 1 })
	w.keys("M-/")
	w.seeText("stored before")
	for i := range 3 {
		w.line(fmt.Sprint("queued-", i+1)) // One word: w.line would not wait, because the status line contains these digits.
	}
	w.typeText("half a sentence")
	w.see("three queued", func(screen string) bool {
		return marks(screen, "○") == 3 && strings.Contains(screen, "half a sentence") && strings.Contains(screen, "3 waiting to be sent")
	})
	saved := filepath.Join(strings.TrimPrefix(term.env[0], "XDG_STATE_HOME="), "positivity-exchange")
	await(t, "the draft on disk", func() bool {
		files, _ := filepath.Glob(filepath.Join(saved, "*", "client.json"))
		for _, file := range files {
			if b, err := os.ReadFile(file); err == nil && strings.Contains(string(b), "half a sentence") {
				return true
			}
		}
		return false
	})
	w.end(syscall.SIGKILL)

	startShard(t, dir, "s1")
	router = startRouter(t, dir).addr("client")
	w = term.client("third", 80, 24, "--router", router, "--user", "ada")
	w.seeText("This looks like the cluster that you use") // The new router has another address.
	w.typeText("y\r")
	w.see("all stored", func(screen string) bool {
		return marks(screen, "✓") == 1 && !strings.Contains(screen, "waiting") && strings.Contains(screen, "half a sentence")
	})
	if texts := storedTexts(t, router, "general", 4); strings.Join(texts, "|") != "stored before|queued-1|queued-2|queued-3" {
		t.Errorf("stored: %q", texts)
	}
	if texts := storedTexts(t, router, "go", 1); texts[0] != "queued in go" {
		t.Errorf("stored in the other room: %q", texts)
	}
	// Closing the terminal sends SIGHUP.
	w.typeText(", and more")
	w.seeText("half a sentence, and more")
	w.tmux("kill-session", "-t", "third")
	await(t, "the draft, saved at SIGHUP", func() bool {
		files, _ := filepath.Glob(filepath.Join(saved, "*", "client.json"))
		for _, file := range files {
			if b, err := os.ReadFile(file); err == nil && strings.Contains(string(b), "half a sentence, and more") {
				return true
			}
		}
		return false
	})
}

// TestWaitingCommandsReportOutageOnce covers the commands that would otherwise wait silently forever.
func TestWaitingCommandsReportOutageOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	routing := startRouter(t, dir)
	run := func(command string, more ...string) (*process, <-chan string) {
		p, line, err := spawn(t, exec.Command(pxBinary(), append([]string{command, "--room", "go", "--router", routing.addr("client")}, more...)...))
		if err != nil {
			t.Fatal(err)
		}
		return p, line
	}
	send, _ := run("send", "hi")
	tail, said := run("tail", "--since", "0")
	_, plain := run("client", "--plain")
	const wait, noShard, noRouter = "px: waiting for a shard that serves #go\n", "px: #go: no shard is available; trying again\n", "px: no router is reachable; trying again\n"
	awaitLog(t, send, noShard)
	awaitLog(t, tail, noShard)
	if line, want := <-plain, "* #go: no shard is available, trying again"; line != want {
		t.Errorf("the plain client printed %q, want %q", line, want)
	}
	shard := startShard(t, dir, "s1")
	<-send.exited
	if got, code := connectingNotice.ReplaceAllString(send.log(), ""), send.cmd.ProcessState.ExitCode(); code != 0 || got != wait+noShard {
		t.Errorf("px send exited with %d, %s", code, got)
	}
	<-said
	shard.kill()
	routing.kill()
	awaitLog(t, tail, noRouter)
	if got := connectingNotice.ReplaceAllString(tail.log(), ""); got != wait+noShard+noRouter {
		t.Errorf("px tail printed %s", got)
	}
}
