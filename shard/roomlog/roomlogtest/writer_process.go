package roomlogtest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// Environment variables that configure a writer process.
const (
	partitionEnv = "ROOMLOGTEST_PARTITION"
	batchEnv     = "ROOMLOGTEST_BATCH" // records in each append
	paceEnv      = "ROOMLOGTEST_PACE"  // delay between appends; empty for none
	keepEnv      = "ROOMLOGTEST_KEEP"  // records to keep when truncating; empty keeps all
	failpointEnv = "PX_FAILPOINTS"
)

// runWriter is the main function of a writer process. It acquires its partition and appends until it is fenced, with
// occasional heartbeats. It prints the last sequence of each acknowledged batch.
func runWriter(impl Implementation, spec string) error {
	partition, err := strconv.Atoi(os.Getenv(partitionEnv))
	if err != nil {
		return err
	}
	batch, err := strconv.Atoi(os.Getenv(batchEnv))
	if err != nil {
		return err
	}
	// A bystander, which is a writer on a partition that is not taken over, appends slowly to leave CPU time for the
	// other processes.
	pace := time.Nanosecond
	if text := os.Getenv(paceEnv); text != "" {
		if pace, err = time.ParseDuration(text); err != nil {
			return err
		}
	}
	keep, _ := strconv.Atoi(os.Getenv(keepEnv)) // records to keep when truncating; 0 keeps all
	tick := time.NewTicker(pace)
	defer tick.Stop()
	l, err := impl.Open(spec)
	if err != nil {
		return err
	}
	ctx := context.Background()
	boot := strconv.Itoa(os.Getpid())
	if err := l.Register(ctx, roomlog.Process{Name: "writer-" + boot, Boot: boot, OS: roomlog.ThisProcess(), Alone: true, Version: roomlog.NewestVersion}); err != nil {
		return err
	}
	from, err := l.Owner(ctx, partition)
	if err != nil {
		return err
	}
	own, err := l.Acquire(ctx, partition, from, roomlog.Owner{Name: "writer-" + boot, Boot: boot})
	if errors.Is(err, roomlog.ErrConflict) { // suspended inside Acquire while another process took over
		fmt.Println("fenced")
		return errors.Join(l.Deregister(ctx, boot), l.Close())
	}
	if err != nil {
		return err
	}
	head, _, err := l.Head(ctx, partition, "go")
	if err != nil {
		return err
	}
	for seq, n := head.Seq, 0; ; n++ {
		if pace > time.Nanosecond {
			<-tick.C
		}
		records := make([]roomlog.Record, batch)
		for i := range records {
			records[i] = message("go", seq+uint64(i)+1, boot)
		}
		err := l.Append(ctx, partition, own.Epoch, records)
		if errors.Is(err, roomlog.ErrFenced) {
			fmt.Println("fenced")
			return errors.Join(l.Deregister(ctx, boot), l.Close())
		}
		if errors.Is(err, roomlog.ErrUnknown) {
			fmt.Println("unknown")
			// Acquire again and read the head, as a shard does.
			from, ownerErr := l.Owner(ctx, partition)
			if ownerErr == nil && from.Boot != boot {
				fmt.Println("fenced")
				return errors.Join(l.Deregister(ctx, boot), l.Close())
			}
			if own, err = l.Acquire(ctx, partition, from, roomlog.Owner{Name: "writer-" + boot, Boot: boot}); err == nil {
				head, _, err = l.Head(ctx, partition, "go")
				seq = head.Seq
			}
			if err := errors.Join(ownerErr, err); err != nil {
				return err
			}
			continue
		}
		if errors.Is(err, roomlog.ErrRefused) { // on a busy host, a takeover can hold the lock for a long time
			if pace > time.Nanosecond {
				fmt.Println("refused") // a bystander reports refusals, because takeovers must not disturb it
			}
			continue
		}
		if err != nil {
			return err
		}
		seq += uint64(batch)
		fmt.Println("acked", seq)
		if keep > 0 && seq > uint64(keep) {
			err := l.Cut(ctx, partition, own.Epoch, "go", seq-uint64(keep))
			if err == nil {
				fmt.Println("cut", seq-uint64(keep))
				err = l.Erase(ctx, partition, own.Epoch)
			}
			if err != nil && !errors.Is(err, roomlog.ErrRefused) && !errors.Is(err, roomlog.ErrUnknown) { // refusals and timeouts are expected on a busy machine
				return err
			}
		}
		if n%20 == 10 {
			if _, err := l.Beat(ctx, boot, nil); err != nil {
				return err
			}
		}
	}
}

