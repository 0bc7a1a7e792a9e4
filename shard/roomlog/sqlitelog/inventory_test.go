package sqlitelog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"positivity-exchange/shard/roomlog"
)

// usedDir returns a closed directory with a room in partitions 3 and 4.
func usedDir(t *testing.T) string {
	t.Helper()
	l, err := Open(t.TempDir(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	acquireWithRoom(t, l, 3)
	acquireWithRoom(t, l, 4)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return l.dir
}

func TestLostFileIsReportedUntilItIsBack(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(path string) error{
		"removed":  os.Remove,
		"emptied":  func(path string) error { return os.Truncate(path, 0) },
		"one page": func(path string) error { return os.Truncate(path, pageSize) },
	} {
		t.Run(name, func(t *testing.T) {
			dir, ctx := usedDir(t), t.Context()
			path := filepath.Join(dir, "partitions", "003.db")
			content, err := os.ReadFile(path)
			if err := errors.Join(err, lose(path)); err != nil {
				t.Fatal(err)
			}
			l := open(t, dir)
			_, _, headErr := l.Head(ctx, 3, "r3")
			_, roomsErr := l.Rooms(ctx, 3, "", 10)
			_, acquireErr := l.Acquire(ctx, 3, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "2"})
			for _, err := range []error{headErr, roomsErr, acquireErr} {
				if !errors.Is(err, roomlog.ErrFileLost) || errors.Is(err, roomlog.ErrNoRoom) {
					t.Errorf("got %v, want ErrFileLost", err)
				}
			}
			if h := l.Inspect(ctx); len(h.Faults) != 1 || len(h.Damage) > 0 {
				t.Errorf("got %+v, want one fault", h)
			}
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, _, err := l.Head(ctx, 3, "r3"); err != nil {
				t.Error(err)
			}
			if h := l.Inspect(ctx); len(h.Faults) > 0 {
				t.Errorf("after the file is back: %+v", h)
			}
		})
	}
}

// A crash can leave a new file without a schema, which is no loss.
func TestOnlyFilesWithASyncedSchemaAreAdopted(t *testing.T) {
	t.Parallel()
	dir := usedDir(t)
	rooms := filepath.Join(dir, "partitions")
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, inventoryDir)), os.WriteFile(rooms+"/005.db", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	open(t, dir)
	if err := errors.Join(os.Remove(rooms+"/004.db"), os.Remove(rooms+"/005.db")); err != nil {
		t.Fatal(err)
	}
	if lost := open(t, dir).Lost(); !slices.Equal(lost, []int{4}) {
		t.Errorf("lost: %v, want 4", lost)
	}
}

func TestFilesThatAreBeingCreatedAreNotLost(t *testing.T) {
	t.Parallel()
	const partitions = 30
	dir := t.TempDir()
	creator, reader := open(t, dir), open(t, dir)
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() {
		for p := 0; p < partitions && !t.Failed(); {
			rooms, err := reader.Rooms(t.Context(), p, "", 1)
			if lost := reader.Lost(); errors.Is(err, roomlog.ErrFileLost) || errors.Is(err, roomlog.ErrDamaged) || len(lost) > 0 {
				t.Errorf("partition %d: %v; lost: %v", p, err, lost)
			}
			p += len(rooms)
		}
	})
	for p := range partitions {
		acquireWithRoom(t, creator, p)
	}
}

func TestReplacementIsInvisibleUntilItIsPrepared(t *testing.T) {
	t.Parallel()
	dir := usedDir(t)
	if err := os.Remove(filepath.Join(dir, "partitions", "003.db")); err != nil {
		t.Fatal(err)
	}
	l, other := open(t, dir), open(t, dir)
	for _, failure := range []error{errors.New("interrupted"), nil} {
		err := l.ReplaceLost(l.Lost(), func() error {
			acquireWithRoom(t, l, 3)
			if _, _, err := other.Head(t.Context(), 3, "r3"); !errors.Is(err, roomlog.ErrFileLost) {
				t.Errorf("during the preparation: %v", err)
			}
			return failure
		})
		if !errors.Is(err, failure) {
			t.Fatalf("got %v, want %v", err, failure)
		}
		if _, _, err := other.Head(t.Context(), 3, "r3"); (err == nil) != (failure == nil) {
			t.Errorf("after a preparation that returned %v: %v", failure, err)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "partitions", probePrefix+"*")); len(left) > 0 {
		t.Errorf("temporary files are left: %v", left)
	}
}

// acquireWithRoom acquires a partition, creates room "r<partition>" in it, and returns the owner record.
func acquireWithRoom(t *testing.T, l *Log, partition int) roomlog.Owner {
	t.Helper()
	own, err := l.Acquire(t.Context(), partition, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	if err == nil {
		err = l.Append(t.Context(), partition, own.Epoch, []roomlog.Record{{Room: fmt.Sprintf("r%d", partition), Kind: roomlog.KindCreated}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return own
}
