package sqlitelog

import (
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

func implementation() roomlogtest.Implementation {
	return roomlogtest.Implementation{
		Fresh:     func(t *testing.T) string { return t.TempDir() },
		Open:      func(dir string) (roomlog.Log, error) { return Open(dir, Options{}) },
		Processes: true,
		Locks:     true,
	}
}

func TestMain(m *testing.M) { roomlogtest.Main(m, implementation()) }

func TestConformance(t *testing.T) {
	t.Parallel()
	roomlogtest.Test(t, implementation())
}

func TestLongConformance(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	roomlogtest.TestLong(t, implementation())
}

func open(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

func TestReadWaitsForAFileThatIsBeingCreated(t *testing.T) {
	t.Parallel()
	l := open(t, t.TempDir())
	creator, err := sql.Open("sqlite", dataSourceName(l.fileOf(3).path, l.sync))
	if err != nil {
		t.Fatal(err)
	}
	defer creator.Close()
	conn, err := creator.Conn(t.Context())
	if err == nil {
		err = pooledTx{conn}.begin()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	time.AfterFunc(2*lockWait, func() { pooledTx{conn}.rollback() })
	if rooms, err := l.Rooms(t.Context(), 3, "", 1); err != nil || len(rooms) > 0 {
		t.Errorf("got %v and %v, want no rooms and no error", rooms, err)
	}
}

func TestReadingCreatesNoFile(t *testing.T) {
	l := open(t, t.TempDir())
	if _, err := l.Owner(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(l.dir + "/partitions/003.db"); !errors.Is(err, os.ErrNotExist) {
		t.Error("reading made a file")
	}
}

func TestOpenRejectsNewerSchemaAndNonDirectory(t *testing.T) {
	dir := t.TempDir()
	open(t, dir)
	if err := os.WriteFile(dir+"/cluster.json", []byte(`{"identity":"x","schema":99}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, Options{}); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Errorf("a newer schema: %v", err)
	}
	file := dir + "/file"
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(file, Options{}); err == nil {
		t.Error("a file was accepted as the data directory")
	}
}

func BenchmarkAppend(b *testing.B) {
	roomlogtest.BenchmarkAppend(b, func(b *testing.B) roomlog.Log {
		l, err := Open(b.TempDir(), Options{})
		if err != nil {
			b.Fatal(err)
		}
		return l
	}, nil)
}

// The first goroutine to notice that the shard has lost a partition closes its file. An append that is already in
// progress must still return ErrFenced.
func TestFormerOwnerIsFencedAfterFileIsClosed(t *testing.T) {
	l, err := Open(t.TempDir(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	own, err := l.Acquire(t.Context(), 7, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	if err != nil {
		t.Fatal(err)
	}
	p, err := l.openFile(7, true)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Acquire(t.Context(), 7, own, roomlog.Owner{Name: "s2", Boot: "2"}); err != nil {
		t.Fatal(err)
	}
	l.CloseIdle(7)
	known, err := p.appendTx(false, func(w *writer) error { return w.checkOwner(own.Epoch) })
	if !known || !errors.Is(err, roomlog.ErrFenced) {
		t.Errorf("known %t, %v", known, err)
	}
}

// A directory name may contain characters that are special in SQLite URIs. All files must still be created inside it.
func TestDirectoryNamesWithURICharacters(t *testing.T) {
	for _, name := range []string{"a#b", "what?", "p%41q", "[1] c\\d", "file:x", "ü & 1=2;"} {
		t.Run(name, func(t *testing.T) {
			around := t.TempDir()
			t.Chdir(around)
			for _, dir := range []string{name, filepath.Join(around, "whole "+name)} {
				l := open(t, dir)
				own, err := l.Acquire(t.Context(), 7, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
				if err != nil {
					t.Fatalf("%s: %v", dir, err)
				}
				if err := l.Append(t.Context(), 7, own.Epoch, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}); err != nil {
					t.Errorf("%s: %v", dir, err)
				}
				if rooms, err := l.Rooms(t.Context(), 7, "", 10); err != nil || len(rooms) != 1 {
					t.Errorf("%s: %v, %v", dir, rooms, err)
				}
				if _, err := os.Stat(filepath.Join(dir, "partitions", "007.db")); err != nil {
					t.Error(err)
				}
			}
			entries, err := os.ReadDir(around)
			if err != nil || len(entries) != 2 {
				t.Errorf("got entries %v, %v; want only the two directories", entries, err)
			}
		})
	}
}
