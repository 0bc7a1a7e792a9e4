package systemtest

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// TestSendAcceptsAnyInput matters because an early exit of px send would kill the program that pipes into it.
func TestSendAcceptsAnyInput(t *testing.T) {
	router := useSharedCluster(t, "sent", "typed").router
	t.Parallel()
	long := strings.Repeat("x", comms.MaxContent)
	input := "\ufeffone\r\n" + long + "y\n \t\n\x1b[31mred\x1b[m\n 10%\r100%\n\xff\a\ntwo"
	want := []string{"one", long, "y", "red", "100%", "\ufffd\ufffd", "two"}
	for room, args := range map[string][]string{
		"sent":  {"send", "--router", router, "--room", "sent"},
		"typed": {"client", "--plain", "--router", router, "--user", "ada", "--room", "typed"},
	} {
		if out, code := pxWithInput(input, args...); code != 0 {
			t.Errorf("%s: %d, %s", args[0], code, out)
		}
		if texts := storedTexts(t, router, room, len(want)); !slices.Equal(texts, want) {
			t.Errorf("%s: stored %.20q", args[0], texts)
		}
	}
	if _, errs, code := px("send", "--router", router, "--room", "sent", "\a"); code != exitFailed || strings.Contains(errs, "line") {
		t.Errorf("an argument: %d, %s", code, errs)
	}
}

// TestSendContinuesAfterRejectedLine also checks that the error names the line.
func TestSendContinuesAfterRejectedLine(t *testing.T) {
	router := useSharedCluster(t, "one-id").router
	t.Parallel()
	send := []string{"send", "--router", router, "--room", "one-id", "--id", "job"}
	if out, code := pxWithInput("one\ntwo\nthree\n", send...); code != 0 {
		t.Fatalf("%d, %s", code, out)
	}
	out, code := pxWithInput("one\n\n2\nthree\nfour\n", send...)
	if want := "px: line 3 of the input was not sent and will not be retried: a different message was already sent with this --id; use a new ID for a new message\npx: 1 line of the input could not be sent\n"; code != exitFailed || out != want {
		t.Errorf("%d, %swant %s", code, out, want)
	}
	if texts := storedTexts(t, router, "one-id", 4); !slices.Equal(texts, []string{"one", "two", "three", "four"}) {
		t.Errorf("stored %q", texts)
	}
}

// TestSendWithIDIsIdempotent repeats the ID after more messages than a shard's deduplication window holds.
func TestSendWithIDIsIdempotent(t *testing.T) {
	router := useSharedCluster(t, "once").router
	t.Parallel()
	send := func(more ...string) string {
		out, errs, code := px(append([]string{"send", "--router", router, "--room", "once", "--json"}, more...)...)
		if code != 0 {
			t.Errorf("%s: %d, %s", more, code, errs)
		}
		return out
	}
	first := send("--id", "backup-1", "done")
	if out, code := pxWithInput(strings.Repeat("x\n", 5000), "send", "--router", router, "--room", "once"); code != 0 {
		t.Fatalf("%d, %s", code, out)
	}
	if again := send("--id", "backup-1", "done"); again != first || !strings.Contains(first, `"id":"backup-1","seq":1,`) {
		t.Errorf("stored as %s, and as %s", first, again)
	}
	if other := send("--id", "backup-1", "--user", "ada", "done"); !strings.Contains(other, `"seq":5002,`) {
		t.Errorf("another user's: %s", other)
	}
	if _, errs, code := px("send", "--router", router, "--room", "once", "--id", "backup-1", "failed"); code != exitFailed || !strings.Contains(errs, "a different message was already sent with this --id") {
		t.Errorf("another text: %d, %s", code, errs)
	}
}

// TestSendReadsStandardInput covers both no text and a dash. After --, the dash is the text.
func TestSendReadsStandardInput(t *testing.T) {
	router := useSharedCluster(t, "no-text", "dash", "dashes").router
	t.Parallel()
	for room, c := range map[string]struct {
		args []string
		want string
	}{"no-text": {nil, "hello"}, "dash": {[]string{"-"}, "hello"}, "dashes": {[]string{"--", "-"}, "-"}} {
		if out, code := pxWithInput("hello\n", append([]string{"send", "--router", router, "--room", room}, c.args...)...); code != 0 {
			t.Errorf("%s: %d, %s", c.args, code, out)
		}
		if texts := storedTexts(t, router, room, 1); texts[0] != c.want {
			t.Errorf("%s: stored %q", c.args, texts)
		}
	}
}

func TestSendExplainsConnectionFailures(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	router := startRouter(t, dir).addr("client") // without a shard
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"no shard":  {[]string{"--router", router, "--timeout", "4s"}, "px: cannot join #go within 4s: nothing was sent: no shard is available; try again\n"},
		"no router": {[]string{"--router", "127.0.0.1:1", "--timeout", "1s"}, "px: could not reach 127.0.0.1:1: connection refused (select a router with --router ADDR, or start a cluster with px up; for running shards, start px router)\n"},
	} {
		start := time.Now() // per command: a shared limit would be tight on a busy machine
		out, errs, code := px(append(append([]string{"send", "--room", "go"}, c.args...), "hello")...)
		if code != exitFailed || out != "" || !strings.HasPrefix(errs, c.want) {
			t.Errorf("%s: %d, %s%s", name, code, out, errs)
		}
		if took := time.Since(start); took >= commandTimeout {
			t.Errorf("%s: it took %s", name, took)
		}
	}
}

// TestSendTimesOutWhileWaitingForInput has no message in flight when the timeout expires.
func TestSendTimesOutWhileWaitingForInput(t *testing.T) {
	router := useSharedCluster(t, "late").router
	in, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer input.Close() // Not earlier: the input must stay open.
	cmd := exec.Command(pxBinary(), "send", "--router", router, "--room", "late", "--timeout", "10s", "--json")
	cmd.Stdin = in
	p, line, err := spawn(t, cmd)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := input.WriteString("one\n"); err != nil {
		t.Fatal(err)
	}
	t.Parallel()
	<-p.exited
	if len(line) != 1 || !strings.Contains(<-line, `"seq":1,`) {
		t.Error("the line is not stored")
	}
	if got, code := p.logWithoutNotices(), p.cmd.ProcessState.ExitCode(); code != exitFailed || got != "px: timed out: everything up to line 1 of the input is stored\n" {
		t.Errorf("exited with %d, %s", code, got)
	}
}
