package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/roomlogtest"
	"positivity-exchange/shard/roomlog/sqlitelog"
	"positivity-exchange/shard/roomlog/transfer"
)

const partitions = roomlogtest.WorkloadPartitions

func TestMain(m *testing.M) {
	natstest.Main()
	goleak.VerifyTestMain(m)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// busyLog calls before ahead of each read. A test can thus write between any two reads of a pass.
type busyLog struct {
	roomlog.Log
	before func(context.Context)
}

func (l busyLog) Owner(ctx context.Context, p int) (roomlog.Owner, error) {
	l.before(ctx)
	return l.Log.Owner(ctx, p)
}

func (l busyLog) Head(ctx context.Context, p int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	l.before(ctx)
	_, info, _ := l.Log.Head(ctx, p, room) // As in SQLite, the state may be older than the position.
	l.before(ctx)
	head, _, err := l.Log.Head(ctx, p, room)
	return head, info, err
}

func (l busyLog) Creation(ctx context.Context, p int, room string) (roomlog.Record, error) {
	l.before(ctx)
	return l.Log.Creation(ctx, p, room)
}

func (l busyLog) Read(ctx context.Context, p int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	l.before(ctx)
	return l.Log.Read(ctx, p, room, from, limit, maxBytes)
}

// flakyLog fails some writes, before or after it has stored them.
type flakyLog struct {
	roomlog.Log
	fails func() bool
}

var errInjected = fmt.Errorf("%w: injected", roomlog.ErrUnknown)

func (l flakyLog) call(write func() error) error {
	if l.fails() {
		return errInjected
	}
	if err := write(); err != nil || !l.fails() {
		return err
	}
	return errInjected
}

func (l flakyLog) Append(ctx context.Context, p int, epoch uint64, records []roomlog.Record) error {
	return l.call(func() error { return l.Log.Append(ctx, p, epoch, records) })
}

func (l flakyLog) Cut(ctx context.Context, p int, epoch uint64, room string, before uint64) error {
	return l.call(func() error { return l.Log.Cut(ctx, p, epoch, room, before) })
}

func (l flakyLog) Acquire(ctx context.Context, p int, from, to roomlog.Owner) (owner roomlog.Owner, err error) {
	err = l.call(func() error { owner, err = l.Log.Acquire(ctx, p, from, to); return err })
	return owner, err
}

func (l flakyLog) Release(ctx context.Context, p int, epoch uint64, r roomlog.Release) error {
	return l.call(func() error { return l.Log.Release(ctx, p, epoch, r) })
}

// passKey marks the context of a pass, so that the workload's own reads cause no further writes.
type passKey struct{}

// runRandomMigration copies source while a workload writes between the reads of each pass. Writes to the target fail at
// random, the process restarts, another process writes to the source, and switches are abandoned. The seed determines
// the run, because the partitions are copied one at a time.
func runRandomMigration(t *testing.T, seed uint64, source, target roomlog.Log, rounds int) {
	rng := rand.New(rand.NewPCG(seed, 1))
	w := &roomlogtest.Workload{T: t, Rand: rng}
	work := func(n int) {
		for range n {
			w.Step()
		}
	}
	live := true
	busy := busyLog{source, func(ctx context.Context) {
		if live && ctx.Value(passKey{}) != nil && rng.IntN(6) == 0 {
			work(1 + rng.IntN(3))
		}
	}}
	flaky := flakyLog{target, func() bool { return live && rng.IntN(60) == 0 }}
	ctx := context.WithValue(t.Context(), passKey{}, true)
	var m *Mirror
	for round := range rounds {
		switch n := rng.IntN(10); {
		case round == 0 || n == 0:
			tracker := NewTracker(busy, partitions)
			w.Log, w.Boot, m = tracker, fmt.Sprint("boot", round), New(tracker, flaky)
			must(t, m.prepare(t.Context()))
		case n == 1:
			w.Log, w.Boot = source, fmt.Sprint("foreign", round)
			work(10)
			w.Log, w.Boot = m.from, fmt.Sprint("boot", round)
		case n == 2:
			live = false
			finishAndCompare(t, m, source, target)
			live, w.Boot = true, fmt.Sprint("boot", round)
		}
		work(rng.IntN(40))
		for _, p := range m.partitions {
			if err := p.update(ctx, false); !errors.Is(err, errInjected) {
				must(t, err)
			}
		}
	}
	live = false
	finishAndCompare(t, m, source, target)

	// Once both logs have erased their closed rooms, no text may be left that only the target has.
	for _, log := range []roomlog.Log{source, target} {
		for p := range partitions {
			owner, err := log.Owner(t.Context(), p)
			must(t, err)
			owner, err = log.Acquire(t.Context(), p, owner, roomlog.Owner{Name: "s1", Boot: "last"})
			must(t, err)
			must(t, log.Erase(t.Context(), p, owner.Epoch))
		}
	}
	compareRooms(t, source, target)
}

func finishAndCompare(t *testing.T, m *Mirror, source, target roomlog.Log) {
	t.Helper()
	got, err := m.Finish(t.Context())
	must(t, err)
	var exports []transfer.Summary
	for _, log := range []roomlog.Log{source, target} {
		want, err := Hash(t.Context(), log, partitions)
		must(t, err)
		if got != want {
			t.Fatalf("Finish returned %v, but %T has %v", got, log, want)
		}
		export, err := transfer.Export(t.Context(), log, io.Discard, transfer.Options{Partitions: partitions})
		must(t, err)
		exports = append(exports, export)
	}
	if exports[0] != exports[1] {
		t.Fatalf("the source exports %v, the target %v", exports[0], exports[1])
	}
	for p := range partitions {
		from, err := source.Owner(t.Context(), p)
		must(t, err)
		to, err := target.Owner(t.Context(), p)
		must(t, err)
		if to.Epoch != from.Epoch || to.Epoch != 0 && !to.Released {
			t.Fatalf("the target's partition %d has owner %+v, want it released under epoch %d", p, to, from.Epoch)
		}
	}
}

// compareRooms compares everything that readers see, without the code under test.
func compareRooms(t *testing.T, source, target roomlog.Log) {
	t.Helper()
	ctx := t.Context()
	for p := range partitions {
		for want, err := range roomlog.EachRoom(ctx, source, p, "") {
			must(t, err)
			_, got, err := target.Head(ctx, p, want.Name)
			must(t, err)
			if got.Description != want.Description || got.First != want.First || !maps.Equal(got.Facts, want.Facts) {
				t.Fatalf("the target has room %+v, want %+v", got, want)
			}
			var records [2][]roomlog.Record
			for i, log := range []roomlog.Log{source, target} {
				creation, err := log.Creation(ctx, p, want.Name)
				must(t, err)
				topic := creation.Content
				if creation.IsDeleted() {
					topic = ""
				}
				records[i] = append(records[i], roomlog.Record{Content: topic})
				for r, err := range roomlog.EachRecord(ctx, log, p, want.Name, 1) {
					must(t, err)
					records[i] = append(records[i], *r)
				}
			}
			for i, r := range records[0] {
				if len(records[1]) != len(records[0]) || records[1][i] != r {
					t.Fatalf("the target has %d records, want %d, including %+v", len(records[1]), len(records[0]), r)
				}
			}
		}
	}
}

func seeds(normal uint64) uint64 {
	if testing.Short() {
		return (normal + 9) / 10
	}
	return normal
}

func openSQLite(t *testing.T) roomlog.Log {
	log, err := sqlitelog.Open(t.TempDir(), sqlitelog.Options{})
	must(t, err)
	t.Cleanup(func() { must(t, log.Close()) })
	return log
}

func TestRandomMigration(t *testing.T) {
	testRandomMigration(t, seeds(testlevel.Size[uint64](t, 3, 30)))
}

func TestSoakRandomMigration(t *testing.T) {
	testlevel.Soak(t)
	testRandomMigration(t, 1000)
}

func testRandomMigration(t *testing.T, count uint64) {
	t.Parallel()
	for seed := range count {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			runRandomMigration(t, seed, memlog.NewStore().Open(), memlog.NewStore().Open(), 10)
		})
	}
}

