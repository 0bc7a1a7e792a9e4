package jetstreamlog

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

func TestCachePlans(t *testing.T) {
	for _, tc := range []struct {
		name      string
		situation cacheSituation
		holders   error
		want      cachePlan
	}{
		{"no replica", cacheSituation{}, nil, useHolders},
		{"after a power cut", cacheSituation{}, errCachePending, awaitHolders},
		{"holders of an older release", cacheSituation{}, errNoCache, useStopgap},
		{"replica", cacheSituation{hasReplica: true, isCaughtUp: true}, nil, useOwnCache},
		{"replica is being copied", cacheSituation{hasReplica: true}, nil, useHolders},
		{"replica is being copied, and no holder is ready", cacheSituation{hasReplica: true}, errCachePending, useOwnCache},
		{"replica catches up after a restart", cacheSituation{hasReplica: true, hasKeptCache: true}, nil, useOwnCache},
		{"additional shard", cacheSituation{hasKeptCache: true}, nil, useHolders},
		{"export", cacheSituation{hasKeptCache: true, readsAll: true}, nil, useOwnCache},
		{"export of another machine's stream", cacheSituation{readsAll: true}, nil, useHolders},
	} {
		if got := tc.situation.plan(func() error { return tc.holders }); got != tc.want {
			t.Errorf("%s: got plan %d, want %d", tc.name, got, tc.want)
		}
	}
}

func sharingOptions(t testing.TB) Options {
	url := natstest.Start(t, natstest.Config{}).URL()
	return Options{URL: url, Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}
}

// openWithoutReplica opens a log like a machine that has no replica.
func openWithoutReplica(t testing.TB, opts Options, dir string) retryLog {
	t.Helper()
	l := mustOpen(t, opts)
	l.embedded = &Embedded{LocalName: "no-replica"}
	<-l.CacheReads(CacheOptions{KeptDir: dir, TempDir: dir})
	return l
}

// awaitRemoteRead waits until a log has no cache of a partition, and reads it from a holder.
func awaitRemoteRead(t *testing.T, l retryLog, partition int) {
	t.Helper()
	testwait.Until(t, "a read from a holder", func() bool {
		before := l.caches.remote.hits.Load()
		_, err := l.Rooms(t.Context(), partition, "", 1)
		return err == nil && l.caches.remote.hits.Load() > before && l.caches.followers[partition].Load() == nil
	})
}

func TestProcessCachesStreamOnlyUntilHolderDoes(t *testing.T) {
	t.Parallel()
	opts := sharingOptions(t)
	mustAppend(t, createRoomAsAda(t, mustOpen(t, opts)), record("go", 1))
	early := openWithoutReplica(t, opts, t.TempDir())
	stopgap := awaitCache(t, early, 0)
	awaitCache(t, openAsMachine(t, opts, t.TempDir()), 0)
	awaitRemoteRead(t, early, 0)
	if stopgap.err() == nil {
		t.Error("the process's own cache is still open")
	}
	late := openWithoutReplica(t, opts, t.TempDir())
	awaitRemoteRead(t, late, 0)
	expectRecords(t, late, 1)
	if got := late.CachedMessages(); got != 0 {
		t.Errorf("a process has fetched %d messages although a holder answers", got)
	}
}

func TestProcessWaitsForHolderThatBuildsItsCache(t *testing.T) {
	t.Parallel()
	opts := sharingOptions(t)
	holder := createRoomAsAda(t, mustOpen(t, opts))
	holder.embedded, holder.caches.opts.KeptDir = &Embedded{LocalName: "n1"}, t.TempDir()
	mustSucceed(t, holder.caches.share())
	probes, err := holder.nc.SubscribeSync(querySubject + "n1")
	mustSucceed(t, err)
	mustSucceed(t, holder.nc.FlushTimeout(time.Minute))
	l := mustOpen(t, opts)
	ready := l.CacheReads(CacheOptions{KeptDir: t.TempDir(), TempDir: t.TempDir()})
	for range 2 {
		_, err := probes.NextMsg(time.Minute)
		mustSucceed(t, err)
	}
	select {
	case <-ready:
		t.Fatalf("the process is ready without any holder, and has fetched %d messages", l.CachedMessages())
	default:
	}
	holder.caches.hasFailed[0].Store(true)
	<-ready
	awaitCache(t, l, 0)
}