// writerProcess is the test's handle to a running writer.
type writerProcess struct {
	cmd      *exec.Cmd
	lines    *bufio.Scanner    // the writer's standard output
	boot     string            // the writer's boot ID, which is also the content of its records
	batch    uint64            // records in each append
	firstSeq uint64            // the room's first sequence after its last Cut
	acked    map[uint64]string // boot ID that each sequence was acknowledged to; shared by a partition's writers
	fenced   bool              // the writer has detected the takeover
	refused  bool              // a bystander's last append was refused
	unknown  int               // appends without a known outcome
}

// startWriter starts binary as a writer. extraEnv holds additional environment variables.
func startWriter(t *testing.T, binary, spec string, partition, batch int, failpoint string, acked map[uint64]string, extraEnv ...string) *writerProcess {
	t.Helper()
	cmd := exec.Command(binary)
	cmd.Env = append(os.Environ(), writerEnv+"="+spec, partitionEnv+"="+strconv.Itoa(partition), batchEnv+"="+strconv.Itoa(batch), failpointEnv+"="+failpoint)
	cmd.Env = append(cmd.Env, extraEnv...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	w := &writerProcess{cmd: cmd, lines: bufio.NewScanner(out), boot: strconv.Itoa(cmd.Process.Pid), batch: uint64(batch), acked: acked}
	t.Cleanup(func() {
		if cmd.ProcessState == nil {
			cmd.Process.Kill()
			cmd.Wait() //nolint:errcheck // the process was killed, so Wait always fails
		}
	})
	return w
}

// read processes the writer's next n output lines, or fewer if it exits.
func (w *writerProcess) read(t *testing.T, n int) {
	t.Helper()
	for ; n > 0 && w.lines.Scan(); n-- {
		word, rest, _ := strings.Cut(w.lines.Text(), " ")
		switch word {
		case "acked":
			seq, err := strconv.ParseUint(rest, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			if w.refused {
				t.Error("an append of a bystander was refused, and the next one went through: it was disturbed")
				w.refused = false
			}
			for i := range w.batch {
				w.acked[seq-i] = w.boot
			}
		case "cut":
			begins, err := strconv.ParseUint(rest, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			w.firstSeq = begins
		case "fenced":
			w.fenced = true
		case "unknown":
			w.unknown++
		case "refused":
			w.refused = true
		default:
			t.Fatalf("the writer says %q", w.lines.Text())
		}
	}
}

func (w *writerProcess) signal(s syscall.Signal) { w.cmd.Process.Signal(s) }

// awaitStop waits until the process has stopped or killed itself.
func (w *writerProcess) awaitStop(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if state, _, err := roomlog.ProcessStat(w.cmd.Process.Pid); err != nil || state == 'T' || state == 'Z' {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the failpoint was not reached")
		}
	}
}

// buildWithFailpoints builds the test binary of the package under test again, with failpoints.
func buildWithFailpoints(t *testing.T) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "writer")
	if out, err := exec.Command("go", "test", "-c", "-tags", "failpoint", "-o", binary, ".").CombinedOutput(); err != nil {
		t.Fatalf("build a writer with failpoints: %v\n%s", err, out)
	}
	return binary
}
