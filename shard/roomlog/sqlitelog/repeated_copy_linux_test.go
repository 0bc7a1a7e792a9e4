package sqlitelog

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"positivity-exchange/shard/roomlog"
)

// TestSecondRsyncCompletesTheCopy copies a directory while it is in use, and again afterwards. Both passes usually fall
// within one second, and the database keeps its size, so the test also covers rsync's comparison of files.
func TestSecondRsyncCompletesTheCopy(t *testing.T) {
	if _, err := exec.LookPath("rsync"); err != nil {
		t.Skip(err)
	}
	const partition = 3
	check := func(t *testing.T, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	start := func(t *testing.T, dir string) *Log {
		l, err := Open(dir, Options{})
		check(t, err)
		return l
	}
	countRooms := func(t *testing.T, l *Log) int {
		rooms, err := l.Rooms(t.Context(), partition, "", 10)
		check(t, err)
		return len(rooms)
	}
	// Each function closes l, and returns the source of the second pass.
	for name, stop := range map[string]func(t *testing.T, l *Log) string{
		"stopped": func(t *testing.T, l *Log) string {
			check(t, l.Close())
			return l.dir
		},
		"closed earlier": func(t *testing.T, l *Log) string {
			l.CloseIdle(partition)
			check(t, l.Close())
			return l.dir
		},
		"a reader stops last": func(t *testing.T, l *Log) string {
			reader := start(t, l.dir)
			countRooms(t, reader)
			check(t, l.Close())
			check(t, reader.Close())
			return l.dir
		},
		"read by an unfinished command": func(t *testing.T, l *Log) string {
			check(t, l.Close())
			countRooms(t, open(t, l.dir))
			return l.dir
		},
		"closed by another program, and not opened again": func(t *testing.T, l *Log) string {
			check(t, l.Close())
			check(t, os.RemoveAll(l.fileOf(partition).path+"-wal"))
			check(t, start(t, l.dir).Close())
			return l.dir
		},
		"crashed, and not opened again": func(t *testing.T, l *Log) string {
			crashed, p := t.TempDir(), l.fileOf(partition)
			p.mu.Lock() // The files must not change during the copy.
			command(t, "cp", "-a", l.dir+"/.", crashed)
			p.mu.Unlock()
			check(t, l.Close())
			check(t, start(t, crashed).Close())
			return crashed
		},
	} {
		t.Run(name, func(t *testing.T) {
			l, copied := start(t, t.TempDir()), filepath.Join(t.TempDir(), "copy")
			owner, p := acquireWithRoom(t, l, partition), l.fileOf(partition)
			check(t, p.withDB(func(db *pool) error { // This keeps the files from vanishing, which rsync reports.
				_, err := db.Exec("PRAGMA wal_checkpoint(PASSIVE)")
				command(t, "rsync", "-a", l.dir+"/", copied)
				return err
			}))
			later := []roomlog.Record{{Room: "later", Kind: roomlog.KindCreated}}
			check(t, l.Append(t.Context(), partition, owner.Epoch, later))
			command(t, "rsync", "-a", stop(t, l)+"/", copied)
			if got := countRooms(t, open(t, copied)); got != 2 {
				t.Errorf("the copy has %d rooms, want 2", got)
			}
		})
	}
}