func TestRandomMigrationFromSQLiteToJetStream(t *testing.T) {
	testRandomMigrationFromSQLiteToJetStream(t, seeds(2))
}

func TestSoakRandomMigrationFromSQLiteToJetStream(t *testing.T) {
	testlevel.Soak(t)
	testRandomMigrationFromSQLiteToJetStream(t, 40)
}

func testRandomMigrationFromSQLiteToJetStream(t *testing.T, count uint64) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	for seed := range count {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			target, err := jetstreamlog.Open(jetstreamlog.Options{
				Sync: roomlog.SyncNormal,
				URL:  server.URL(), Cluster: fmt.Sprint("px", seed), Partitions: partitions, Imports: true,
				TimeoutFactor: natstest.TimeoutFactor,
			})
			must(t, err)
			defer target.Close()
			runRandomMigration(t, seed, openSQLite(t), target, 8)
		})
	}
}

func TestPassesRunConcurrentlyWithWrites(t *testing.T) {
	t.Parallel()
	source, target := memlog.NewStore().Open(), memlog.NewStore().Open()
	tracker := NewTracker(source, partitions)
	w := &roomlogtest.Workload{T: t, Rand: rand.New(rand.NewPCG(1, 2)), Log: tracker, Boot: "b"}
	writing, done := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		defer done()
		for range 2000 {
			w.Step()
		}
	})
	m := New(tracker, target)
	for writing.Err() == nil {
		must(t, m.Pass(t.Context()))
	}
	finishAndCompare(t, m, source, target)
}

