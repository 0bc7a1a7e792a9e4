package systemtest

import (
	"archive/zip"
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// writeLargeSlackExport writes an export of 200 users and 20 channels. Half of the messages are in one channel, a fifth
// are replies, and a tenth have reactions.
func writeLargeSlackExport(t *testing.T, messages int) string {
	path := filepath.Join(t.TempDir(), "export.zip")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, random := zip.NewWriter(f), rand.New(rand.NewPCG(1, 2))
	list := func(name string, n int, entry func(i int) string) {
		file, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		w := bufio.NewWriter(file)
		for i := range n {
			fmt.Fprint(w, []string{"[", ",\n"}[min(i, 1)], entry(i))
		}
		fmt.Fprint(w, "]")
		if err := w.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	list("users.json", 200, func(i int) string { return fmt.Sprintf(`{"id": "U%d", "name": "user%[1]d"}`, i) })
	list("channels.json", 20, func(i int) string {
		return fmt.Sprintf(`{"id": "C%d", "name": "room%[1]d", "members": ["U0", "U%[1]d"]}`, i)
	})
	words := strings.Fields("the build is green again after we merged `main` so <@U7> can *deploy* it &amp; <https://example.org|check> today :tada:")
	const perDay = 500
	for day := range messages / perDay {
		start := 1500000000 + day*perDay*10
		list(fmt.Sprintf("room%d/%d.json", day%2*(day/2%19+1), day), perDay, func(i int) string {
			random.Shuffle(len(words), func(a, b int) { words[a], words[b] = words[b], words[a] })
			text, more := strings.Join(words[:12], " "), ""
			if i%5 == 4 {
				more = fmt.Sprintf(`, "thread_ts": "%d.000100"`, start+(i-3)*10)
			} else if i%10 == 0 {
				more = `, "reactions": [{"name": "+1", "users": ["U1", "U2"], "count": 2}]`
			}
			return fmt.Sprintf(`{"type": "message", "user": "U%d", "ts": "%d.000100", "text": %q%s}`, random.IntN(200), start+i*10, text, more)
		})
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

// measure runs px, and returns its CPU time and its peak memory in MB.
func measure(t *testing.T, want string, args ...string) (cpu time.Duration, memory int64) {
	cmd := exec.Command(pxBinary(), args...)
	if _, errs, code := runCommand(cmd); code != 0 || !strings.Contains(errs, want) {
		t.Fatalf("px %s exited with %d: %s", args, code, errs)
	}
	cpu, memory = cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime(), int64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)>>10
	t.Logf("%s: %v of CPU time, %d MB", want, cpu, memory)
	return cpu, memory
}

func TestSoakImportScalesLinearlyInBoundedMemory(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	plan := filepath.Join(t.TempDir(), "plan.tsv")
	if err := os.WriteFile(plan, []byte("source ID\tpx name\taction\nserver:access\t\tkeep\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	importInto := func(dir string, n int) (time.Duration, int64) {
		return measure(t, fmt.Sprint("imported ", n, " messages"), "import", "--from", "slack", "--plan", plan, "--data", dir, writeLargeSlackExport(t, n))
	}
	dir, backup := t.TempDir(), filepath.Join(t.TempDir(), "backup")
	smallCPU, smallMemory := importInto(t.TempDir(), 100_000)
	cpu, memory := importInto(dir, 1_000_000)
	measure(t, "exported", "export", "--data", dir, backup)
	restoreCPU, _ := measure(t, "imported", "import", "--data", t.TempDir(), backup)
	if cpu > 12*smallCPU || cpu > 3*restoreCPU {
		t.Errorf("the import took %v, more than 12 times a tenth of it (%v) or 3 times a restore (%v)", cpu, smallCPU, restoreCPU)
	}
	if memory > 2*smallMemory || memory > 256 {
		t.Errorf("the import took %d MB, more than 256 MB or twice a tenth of it (%d MB)", memory, smallMemory)
	}
}
