package jetstreamlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// awaitCache waits until a partition's cache is current.
func awaitCache(t *testing.T, l retryLog, partition int) *follower {
	t.Helper()
	testwait.Until(t, "a current cache", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), cacheTimeout)
		defer cancel()
		_, err := l.caches.read(ctx, query{Kind: queryRooms, Partition: partition})
		return err == nil
	})
	return l.caches.followers[partition].Load()
}

// makeCold puts a log's caches into the state that they have after a pause.
func makeCold(t *testing.T, l retryLog) {
	t.Helper()
	for k := range l.caches.followers {
		f := l.caches.followers[k].Load()
		for hasRun := false; f != nil && !hasRun; { // Do may share another caller's step instead.
			f.steps.Do(t.Context(), func() (uint64, error) { //nolint:errcheck // the error makes other callers retry
				f.fetchedAt, hasRun = time.Time{}, true
				return 0, errCacheBehind
			})
		}
	}
}

func withCache(t *testing.T, l retryLog) *follower {
	t.Helper()
	<-l.CacheReads(CacheOptions{TempDir: t.TempDir()})
	return awaitCache(t, l, 0)
}

func setFact(room string, seq uint64, key, value string) roomlog.Record {
	return roomlog.Record{Room: room, Seq: seq, Kind: roomlog.KindSet, Content: roomlog.SetContent("", comms.Fact{Key: key, Value: value})}
}

// reaction returns the records that react to a message. seq is the room's next sequence.
func reaction(message roomlog.Record, seq uint64) []roomlog.Record {
	to := comms.Reaction{Seq: message.Seq, Emoji: "👍"}
	message.Epoch = 1
	changed, _ := message.WithReaction(to, "bob", true, seq)
	return []roomlog.Record{setFact(message.Room, seq, to.Fact().Key, to.Fact().Value), changed}
}

func mustAppend(t *testing.T, l retryLog, records ...roomlog.Record) {
	t.Helper()
	mustSucceed(t, l.Append(t.Context(), 0, 1, records))
}

func expectRecords(t *testing.T, l retryLog, want int) {
	t.Helper()
	if got, err := l.Read(t.Context(), 0, "go", 1, 100, 1<<20); err != nil || len(got) != want {
		t.Fatalf("read %d records, %v; want %d", len(got), err, want)
	}
}

func TestLongConformanceWithCacheAndWithoutRollups(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	plain, dir := implementationAt(natstest.Start(t, natstest.Config{}).URL()), t.TempDir()
	cached := plain
	cached.Processes = false
	var opened []retryLog
	cached.Open = func(spec string) (roomlog.Log, error) {
		log, err := plain.Open(spec)
		if err == nil {
			log.(retryLog).Log.rollupRange = 0
			<-log.(retryLog).CacheReads(CacheOptions{TempDir: dir})
			opened = append(opened, log.(retryLog))
		}
		return log, err
	}
	roomlogtest.Test(t, cached)
	var hits uint64
	for _, log := range opened {
		hits += log.caches.hits.Load()
	}
	// A read falls back to the stream silently, so the suite alone would also pass without any cache.
	const minHits = 100
	if hits < minHits {
		t.Errorf("the caches served %d reads, want at least %d", hits, minHits)
	}
}

