package sqlitelog

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/shard/roomlog"
)

func TestRetiredDirectoryIsRefusedUntilReinstated(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	log, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := errors.Join(log.SetVersion(ctx, roomlog.VersionCuts), Retire(dir), Retire(dir)); err != nil {
		t.Fatal(err)
	}
	_, openErr := Open(dir, Options{Imports: true})
	for call, err := range map[string]error{"Open": openErr, "Register": log.Register(ctx, roomlog.Process{Name: "s1", Boot: "1"})} {
		if !errors.Is(err, errRetired) {
			t.Errorf("%s returned %v, want %v", call, err, errRetired)
		}
	}
	if f, err := readCluster(log.clusterPath()); err != nil || f.Schema <= Schema || f.Schema >= roomlog.Importing {
		t.Errorf("older releases see schema %d, %v; want one that is too new for them", f.Schema, err)
	}
	if err := Reinstate(dir); err != nil {
		t.Fatal(err)
	}
	if f, err := readCluster(log.clusterPath()); err != nil || f.Schema != roomlog.VersionCuts || f.Identity != log.Identity() {
		t.Errorf("got %+v, %v; want the former version and identity", f, err)
	}
	if err := RemoveRetired(dir); err == nil {
		t.Error("the rooms of a directory in use were removed")
	}
}

// An export that is still running must fail instead of writing an incomplete backup.
func TestRemovedRoomsDoNotReadAsEmpty(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	writer, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = writer.Acquire(ctx, 3, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	if err := errors.Join(err, writer.Close()); err != nil {
		t.Fatal(err)
	}
	reader, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := errors.Join(Retire(dir), RemoveRetired(dir), RemoveRetired(dir)); err != nil {
		t.Fatal(err)
	}
	if _, err := reader.Rooms(ctx, 3, "", 1); !errors.Is(err, errRetired) {
		t.Errorf("got %v, want %v", err, errRetired)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != filepath.Base(reader.clusterPath()) {
		t.Errorf("the directory still has %v, %v; want only cluster.json", left, err)
	}
}
