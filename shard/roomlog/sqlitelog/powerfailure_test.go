//go:build linux && (amd64 || arm64)

package sqlitelog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	sqlite3 "modernc.org/sqlite/lib"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
)

// acquired and stored mark acknowledged operations in the disk recording.
type acquired struct {
	partition int
	epoch     uint64
}

type stored struct {
	partition int
	epoch     uint64
	room      string
	upTo      uint64
	creation  bool
}

func text(room string, seq uint64) string {
	return fmt.Sprintf("%s %d %s", room, seq, strings.Repeat("x", int(seq*37%700)))
}

// runWorkload repeatedly acquires a partition, creates rooms, appends, releases and closes. It records a mark for each
// acknowledged acquire and append.
func runWorkload(t *testing.T, l *Log, r *recorder, partition int, seed uint64, until time.Time) {
	random := rand.New(rand.NewPCG(seed, uint64(partition)))
	heads := map[string]uint64{}
	for turn := 0; time.Now().Before(until); turn++ {
		was, err := l.Owner(t.Context(), partition)
		if err != nil {
			t.Error(err)
			return
		}
		own, err := l.Acquire(t.Context(), partition, was, roomlog.Owner{Name: fmt.Sprint("s", turn%3), Boot: fmt.Sprint(turn)})
		if err != nil {
			t.Error(err)
			return
		}
		r.addMark(acquired{partition, own.Epoch})
		for range random.IntN(30) {
			room := fmt.Sprint("room-", random.IntN(1+len(heads)))
			head, there := heads[room]
			var records []roomlog.Record
			if !there {
				records = append(records, roomlog.Record{Room: room, Kind: roomlog.KindCreated, Content: room})
			} else {
				for range 1 + random.IntN(20) {
					head++
					records = append(records, roomlog.Record{Room: room, Seq: head, Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint(head), Content: text(room, head)})
				}
			}
			if err := l.Append(t.Context(), partition, own.Epoch, records); err != nil {
				t.Error(err)
				return
			}
			heads[room] = head
			r.addMark(stored{partition, own.Epoch, room, head, !there})
		}
		if random.IntN(2) == 0 {
			if err := l.Release(t.Context(), partition, own.Epoch, roomlog.Release{NextName: "s9", Handover: make([]byte, random.IntN(9000))}); err != nil {
				t.Error(err)
				return
			}
		}
		if random.IntN(3) == 0 {
			l.CloseIdle(partition)
		}
	}
}

// acknowledged holds what was acknowledged before a power failure.
type acknowledged struct {
	epochs map[int]uint64
	stored []stored
}