func TestCostOfQuietRoomIsIndependentOfOtherRooms(t *testing.T) {
	t.Parallel()
	const blocks, blockBytes = 10, 8 << 20
	s := natstest.Start(t, natstest.Config{})
	l := createRoomAsAda(t, mustOpen(t, Options{URL: s.URL(), Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}))
	p, ctx := l.partitions[0], t.Context()
	l.rollupRange = 10
	stream, err := l.js.Stream(ctx, p.stream)
	mustSucceed(t, err)
	config := stream.CachedInfo().Config
	config.Duplicates = 100 * time.Millisecond // A starting server loads the blocks of this period.
	_, err = l.js.UpdateStream(ctx, config)
	mustSucceed(t, err)
	mustAppend(t, l, setFact("go", 1, "role.ada", "owner"), roomlog.Record{Room: "busy", Kind: roomlog.KindCreated})
	mustAppend(t, l, record("go", 2))
	mustAppend(t, l, roomlog.Record{Room: "liked", Kind: roomlog.KindCreated}, record("liked", 1), record("liked", 2))
	mustAppend(t, l, reaction(record("liked", 1), 3)...) // creates the erasure list
	for seq := range uint64(16 * blocks) {
		mustAppend(t, l, roomlog.Record{Room: "busy", Seq: seq + 1, Kind: roomlog.KindMessage, Content: strings.Repeat("x", blockBytes/16)})
	}
	mustAppend(t, l, record("go", 3), record("liked", 4))
	withCache(t, l)
	old := record("go", 2)
	old.Epoch = 1
	for _, action := range []struct {
		name      string
		maxBlocks float64 // Writes may load a block again after each garbage collection.
		do        func()
	}{
		{"read", 0.1, func() { expectRecords(t, l, 3) }},
		{"recent head", 0.9, func() {
			_, _, err := l.roomHead(ctx, p, "go")
			mustSucceed(t, err)
		}},
		{"reaction", 0.9, func() { mustAppend(t, l, reaction(record("liked", 2), 5)...) }},
		{"ban", blocks - 1, func() { mustAppend(t, l, setFact("go", 4, "role.eve", "banned")) }},
		{"erase", blocks - 1, func() {
			mustAppend(t, l, record("go", 5), old.WithText(""))
			mustSucceed(t, l.Erase(ctx, 0, 1))
		}},
		{"expire", blocks - 1, func() {
			mustSucceed(t, l.Cut(ctx, 0, 1, "busy", 5))
			mustSucceed(t, l.Erase(ctx, 0, 1))
		}},
		{"release", blocks - 1, func() { mustSucceed(t, l.Release(ctx, 0, 1, roomlog.Release{})) }},
	} {
		s.Stop() // empties the server's caches
		s.Start(t)
		awaitCache(t, l, 0)
		makeCold(t, l)
		before := s.BytesRead(t)
		action.do()
		if read := float64(s.BytesRead(t)-before) / blockBytes; read > action.maxBlocks {
			t.Errorf("%s: the server has read %.1f blocks of %d, want at most %.1f", action.name, read, blocks, action.maxBlocks)
		}
	}
}

func TestReadAfterPauseFetchesNoMessage(t *testing.T) {
	t.Parallel()
	opts := Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}
	l := createRoomAsAda(t, mustOpen(t, opts))
	mustAppend(t, l, record("go", 1))
	withCache(t, l)
	makeCold(t, l)
	fetches, err := l.nc.SubscribeSync(l.apiPrefix + "DIRECT.GET.>")
	mustSucceed(t, err)
	for want := range 2 {
		expectRecords(t, l, want+1)
		mustSucceed(t, l.nc.FlushTimeout(time.Minute))
		if got, _, err := fetches.Pending(); err != nil || min(got, 1) != want {
			t.Errorf("with %d new records, the read has caused %d fetches, %v", want, got, err)
		}
		mustAppend(t, l, record("go", uint64(want+2)))
	}
}

func TestReplacedMessagesAreDeletedWithoutRollups(t *testing.T) {
	t.Parallel()
	url, ctx := natstest.Start(t, natstest.Config{}).URL(), t.Context()
	l := createRoomAsAda(t, mustOpen(t, Options{URL: url, Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}))
	l.rollupRange = 0
	for seq := range uint64(5) {
		mustAppend(t, l, setFact("go", seq+1, "role.eve", fmt.Sprint(seq)))
		mustAppend(t, l)
	}
	mustSucceed(t, l.Release(ctx, 0, 1, roomlog.Release{}))
	l.calls.wg.Wait()
	p := l.partitions[0]
	for _, subject := range []string{factsSubject(p, "go"), p.ownerSubject, p.takeoverSubject} {
		if count, err := l.countVersions(ctx, p, subject); count != 1 || err != nil {
			t.Errorf("%s has %d messages, %v; want 1", subject, count, err)
		}
	}

	// A diverged replica could name any message as the predecessor.
	before, err := l.awaitInfo(ctx, p.stream, "", 0)
	mustSucceed(t, err)
	for seq := range before.State.LastSeq {
		if err := l.deleteFormer(ctx, p.stream, factsSubject(p, "go"), fmt.Sprint(seq+1)); !errors.Is(err, errNoMessage) {
			mustSucceed(t, err)
		}
	}
	if after, err := l.awaitInfo(ctx, p.stream, "", 0); err != nil || after.State.Messages != before.State.Messages {
		t.Errorf("wrong predecessors have left %d of %d messages, %v", after.State.Messages, before.State.Messages, err)
	}
}