// history writes the first steps of a fixed workload to a new log, and then other steps that depend on the seed.
func history(t *testing.T, steps, otherSteps int, seed uint64) *Tracker {
	tracker := NewTracker(memlog.NewStore().Open(), partitions)
	w := &roomlogtest.Workload{T: t, Rand: rand.New(rand.NewPCG(5, 5)), Log: tracker, Boot: "b"}
	for i := range steps + otherSteps {
		if i == steps {
			w.Rand = rand.New(rand.NewPCG(seed, 6))
		}
		w.Step()
	}
	return tracker
}

// After a power failure or a restore, the source may lack records that were copied, and have others in their place.
func TestSourceThatLostRecordsIsNeverReportedAsCopied(t *testing.T) {
	t.Parallel()
	diverged := 0
	for seed := range uint64(40) {
		target := memlog.NewStore().Open()
		must(t, New(history(t, 100, 1+int(seed%5), 1000), target).Pass(t.Context()))
		source := history(t, 100, int(seed), seed)
		m := New(source, target)
		if err := m.Pass(t.Context()); errors.Is(err, ErrDiverged) {
			diverged++
			continue
		}
		finishAndCompare(t, m, source, target) // Retention or a deletion has removed the difference.
	}
	if diverged < 30 {
		t.Errorf("only %d of 40 copies have diverged", diverged)
	}
}

func TestTargetThatShardsHaveUsedIsNotWritten(t *testing.T) {
	t.Parallel()
	target := memlog.NewStore().Open()
	_, err := target.Acquire(t.Context(), partitions-1, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b"})
	must(t, err)
	if err := New(history(t, 50, 0, 0), target).Pass(t.Context()); !errors.Is(err, ErrTargetInUse) {
		t.Errorf("got %v, want %v", err, ErrTargetInUse)
	}
	if sum, err := Hash(t.Context(), target, partitions); err != nil || sum.Rooms != 0 {
		t.Errorf("the target has %v, %v; want no rooms", sum, err)
	}
}

// corruptingLog alters the text of the messages that it stores.
type corruptingLog struct{ roomlog.Log }

func (l corruptingLog) Append(ctx context.Context, p int, epoch uint64, records []roomlog.Record) error {
	if last := &records[len(records)-1]; last.Kind == roomlog.KindMessage {
		last.Content += "!"
	}
	return l.Log.Append(ctx, p, epoch, records)
}

func TestCorruptedCopyIsDetected(t *testing.T) {
	t.Parallel()
	if err := New(history(t, 50, 0, 0), corruptingLog{memlog.NewStore().Open()}).Pass(t.Context()); !errors.Is(err, ErrDiverged) {
		t.Errorf("got %v, want %v", err, ErrDiverged)
	}
}

func TestProgressReachesTheTotal(t *testing.T) {
	t.Parallel()
	source, target := history(t, 200, 0, 0), memlog.NewStore().Open()
	want, err := Hash(t.Context(), source, partitions)
	must(t, err)
	for _, run := range []string{"first", "resumed"} {
		m := New(source, target)
		must(t, m.Pass(t.Context()))
		if done, total := m.Progress(); done != want.Records || total != want.Records || m.steps.Load() != 2*total {
			t.Errorf("%s run: got %d of %d after %d steps, want %d", run, done, total, m.steps.Load(), want.Records)
		}
	}
}
