package store

import (
	"bytes"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"positivity-exchange/resources/testkit/testwait"
)

// TestDamagedSequenceIsNoticedBeforeMemoryRunsOut reads the damaged file in another process, because the heap profile
// never forgets the allocation.
func TestDamagedSequenceIsNoticedBeforeMemoryRunsOut(t *testing.T) {
	const variable = "PX_TEST_DAMAGED_STORE"
	if dir := os.Getenv(variable); dir != "" {
		readUntilRunaway(t, filepath.Join(dir, subdirectory))
		return
	}
	t.Parallel()
	dir, file := smallStore(t)
	edit(t, file(2), func(data []byte) []byte {
		const timeAndSubjectLength = 8 + 2
		end := bytes.LastIndex(data[:len(data)/2], []byte("roommessage-")) - timeAndSubjectLength
		data[end-5] ^= 1 // adds 1<<24, so that a failing test still ends
		return data
	})
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func readUntilRunaway(t *testing.T, storeDir string) {
	ctx := testwait.Context(t)
	files, err := listFiles(storeDir, testStream)
	check(t, err)
	scratch, err := startScratch(storeDir, nil)
	check(t, err)
	defer func() { check(t, scratch.close()) }()
	_, err = scratch.openLinked(ctx, storeDir, testStream, files)
	check(t, err)
	_, err = scratch.readAll(ctx, testStream, func(uint64) {})
	check(t, err)
	ballast := make([]byte, 2*runawayBytes) // It stands for the index, which NATS has dropped by now.
	runtime.GC()
	if !hasRunaway() || AwaitRunaway(ctx) == nil { // The first call saves a long wait if the test fails.
		t.Error("the allocation went unnoticed: has NATS renamed or fixed " + indexFunction + "?")
	}
	runtime.KeepAlive(ballast)
}

func TestOtherLargeAllocationsAreNoRunaway(t *testing.T) {
	dir, _ := smallStore(t)
	runCheck(t, dir)
	large := append(make([]byte, runawayBytes), 0)
	runtime.GC()
	if hasRunaway() {
		t.Error("found a runaway")
	}
	runtime.KeepAlive(large)
}

// TestCopyWithoutIndexSurvivesADamagedSequence covers the manual's advice for an export that runs out of memory.
func TestCopyWithoutIndexSurvivesADamagedSequence(t *testing.T) {
	dir, file := smallStore(t)
	damages["sequence"](t, file(2))
	check(t, os.Remove(filepath.Join(filepath.Dir(file(2)), indexFile)))
	c, err := OpenCopy(t.Context(), []string{dir}, t.TempDir(), slog.New(slog.DiscardHandler))
	check(t, err)
	defer func() { check(t, c.Close()) }()
	if hasDropped, err := c.HasDropped(t.Context(), testStream); !hasDropped || err != nil {
		t.Errorf("got %v, %v; want a reported loss", hasDropped, err)
	}
}