func TestDamagedCacheIsReplaced(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	mustAppend(t, l, record("go", 1), record("go", 2))
	damaged := withCache(t, l)
	mustSucceed(t, damaged.file.Truncate(100))
	for damaged.err() == nil { // On a busy machine, a read may not wait for the cache.
		expectRecords(t, l, 2)
	}
	awaitCache(t, l, 0)
	expectRecords(t, l, 2)
}

// openAsMachine opens a log that keeps its caches in dir, like the process that runs one of the servers.
func openAsMachine(t *testing.T, opts Options, dir string) retryLog {
	t.Helper()
	l := mustOpen(t, opts)
	testwait.Until(t, "a leader", func() bool {
		info, err := l.leaderInfo(t.Context(), l.partitions[0].stream)
		l.embedded = &Embedded{LocalName: info.Cluster.Leader}
		return err == nil
	})
	<-l.CacheReads(CacheOptions{KeptDir: dir, TempDir: t.TempDir()})
	return l
}

func TestKeptCacheFetchesOnlyNewMessages(t *testing.T) {
	t.Parallel()
	opts := Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}
	writer, dir := createRoomAsAda(t, mustOpen(t, opts)), t.TempDir()
	secret := roomlog.Record{Room: "go", Seq: 1, Epoch: 1, Kind: roomlog.KindMessage, Content: "the password"}
	mustAppend(t, writer, secret)
	for seq := range uint64(29) {
		mustAppend(t, writer, record("go", seq+2))
	}
	hasSecret := func() bool {
		data, err := os.ReadFile(filepath.Join(dir, "px-records-0.items"))
		mustSucceed(t, err)
		return bytes.Contains(data, []byte(secret.Content))
	}
	openAsMachine(t, opts, dir).Close()
	mustAppend(t, writer, record("go", 31), secret.WithText(""))

	command := mustOpen(t, opts)
	<-command.CacheReads(CacheOptions{KeptDir: dir, TempDir: t.TempDir(), ReadsAll: true})
	if !hasSecret() {
		t.Error("a command has changed the machine's cache")
	}
	for name, l := range map[string]retryLog{"command": command, "machine": openAsMachine(t, opts, dir)} {
		expectRecords(t, l, 31)
		if got := l.CachedMessages(); got != 3 {
			t.Errorf("the %s has fetched %d messages, want the 3 of the deletion", name, got)
		}
	}
	if hasSecret() {
		t.Error("the cache keeps text that was deleted while its machine was down")
	}
}

func TestCacheThatAnotherProgramHasReplacedIsDeleted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := openAsMachine(t, Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1}, dir)
	path := awaitCache(t, l, 0).file.Name()
	mustSucceed(t, errors.Join(os.Remove(path), os.WriteFile(path, []byte("deleted text"), 0o600)))
	testwait.Until(t, "a new cache", func() bool {
		data, err := os.ReadFile(path)
		return err == nil && !bytes.Contains(data, []byte("text"))
	})
}

func TestMachineWithoutReplicaKeepsNoCache(t *testing.T) {
	t.Parallel()
	opts := Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}
	dir := t.TempDir()
	openAsMachine(t, opts, dir).Close()
	awaitCache(t, openWithoutReplica(t, opts, dir), 0)
	expectNoFiles(t, dir)
}

