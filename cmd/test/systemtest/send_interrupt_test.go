package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestInterruptedSendReportsLastStoredLine matters because a script can resume after that line.
func TestInterruptedSendReportsLastStoredLine(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	// interrupt stops px send after pause. If freeze is set, it first freezes the shard and supplies more input.
	interrupt := func(freeze bool, pause time.Duration) (log string, code int) {
		in, input, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer in.Close()
		defer input.Close() // Not earlier: the input must stay open.
		cmd := exec.Command(pxBinary(), "send", "--router", router, "--room", "go", "--json")
		cmd.Stdin = in
		send, stored, err := spawn(t, cmd)
		if err != nil {
			t.Fatal(err)
		}
		write := func(text string) {
			if _, err := input.WriteString(text); err != nil {
				t.Fatal(err)
			}
		}
		write("one\n")
		<-stored
		if freeze {
			shard.signal(syscall.SIGSTOP)
			defer shard.signal(syscall.SIGCONT)
			awaitState(t, shard, 'T')
			// This exceeds the pipe's buffer, so most of it has been read when the write returns.
			write(strings.Repeat(strings.Repeat("x", 1000)+"\n", 200))
			sleep(t.Context(), pause)
		}
		send.signal(syscall.SIGINT)
		<-send.exited
		return send.logWithoutNotices(), cmd.ProcessState.ExitCode()
	}
	for name, c := range map[string]struct {
		freeze bool
		want   string
	}{
		"all":  {false, `^px: interrupted: everything up to line 1 of the input is stored\n$`},
		"some": {true, `^px: interrupted: everything up to line 1 of the input is stored; \d+ messages not acknowledged and possibly not stored; IDs: \S+ to \S+\n$`},
	} {
		for pause := 20 * time.Millisecond; ; pause *= 4 { // Input is sent shortly after it is read.
			log, code := interrupt(c.freeze, pause)
			if code == exitInterrupted && regexp.MustCompile(c.want).MatchString(log) {
				break
			}
			if code != exitInterrupted || !c.freeze || pause > time.Minute {
				t.Errorf("%s: exited with %d, %swant %s", name, code, log, c.want)
				break
			}
		}
	}
}

func TestSendBlamesNoRateLimitDuringAnOutage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	cmd := exec.Command(pxBinary(), "send", "--router", startRouter(t, dir).addr("client"), "--room", "go", "--json")
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	send, stored, err := spawn(t, cmd)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(input, "one")
	<-stored
	shard.kill()
	fmt.Fprintln(input, "two")
	input.Close()
	await(t, "the notice about pending messages", func() bool { return strings.Contains(send.log(), "all input has been read") })
	if strings.Contains(send.log(), "rate limit") {
		t.Errorf("px send printed: %s", send.log())
	}
}
