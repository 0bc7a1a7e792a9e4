package sqlitelog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
)

// openFiles counts the files of a log that this process has open.
func openFiles(t *testing.T, l *Log) (n int) {
	t.Helper()
	links, err := filepath.Glob("/proc/self/fd/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range links {
		if name, err := os.Readlink(link); err == nil && strings.HasPrefix(name, l.dir+"/") {
			n++
		}
	}
	return n
}

// Whenever a node asks a shard for the room list, the shard reads every partition, including those that it does not
// own.
func TestListingAllRoomsKeepsNoFileOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock keeps idle files from being closed
		l := open(t, t.TempDir())
		for partition := range 20 {
			acquireWithRoom(t, l, partition)
			if partition > 0 {
				l.CloseIdle(partition)
			}
		}
		before := openFiles(t, l)
		if before == 0 {
			t.Error("no file of the held partition is open")
		}
		for partition := range 20 {
			rooms, err := l.Rooms(t.Context(), partition, "", 10)
			if err != nil || len(rooms) != 1 {
				t.Errorf("partition %d: %v, %v", partition, rooms, err)
			}
		}
		if after := openFiles(t, l); after > before {
			t.Errorf("%d files are open after the list, %d before", after, before)
		}
	})
}

// Closing a file after a crash checkpoints it. That must not happen while users wait for the room list.
func TestListingRoomsAfterCrashDefersCheckpoint(t *testing.T) {
	crashed, dir := open(t, t.TempDir()), t.TempDir()
	acquireWithRoom(t, crashed, 3)
	keepOpen(t, crashed.fileOf(3))
	if err := os.Mkdir(dir+"/partitions", 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"cluster.json", "partitions/003.db", "partitions/003.db-wal"} { // as a killed process leaves them
		b, err := os.ReadFile(filepath.Join(crashed.dir, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		l := open(t, dir)
		if rooms, err := l.Rooms(t.Context(), 3, "", 10); err != nil || len(rooms) != 1 {
			t.Errorf("%v, %v", rooms, err)
		}
		if !l.fileOf(3).isOpen() {
			t.Error("Rooms closed the file")
		}
		time.Sleep(3 * idleTimeout)
		synctest.Wait()
		if l.fileOf(3).isOpen() || !l.fileOf(3).hasEmptyWAL() {
			t.Errorf("some time later it is open: %t; clean: %t", l.fileOf(3).isOpen(), l.fileOf(3).hasEmptyWAL())
		}
	})
}

// A file that is used once is closed, but one that is used regularly, as by its owner, stays open.
func TestIdleFilesAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := open(t, t.TempDir())
		for partition := range 2 {
			acquireWithRoom(t, l, partition)
		}
		first := database(l.fileOf(0))
		for range 8 {
			time.Sleep(4 * time.Second)
			if _, err := l.Owner(t.Context(), 0); err != nil {
				t.Error(err)
			}
			if database(l.fileOf(0)) != first {
				t.Fatal("a file in use was closed")
			}
		}
		synctest.Wait()
		if l.fileOf(1).isOpen() {
			t.Error("a file that nobody used for 32 s is open")
		}
		time.Sleep(3 * idleTimeout)
		synctest.Wait()
		if n := openFiles(t, l); n != 0 {
			t.Errorf("%d files are open that nobody uses", n)
		}
		if err := l.Append(t.Context(), 1, 1, []roomlog.Record{{Room: "r1", Seq: 1, Kind: roomlog.KindMessage}}); err != nil {
			t.Errorf("once more: %v", err)
		}
	})
}

func database(p *partitionFile) *pool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.db
}

// A writer needs three more file descriptors, and memory in SQLite.
func TestReadingOpensNoWriter(t *testing.T) {
	l := open(t, t.TempDir())
	acquireWithRoom(t, l, 3)
	l.CloseIdle(3)
	if at, _, err := l.Head(t.Context(), 3, "r3"); err != nil || at.Seq != 0 {
		t.Errorf("%+v, %v", at, err)
	}
	p := l.fileOf(3)
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.writer != nil {
		t.Error("reading opened a writer")
	}
}