func TestCacheLeavesNearlyFullDisk(t *testing.T) {
	t.Parallel()
	l, dir := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.TempDir()
	var free atomic.Uint64
	free.Store(1 << 30)
	<-l.CacheReads(CacheOptions{TempDir: dir, DiskSpace: func(string) (uint64, uint64) { return free.Load(), 1 << 30 }})
	first := awaitCache(t, l, 0)
	expectNoFiles(t, dir)
	free.Store(90 << 20)
	mustAppend(t, l, record("go", 1))
	expectRecords(t, l, 1)
	testwait.Until(t, "the end of the cache's file", func() bool { return errors.Is(first.file.Sync(), os.ErrClosed) })
	free.Store(1 << 30)
	awaitCache(t, l, 0)
}

// The stream has lost a ban. The message that took its sequence is gone too, so no time stamp shows the difference.
func TestCacheNoticesLostMessageBehindRemovedOne(t *testing.T) {
	t.Parallel()
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	mustAppend(t, l, setFact("go", 0, "role.eve", "banned"))
	f := withCache(t, l)
	_, err := f.steps.Do(ctx, func() (uint64, error) { // keeps the cache from polling meanwhile
		last := f.newest().StreamSeq // the marker that follows the settings; see endInsideFence
		return 0, errors.Join(l.Release(ctx, 0, 1, roomlog.Release{}), l.eraseMessage(ctx, f.stream, last), l.eraseMessage(ctx, f.stream, last-1))
	})
	mustSucceed(t, err)
	if _, info, err := l.Head(ctx, 0, "go"); err != nil || info.Facts != nil {
		t.Errorf("the room's settings are %v, %v; want none", info.Facts, err)
	}
}

func TestCacheIsNotBuiltFromReplicaThatSkipsAnEdit(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l, edited := openOwned(t, s.URL()), record("go", 1)
	mustAppend(t, l, edited)
	mustAppend(t, l, record("go", 2), edited.WithText("corrected"))
	s.Stop()
	blocks, err := filepath.Glob(filepath.Join(s.Config.Dir, "jetstream/*/streams/*-records-0/msgs/1.blk"))
	mustSucceed(t, err)
	data, err := os.ReadFile(blocks[0])
	mustSucceed(t, err)
	mustSucceed(t, os.WriteFile(blocks[0], bytes.Replace(data, []byte("corrected"), []byte("corrupted"), 1), 0o600))
	s.Start(t)
	<-l.CacheReads(CacheOptions{TempDir: t.TempDir()})
	retryNoAnswer(func() error {
		_, err = l.caches.buildCache(t.Context(), l.partitions[0].stream)
		return err
	})
	if !errors.Is(err, errCacheSkipped) {
		t.Errorf("building the cache: got %v, want %v", err, errCacheSkipped)
	}
}

func newTestCache(t testing.TB) *readcache.Cache {
	file, err := os.Create(filepath.Join(t.TempDir(), "cache"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return readcache.New(file)
}

// Whatever another program has published, the cache returns no other records than the stream's decoder does.
func FuzzCacheMessage(f *testing.F) {
	f.Add("px.0.go", "1", "2", []byte("{\"kind\":1}\n{\"content\":\"x\"}"))
	f.Add("px.0.go", "1", "18446744073709551615", []byte("{}"))
	f.Add("px.0.go.begins", "0", "18446744073709551615", []byte("{}"))
	f.Add("px.0.go.m.0.1", "", "", []byte("x"))
	f.Fuzz(func(t *testing.T, subject, first, last string, data []byte) {
		header := nats.Header{headerFirst: {first}, headerLast: {last}, headerEpoch: {"1"}, headerRoomFirstSeq: {last}}
		m, cache := message{subject: subject, streamSeq: 1, header: header, data: data}, newTestCache(t)
		cacheMessage(cache, m)
		room := cache.Find(0, "go")
		if cache.Flush() != nil || room == nil || room.Condition != readcache.Usable {
			return
		}
		records, _ := decodeRecords("go", m) // none if it is damaged
		for _, want := range records {
			if got, err := (cachedRoom{room, "go"}).record(want.Seq); want.Seq > 0 && got != want {
				t.Errorf("got %+v, %v; want %+v", got, err, want)
			}
		}
	})
}