// checkAfterPowerFailure opens the files that a power failure left, and compares them with what was acknowledged. It
// returns the number of acknowledged appends that were lost.
func checkAfterPowerFailure(t *testing.T, dir, sync string, was acknowledged) (lost int) {
	t.Helper()
	l, err := Open(dir, Options{Sync: sync})
	if err != nil {
		t.Errorf("it cannot be opened: %v", err)
		return 0
	}
	defer l.Close()
	for partition, epoch := range was.epochs {
		own, err := l.Owner(t.Context(), partition)
		if err != nil || own.Epoch < epoch {
			t.Errorf("partition %d: epoch %d was issued, the record has %d, %v", partition, epoch, own.Epoch, err)
			continue
		}
		next, err := l.Acquire(t.Context(), partition, own, roomlog.Owner{Name: "s1", Boot: "after"})
		if err != nil {
			t.Errorf("partition %d cannot be acquired: %v", partition, err)
			continue
		}
		var result string
		p, err := l.openFile(partition, false)
		if err == nil {
			err = p.withDB(func(db *pool) error { return db.QueryRow("PRAGMA integrity_check").Scan(&result) })
		}
		if err != nil || result != "ok" {
			t.Errorf("partition %d: %s, %v", partition, result, err)
		}
		rooms, err := l.Rooms(t.Context(), partition, "", 1000)
		if err != nil {
			t.Error(err)
		}
		for _, room := range rooms {
			at, _, err := l.Head(t.Context(), partition, room.Name)
			if err != nil {
				t.Errorf("partition %d, %s: %v", partition, room.Name, err)
				continue
			}
			records, err := l.Read(t.Context(), partition, room.Name, 1, 1<<20, 1<<30)
			if err != nil || uint64(len(records)) != at.Seq {
				t.Errorf("partition %d, %s: %d records below the head %d: a hole, %v", partition, room.Name, len(records), at.Seq, err)
			}
			for i, r := range records {
				if want := uint64(i + 1); r.Seq != want || r.Content != text(room.Name, want) || r.Epoch >= next.Epoch {
					t.Errorf("partition %d, %s, record %d: %+v", partition, room.Name, want, r)
				}
			}
			if err := l.Append(t.Context(), partition, next.Epoch, []roomlog.Record{{Room: room.Name, Seq: at.Seq + 1, Kind: roomlog.KindMessage, User: "eve", ID: "after"}}); err != nil {
				t.Errorf("partition %d, %s cannot be written: %v", partition, room.Name, err)
			}
		}
	}
	heads := map[stored]uint64{}
	for _, s := range was.stored {
		room := stored{partition: s.partition, room: s.room}
		head, known := heads[room]
		if !known {
			at, _, err := l.Head(t.Context(), s.partition, s.room)
			if errors.Is(err, roomlog.ErrNoRoom) {
				t.Errorf("partition %d: the room %s is gone", s.partition, s.room)
				return lost
			}
			if head = 0; err == nil {
				head = at.Seq - 1
			}
			heads[room] = head
		}
		if s.upTo <= head {
			continue
		}
		lost++
		// Acquiring an epoch syncs everything before it.
		if sync == "full" || s.epoch < was.epochs[s.partition] {
			t.Errorf("partition %d, %s: stored up to %d under epoch %d of %d, there are %d", s.partition, s.room, s.upTo, s.epoch, was.epochs[s.partition], head)
			return lost
		}
	}
	return lost
}

// TestPowerFailureKeepsSyncedData records the disk operations of a workload, simulates a power failure at many points
// of the recording, and opens what is left. Unsynced data is lost entirely, or sector by sector at random. No epoch
// may be lost and no room may have a gap. With Sync "full", nothing that was acknowledged may be lost.
func TestPowerFailureKeepsSyncedData(t *testing.T) {
	t.Parallel()
	const partitions = 3
	cuts := testlevel.Size(t, 3, 20) // PX_POWER_CUTS overrides this
	if n, err := strconv.Atoi(os.Getenv("PX_POWER_CUTS")); err == nil {
		cuts = n
	} else if testing.Short() {
		cuts = 3
	}
	duration := testlevel.Size(t, 100*time.Millisecond, 500*time.Millisecond)
	for _, mode := range []string{"normal", "full"} {
		t.Run(mode, func(t *testing.T) {
			seed := uint64(time.Now().UnixNano())
			t.Logf("seed %d", seed)
			dir := t.TempDir()
			r := record(t, filepath.Join(dir, "partitions"))
			l, err := Open(dir, Options{Sync: mode})
			if err != nil {
				t.Fatal(err)
			}
			var working sync.WaitGroup
			until := time.Now().Add(duration)
			for p := range partitions {
				working.Go(func() { runWorkload(t, l, r, p, seed, until) })
			}
			working.Wait()
			if err := l.Close(); err != nil {
				t.Error(err)
			}
			events := r.stop()
			random := rand.New(rand.NewPCG(seed, 0))
			at := map[int]bool{}
			for len(at) < min(cuts, len(events)) {
				at[random.IntN(len(events))] = true
			}
			d, was, lost, whole := newDisk(), acknowledged{epochs: map[int]uint64{}}, 0, 0
			for i, e := range events {
				switch mark := e.mark.(type) {
				case acquired:
					was.epochs[mark.partition] = mark.epoch
				case stored:
					was.stored = append(was.stored, mark)
				default:
					d.apply(e)
				}
				if !at[i] {
					continue
				}
				kept := [...]float64{0, 0, 0.5, 0.9, 1}[random.IntN(5)]
				left := t.TempDir()
				identity, err := os.ReadFile(filepath.Join(dir, "cluster.json"))
				if err := errors.Join(err, os.Mkdir(filepath.Join(left, "partitions"), 0o700), os.WriteFile(filepath.Join(left, "cluster.json"), identity, 0o600)); err != nil {
					t.Fatal(err)
				}
				d.writeSurvivors(t, filepath.Join(left, "partitions"), kept, random)
				n := checkAfterPowerFailure(t, left, mode, was)
				if lost += n; n == 0 {
					whole++
				}
				if t.Failed() {
					t.Fatalf("after event %d of %d, %.1f kept", i, len(events), kept)
				}
				os.RemoveAll(left)
			}
			t.Logf("%d events of the disk, %d appends acknowledged; %d cuts, %d lost nothing, the others %d appends", len(events), len(was.stored), len(at), whole, lost)
			// With only a few failures, all unsynced data may survive by chance, or there may be none.
			if mode == "normal" && lost == 0 && len(at) >= 20 {
				t.Error("nothing was ever lost: a run without a loss shows nothing")
			}
		})
	}
}

