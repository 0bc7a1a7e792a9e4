package agent

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/mirror"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeRoom creates a room with one message, as the process with the given boot ID.
func writeRoom(t *testing.T, log roomlog.Log, boot, room string) {
	t.Helper()
	partition := membership.Partition(room)
	owner, err := log.Owner(t.Context(), partition)
	must(t, err)
	owner, err = log.Acquire(t.Context(), partition, owner, roomlog.Owner{Name: boot, Boot: boot})
	must(t, err)
	must(t, log.Append(t.Context(), partition, owner.Epoch, []roomlog.Record{
		{Room: room, Kind: roomlog.KindCreated, User: "ada"}, {Room: room, Seq: 1, Kind: roomlog.KindMessage, User: "ada", Content: "hello"},
	}))
}

// TestMigrationWithObstacles has another process on the SQLite files, and an earlier copy with a room that the files
// have lost. Afterwards the first machine's state is restored from before the switch.
func TestMigrationWithObstacles(t *testing.T) {
	testlevel.System(t)
	if testing.Short() {
		t.Skip("runs three NATS servers")
	}
	t.Parallel()
	dir := t.TempDir()
	files, err := app.OpenLog(configFor(t, dir))
	must(t, err)
	closeFiles := files.Close
	defer func() { must(t, closeFiles()) }()
	must(t, files.Register(t.Context(), roomlog.Process{Name: "packaged", Boot: "1", Role: "shard", Release: comms.Release}))
	beating, stopBeating := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for ctxtime.Sleep(beating, 20*time.Millisecond) == nil {
			if _, err := files.Beat(context.Background(), "1", nil); err != nil {
				t.Errorf("the live shard has lost its entry: %v", err)
				return
			}
		}
	}()
	defer func() { stopBeating(); <-stopped }()

	first := startMachine(t, dir, Options{Addr: freeAddr(t)})
	first.join(t)
	first.join(t)
	testwait.Until(t, "the migration waits for the shard", func() bool { return strings.HasPrefix(first.waitingFor(), "waiting for shard packaged") })
	before := first.file.State()
	var streams roomlog.Log
	testwait.Until(t, "the streams exist", func() bool { streams, err = first.openStreams(t.Context(), files.Identity()); return err == nil })
	writeRoom(t, streams, "migration", "lost")
	must(t, streams.Close())
	writeRoom(t, files, "1", "kept")
	stopBeating()
	<-stopped
	must(t, files.Close())
	closeFiles = func() error { return nil }

	testwait.Until(t, "the migration is complete", func() bool { s := first.file.State(); return !s.SQLite && s.Migrated == "" })
	testwait.Until(t, "the streams can be opened", func() bool { streams, err = first.openStreams(t.Context(), ""); return err == nil })
	defer streams.Close()
	if version, err := streams.Version(t.Context()); err != nil || version < roomlog.Version4 {
		t.Errorf("the streams have version %d, %v; want at least %d", version, err, roomlog.Version4)
	}
	if got := streams.(roomlog.Tracer).Origin(0).Predecessor; got != files.Identity() { // Otherwise scheduled messages return.
		t.Errorf("the streams' predecessor is %q, want %q", got, files.Identity())
	}
	for room, want := range map[string]error{"kept": nil, "lost": roomlog.ErrNoRoom} {
		if _, _, err := streams.Head(t.Context(), membership.Partition(room), room); !errors.Is(err, want) {
			t.Errorf("room %s: got %v, want %v", room, err, want)
		}
	}

	t.Logf("the first machine has ended: %v", first.stop())
	must(t, before.Save(dir))
	restored := startMachine(t, dir, Options{})
	<-restored.done
	if err := restored.stop(); !errors.Is(err, ErrStaleFiles) {
		t.Errorf("the restored machine ended with %v, want %v", err, ErrStaleFiles)
	}
}

func TestSQLiteFilesAreRemovedOnlyIfTheirHashMatches(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files, err := app.OpenLog(configFor(t, dir))
	must(t, err)
	writeRoom(t, files, "1", "general")
	sum, err := mirror.Hash(t.Context(), files, membership.Partitions)
	must(t, errors.Join(err, files.Close(), sqlitelog.Retire(dir)))
	for _, hash := range []string{"different", sum.Hash} {
		a := &Agent{cfg: app.Config{Data: dir}, logger: slog.New(slog.DiscardHandler), file: machine.NewFile(dir, machine.State{Migrated: hash})}
		a.removeMigratedFiles(t.Context())
		_, err := os.Stat(filepath.Join(dir, "partitions"))
		if removed := err != nil; removed != (hash == sum.Hash) || removed != (a.file.State().Migrated == "") {
			t.Errorf("with hash %s: the files give %v, and the state is %+v", hash, err, a.file.State())
		}
	}
}