// A recovery must find the damage that a cache would hide, and external servers may forbid the subjects.
func TestLogWithoutKeptDirAsksNoHolder(t *testing.T) {
	t.Parallel()
	opts := sharingOptions(t)
	holder := createRoomAsAda(t, openAsMachine(t, opts, t.TempDir()))
	awaitCache(t, holder, 0)
	l := mustOpen(t, opts)
	queries, err := l.nc.SubscribeSync(querySubject + "*")
	mustSucceed(t, err)
	l.embedded = &Embedded{}
	withCache(t, l).close(errCacheClosed) //nolint:errcheck // the result is only the cause
	expectRecords(t, l, 0)
	mustSucceed(t, l.nc.FlushTimeout(time.Minute))
	if got, _, err := queries.Pending(); got != 0 || err != nil {
		t.Errorf("the log has sent %d queries, %v", got, err)
	}
}

func TestResultsOfAnySizeArriveWhole(t *testing.T) {
	t.Parallel()
	const count, size = 90, 100 << 10
	opts := sharingOptions(t)
	writer := createRoomAsAda(t, mustOpen(t, opts))
	for seq := range uint64(count) {
		mustAppend(t, writer, roomlog.Record{Room: "go", Seq: seq + 1, Kind: roomlog.KindMessage, Content: strings.Repeat("x", size)})
	}
	mustAppend(t, writer, roomlog.Record{Room: "go", Kind: roomlog.KindTopic, Content: "not UTF-8: \xff"})
	awaitCache(t, openAsMachine(t, opts, t.TempDir()), 0)
	l := openWithoutReplica(t, opts, t.TempDir())
	awaitRemoteRead(t, l, 0)
	for _, tc := range []struct {
		q       query
		wantErr error
	}{
		{query{Kind: queryHead, Room: "go"}, nil},
		{query{Kind: queryForward, Room: "go", Limit: 20, MaxBytes: math.MaxInt}, nil}, // twice the largest NATS message
		{query{Kind: queryForward, Room: "go", Limit: count, MaxBytes: math.MaxInt}, readcache.ErrMissing},
	} {
		want, err := writer.stream.read(t.Context(), tc.q)
		mustSucceed(t, err)
		if _, err := l.caches.remote.read(t.Context(), tc.q); err != tc.wantErr { //nolint:errorlint // it is not wrapped
			t.Errorf("%+v: the holder returns %v, want %v", tc.q, err, tc.wantErr)
		}
		if got, err := l.read(t.Context(), tc.q); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v: got %+v and %d records, %v; want %+v and %d",
				tc.q, got.Info, len(got.Records), err, want.Info, len(want.Records))
		}
	}
}

func TestInteractiveReadsDoNotWaitForBulkReads(t *testing.T) {
	t.Parallel()
	opts, ctx := sharingOptions(t), t.Context()
	holder := createRoomAsAda(t, openAsMachine(t, opts, t.TempDir()))
	awaitCache(t, holder, 0)
	l, q := openWithoutReplica(t, opts, t.TempDir()), query{Kind: queryHead, Room: "go"}
	awaitRemoteRead(t, l, 0)
	mustSucceed(t, holder.caches.bulkTurn.Acquire(ctx, 1))
	_, err := l.caches.remote.read(ctx, q)
	mustSucceed(t, err)
	brief, cancel := context.WithTimeout(roomlog.AsBulk(ctx), 100*time.Millisecond)
	defer cancel()
	if _, err := l.caches.remote.read(brief, q); err == nil {
		t.Error("a bulk read has not waited for its turn")
	}
	holder.caches.bulkTurn.Release(1)
	_, err = l.caches.remote.read(roomlog.AsBulk(ctx), q)
	mustSucceed(t, err)
}

func TestSilentHolderDelaysOnlyOneRead(t *testing.T) {
	t.Parallel()
	opts := sharingOptions(t)
	awaitCache(t, createRoomAsAda(t, openAsMachine(t, opts, t.TempDir())), 0)
	l := mustOpen(t, opts)
	l.caches.opts.KeptDir = t.TempDir()
	mustSucceed(t, l.caches.share())
	var asked atomic.Int64
	_, err := l.nc.Subscribe(querySubject+"silent", func(*nats.Msg) { asked.Add(1) })
	mustSucceed(t, err)
	l.caches.remote.holders[l.partitions[0].stream] = []string{"absent", "silent", "n1"}
	for range 3 {
		_, err := l.caches.remote.read(t.Context(), query{Kind: queryHead, Room: "go"})
		mustSucceed(t, err)
	}
	if got := l.caches.remote.holdersOf(l.partitions[0].stream); got[0] != "n1" || asked.Load() == 0 {
		t.Errorf("the order of the holders is %v after %d queries to the silent one, want n1 first", got, asked.Load())
	}
}