// Nodes in one process share a log. One that has lost a partition may close the file while another acquires it, and
// the new epoch must still be synced.
func TestEpochIsSyncedDespiteConcurrentClose(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	own, err := l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	if err != nil {
		t.Fatal(err)
	}
	l.CloseIdle(0)
	r := record(t, filepath.Join(dir, "partitions"))
	p, err := l.openFile(0, false)
	if err != nil {
		t.Fatal(err)
	}
	p.writeMu.Lock() // blocks Acquire, for which CloseIdle then waits
	var working sync.WaitGroup
	working.Go(func() {
		if own, err = l.Acquire(t.Context(), 0, own, roomlog.Owner{Name: "s2", Boot: "2"}); err != nil {
			t.Error(err)
		}
		r.addMark(acquired{0, own.Epoch})
	})
	testwait.Until(t, "a reader of the partition", func() bool { return !p.mu.TryLock() || unlocked(&p.mu) })
	working.Go(func() { l.CloseIdle(0) })
	testwait.Until(t, "a waiting writer", func() bool { return !p.mu.TryRLock() || rUnlocked(&p.mu) })
	p.writeMu.Unlock()
	working.Wait()
	unsynced := 0
	for _, e := range r.stop() {
		switch {
		case e.kind == written && strings.HasSuffix(e.name, "-wal"):
			unsynced++
		case e.kind == synced && strings.HasSuffix(e.name, "-wal"):
			unsynced = 0
		case e.kind == marked && unsynced > 0:
			t.Errorf("%v was acknowledged with %d unsynced writes", e.mark, unsynced)
		}
	}
}

// Unlike a full disk, an exceeded quota appears as an I/O error in SQLite. In both cases nothing is stored, and the
// call can be retried.
func TestWriteErrorsAreRetryable(t *testing.T) {
	dir := t.TempDir()
	r := record(t, filepath.Join(dir, "partitions"))
	l := open(t, dir)
	own := acquireWithRoom(t, l, 3)
	fail := func(code int32) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.writeError = code
	}
	for seq, code := range []int32{sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR_WRITE} {
		message := []roomlog.Record{{Room: "r3", Seq: uint64(seq) + 1, Kind: roomlog.KindMessage}}
		fail(code)
		if err := l.Append(t.Context(), 3, own.Epoch, message); !errors.Is(err, roomlog.ErrRefused) {
			t.Errorf("an append: %v", err)
		}
		if _, err := l.Acquire(t.Context(), 3, own, own); !errors.Is(err, roomlog.ErrRefused) {
			t.Errorf("acquire: %v", err)
		}
		fail(0)
		if err := l.Append(t.Context(), 3, own.Epoch, message); err != nil {
			t.Errorf("again: %v", err)
		}
	}
}

