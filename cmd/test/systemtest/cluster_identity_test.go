package systemtest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongAnotherClusterAtTheSameAddress simulates px up with another --data. The client must neither send queued
// messages to the second cluster nor mix up their histories, and everything is intact when the first cluster returns.
// The same applies to a client that stays open.
func TestLongAnotherClusterAtTheSameAddress(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	term := newTerminal(t)
	router, dirs := freeAddr(t), map[string]string{"A": t.TempDir(), "B": t.TempDir()}
	up := func(cluster string) *process {
		return start(t, "up", "--no-client", "--shards", "1", "--data", dirs[cluster], "--listen", router, "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	}
	args := []string{"--router", router, "--user", "zoe"}
	cluster := up("A")
	w := term.client("first", 80, 24, args...)
	w.seeText("no messages yet")
	w.line("said in A")
	w.see("a message, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	w.keys("C-q")
	w.awaitExit()
	cluster.kill()
	w = term.client("offline", 80, 24, args...)
	w.seeText("offline: no server at")
	w.line("for A only")
	w.see("a message that waits", func(screen string) bool { return marks(screen, "○") == 1 })
	w.keys("C-q")
	w.awaitExit()

	cluster = up("B")
	w = term.client("elsewhere", 80, 24, args...)
	w.seeText("the cluster at " + router + " was replaced")
	screen := w.seeText("no messages yet")
	if strings.Contains(screen, "in A") || strings.Contains(screen, "missing") {
		t.Errorf("of the first cluster is shown:\n%s", screen)
	}
	goOn := func(w *pane) {
		w.keys("Enter") // Earlier keys may have been meant for the previous cluster.
		w.see("keys that count", func(screen string) bool { return !strings.Contains(screen, "press Enter to continue") })
	}
	goOn(w)
	w.line("said in B")
	w.see("a message, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	if texts := storedTexts(t, router, "general", 1); strings.Join(texts, "|") != "said in B" {
		t.Errorf("the second cluster has %q", texts)
	}
	cluster.kill() // The client keeps running.
	w.line("for B only")
	w.see("a message that waits", func(screen string) bool { return strings.Contains(screen, "waiting to be sent") })

	cluster = up("A")
	w.seeText("different cluster at " + router)
	again := term.client("again", 80, 24, args...)
	again.see("what waited, stored", func(screen string) bool {
		return strings.Contains(screen, "for A only") && marks(screen, "✓") == 1
	})
	goOn(again)
	again.line("the last")
	if texts := storedTexts(t, router, "general", 3); strings.Join(texts, "|") != "said in A|for A only|the last" {
		t.Errorf("the first cluster has %q", texts)
	}
	cluster.kill()

	up("B")
	w.see("what waited, stored", func(screen string) bool { return marks(screen, "✓") == 1 })
	if texts := storedTexts(t, router, "general", 2); strings.Join(texts, "|") != "said in B|for B only" {
		t.Errorf("the second cluster has %q", texts)
	}
}

// TestTailAndSendExitWhenClusterIsReplaced starts another cluster at the same address. The commands would otherwise wait
// forever.
func TestTailAndSendExitWhenClusterIsReplaced(t *testing.T) {
	t.Parallel()
	router := freeAddr(t)
	up := func() *process {
		return start(t, "up", "--no-client", "--shards", "1", "--data", t.TempDir(), "--listen", router, "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	}
	cluster := up()
	sending := exec.Command(pxBinary(), "send", "--json", "--room", "general", "--router", router)
	lines, err := sending.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(lines, "first")
	send, err := launch(t, sending)
	if err != nil {
		t.Fatal(err, send.log())
	}
	tail := start(t, "tail", "--since", "0", "--room", "general", "--router", router)
	cluster.kill()
	fmt.Fprintln(lines, "second")
	up()
	for p, want := range map[*process]string{
		tail: "px: found a different cluster at " + router + "\n",
		send: "px: found a different cluster at " + router + ": everything up to line 1 of the input is stored; 1 message not acknowledged and possibly not stored; IDs: ",
	} {
		await(t, "end", func() bool {
			select {
			case <-p.exited:
				return true
			default:
				return false
			}
		})
		if got, code := p.log(), p.cmd.ProcessState.ExitCode(); code != exitFailed || !strings.Contains(got, want) {
			t.Errorf("exited with %d, %s", code, got)
		}
	}
}