// Only the process that has reclaimed a room knows that its oldest records are gone.
func TestReclaimedRoomIsNotReadFromHolder(t *testing.T) {
	t.Parallel()
	opts := sharingOptions(t)
	holder := openAsMachine(t, opts, t.TempDir())
	l := createRoomAsAda(t, openWithoutReplica(t, opts, t.TempDir()))
	for seq := range uint64(5) {
		mustAppend(t, l, record("go", seq+1))
	}
	awaitCache(t, holder, 0)
	awaitRemoteRead(t, l, 0)
	mustSucceed(t, l.SetVersion(t.Context(), roomlog.NewestVersion))
	mustSucceed(t, l.Reclaim(t.Context(), 0, "go", 4))
	expectRecords(t, l, 2)
}

// BenchmarkOpenRoom makes the reads with which a partition's owner opens a quiet room, on three replicas.
func BenchmarkOpenRoom(b *testing.B) {
	servers, ctx := natstest.StartCluster(b, 3), b.Context()
	opts := Options{URL: natstest.URLs(servers), Cluster: "px", Partitions: 1}
	owner := mustOpen(b, opts)
	_, err := owner.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Boot: "a"})
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for seq := range uint64(100) {
		records = append(records, record("go", seq+1))
	}
	if err != nil || owner.Append(ctx, 0, 1, records) != nil {
		b.Fatal("cannot store the room", err)
	}
	var local retryLog
	for _, s := range servers {
		local = openOnServer(b, opts, s, CacheOptions{KeptDir: b.TempDir()})
	}
	remote := openWithoutReplica(b, opts, b.TempDir())
	for name, l := range map[string]retryLog{"local": local, "remote": remote} {
		l.partitions[0].minReadSeq.Store(owner.partitions[0].minReadSeq.Load())
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				head, _, err := l.Head(ctx, 0, "go")
				if err == nil {
					_, err = l.ReadBack(ctx, 0, "go", head.Seq+1, 32, 1<<20)
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// openOnServer opens a log like the process that runs a server. It stops responding when that server does.
func openOnServer(t testing.TB, opts Options, s *natstest.Server, caching CacheOptions) retryLog {
	t.Helper()
	opts.URL, opts.Existing = s.URL(), true
	opts.Embedded = &Embedded{Local: dialedServer{s}, LocalName: s.Config.Name}
	l := mustOpen(t, opts)
	<-l.CacheReads(caching)
	return l
}

// No query makes a holder panic, or return part of a result.
func FuzzQueryToHolder(f *testing.F) {
	for kind := range queryProbe + 2 {
		f.Add(int(kind), 0, "go", uint64(1), 10, 100, "m.0.1")
	}
	f.Add(int(queryRooms), 0, "", uint64(math.MaxUint64), -1, -1, "")
	f.Add(int(queryPackHints), -1, "go", uint64(math.MaxUint64), 0, 0, "")
	cache := newTestCache(f)
	header := nats.Header{headerFirst: {"0"}, headerLast: {"1"}, headerEpoch: {"1"}}
	cacheMessage(cache, message{subject: "px.0.go", streamSeq: 1, header: header, data: bytes.Repeat([]byte("{}\n"), 2)[:5]})
	if err := cache.Flush(); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, kind, partition int, room string, seq uint64, limit, maxBytes int, suffix string) {
		q := query{Kind: queryKind(kind), Partition: partition, Room: room, Seq: seq, Limit: limit, MaxBytes: maxBytes, Suffix: suffix}
		want, err := lookUp(cache, q)
		if err != nil {
			return
		}
		encoded, err := encodeGob(want)
		mustSucceed(t, err)
		if got, err := decodeGob[result](encoded); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
		if _, err := decodeGob[result](encoded[:seq%uint64(len(encoded))]); err == nil {
			t.Error("a part of the result is accepted")
		}
	})
}

// A holder of another release would drop a field that it does not know. Record.Remains is never set in a stream.
func TestQuerySubjectChangesWithEncoding(t *testing.T) {
	var fields []int
	for _, value := range []any{query{}, result{}, roomlog.Record{}, roomlog.RoomInfo{}, roomlog.Position{}} {
		fields = append(fields, reflect.TypeOf(value).NumField())
	}
	if got, want := fmt.Sprint(querySubject, fields), "$PX.READ.1.[9 6 10 4 2]"; got != want {
		t.Errorf("got %s, want %s: give querySubject a new number, and update this test", got, want)
	}
}

func expectNoFiles(t *testing.T, dir string) {
	t.Helper()
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("the directory has %v, %v; want nothing", files, err)
	}
}