// Each message must leave the write-ahead log within 10 seconds, and yet the next one must wait for only one sync.
func TestMessageOfAQuietRoomIsCheckpointedAndWaitsForOneSync(t *testing.T) {
	dir := t.TempDir()
	r := record(t, filepath.Join(dir, "partitions"))
	synctest.Test(t, func(t *testing.T) {
		l := open(t, dir)
		own := acquireWithRoom(t, l, 3)
		wait := func(seconds int) {
			for range seconds {
				time.Sleep(time.Second)
				l.Owner(t.Context(), 3) //nolint:errcheck // it keeps the file open, as an owner does
			}
			synctest.Wait()
		}
		count := func(match func(e event) bool) int {
			r.mu.Lock()
			defer r.mu.Unlock()
			n := len(slices.DeleteFunc(r.events, func(e event) bool { return !match(e) }))
			r.events = nil
			return n
		}
		isSync := func(e event) bool { return e.kind == synced }
		for seq := range uint64(5) {
			wait(20)
			if syncs := count(isSync); seq > 0 && syncs > 0 {
				t.Errorf("an idle file has cost %d syncs", syncs)
			}
			text := fmt.Sprint("message ", seq)
			if err := l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: seq + 1, Kind: roomlog.KindMessage, Content: text}}); err != nil {
				t.Fatal(err)
			}
			if syncs := count(isSync); syncs != 1 {
				t.Errorf("%s has waited for %d syncs", text, syncs)
			}
			wait(10)
			if count(func(e event) bool { return e.name == "003.db" && strings.Contains(string(e.data), text) }) == 0 {
				t.Errorf("%s is still only in the write-ahead log", text)
			}
		}
	})
}

func TestAppendAfterAFailedSyncSurvivesAPowerFailure(t *testing.T) {
	for _, isRestarted := range []bool{false, true} {
		dir, left := t.TempDir(), t.TempDir()
		r := record(t, filepath.Join(dir, "partitions"))
		l := open(t, dir)
		own := acquireWithRoom(t, l, 3)
		failSyncs := func(code int32) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.syncError = code
		}
		post := func(seq uint64, text string) error {
			return l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: seq, Kind: roomlog.KindMessage, Content: text}})
		}
		failSyncs(sqlite3.SQLITE_IOERR_FSYNC)
		if post(1, "during the error") == nil {
			t.Fatal("an unsynced message was acknowledged")
		}
		if _, err := l.Acquire(t.Context(), 3, own, own); !errors.Is(err, roomlog.ErrRefused) {
			t.Fatalf("acquiring the partition during the error: %v", err)
		}
		failSyncs(0)
		if isRestarted {
			l.fileOf(3).isDoubtful.Store(false)
		}
		own, err := l.Acquire(t.Context(), 3, own, own)
		at, _, headErr := l.Head(t.Context(), 3, "r3")
		if err := errors.Join(err, headErr, post(at.Seq+1, "acknowledged")); err != nil {
			t.Fatal(err)
		}
		d := newDisk()
		for _, e := range r.stop() {
			d.apply(e)
		}
		if err := errors.Join(os.Mkdir(left+"/partitions", 0o700), os.Link(dir+"/cluster.json", left+"/cluster.json")); err != nil {
			t.Fatal(err)
		}
		d.writeSurvivors(t, left+"/partitions", 0, nil)
		if page, err := open(t, left).Read(t.Context(), 3, "r3", at.Seq+1, 1, 1); err != nil || len(page) != 1 {
			t.Errorf("restarted: %t; after the power failure, got %v, %v", isRestarted, page, err)
		}
	}
}

// macOS flushes the drive's write cache only if a full sync is requested.
func TestEverySyncFlushesDiskCache(t *testing.T) {
	for _, mode := range []string{roomlog.SyncNormal, roomlog.SyncFull} {
		dir := t.TempDir()
		r := record(t, filepath.Join(dir, "partitions"))
		l, err := Open(dir, Options{Sync: mode})
		if err != nil {
			t.Fatal(err)
		}
		own := acquireWithRoom(t, l, 3)
		if err := l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: 1, Kind: roomlog.KindMessage}}); err != nil {
			t.Error(err)
		}
		if err := errors.Join(l.fileOf(3).checkpoint(t.Context()), l.Close()); err != nil {
			t.Error(err)
		}
		syncs := 0
		for _, e := range r.stop() {
			if e.kind == synced {
				syncs++
				if !e.full {
					t.Errorf("--sync %s: the sync of %s did not flush the drive's cache", mode, e.name)
				}
			}
		}
		if syncs == 0 {
			t.Errorf("--sync %s: nothing was synced", mode)
		}
	}
}

// unlocked and rUnlocked release a lock after a successful try, and return false so that await keeps waiting for
// contention.
func unlocked(mu *sync.RWMutex) bool { mu.Unlock(); return false }

func rUnlocked(mu *sync.RWMutex) bool { mu.RUnlock(); return false }
