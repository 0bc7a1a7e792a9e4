package systemtest

import (
	"bytes"
	"io"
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
		"some": {true, `^px: interrupted: everything up to line 1 of the input is stored; \d+ messages not acknowledged: \S+( \S+){50,}\n$`},
	} {
		for pause := 20 * time.Millisecond; ; pause *= 4 { // Input is sent shortly after it is read.
			log, code := interrupt(c.freeze, pause)
			if code == exitInterrupted && regexp.MustCompile(c.want).MatchString(log) {
				break
			}
			if code != exitInterrupted || !c.freeze || pause > time.Minute {
				t.Errorf("%s: ended with %d, %swant %s", name, code, log, c.want)
				break
			}
		}
	}
}

// TestInterruptedExportToStdoutIsReportedIncomplete checks that px does not offer to resume, because the next run
// cannot inspect standard output.
func TestInterruptedExportToStdoutIsReportedIncomplete(t *testing.T) {
	c := useSharedCluster(t, "exported")
	t.Parallel()
	if out, code := pxWithInput(strings.Repeat(strings.Repeat("x", 1000)+"\n", 200), "send", "--router", c.router, "--room", "exported"); code != 0 {
		t.Fatal(out)
	}
	out, stdout, err := os.Pipe() // It fills up before the export is complete.
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	defer stdout.Close()
	var errs bytes.Buffer
	cmd := exec.Command(pxBinary(), "export", "--data", c.dir, "-")
	cmd.Stdout, cmd.Stderr = stdout, &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(out, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	cmd.Process.Signal(syscall.SIGINT)
	go func() {
		// Read slowly, so that px handles the signal before it finishes.
		for _, err := out.Read(make([]byte, 4096)); err == nil; _, err = out.Read(make([]byte, 4096)) {
			<-time.After(20 * time.Millisecond)
		}
	}()
	cmd.Wait()
	if got, code := errs.String(), cmd.ProcessState.ExitCode(); code != exitInterrupted || got != "px: interrupted: what was written is no whole export\n" {
		t.Errorf("ended with %d, %s", code, got)
	}
}
