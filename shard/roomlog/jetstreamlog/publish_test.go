package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// openOwned opens a new log, acquires partition 0 under epoch 1, and creates room "go" in it.
func openOwned(t *testing.T, url string) retryLog {
	t.Helper()
	l := mustOpen(t, Options{URL: url, Cluster: fmt.Sprintf("f%d", clusterCount.Add(1)), Partitions: 2})
	if _, err := l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"}); err != nil {
		t.Fatal(err)
	}
	if err := l.Append(t.Context(), 0, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated, Content: "gophers"}}); err != nil {
		t.Fatal(err)
	}
	return l
}

// TestReplayedAndStaleWritesAreRejected replays the owner's messages byte for byte, and then sends a delayed message
// from a former owner.
func TestReplayedAndStaleWritesAreRejected(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	watch, err := l.nc.SubscribeSync(l.partitions[0].filter)
	if err != nil {
		t.Fatal(err)
	}
	for seq := uint64(1); seq <= 3; seq++ {
		if err := l.Append(ctx, 0, 1, []roomlog.Record{record("go", seq)}); err != nil {
			t.Fatal(err)
		}
	}
	var sent []*nats.Msg
	for range 3 {
		m, err := watch.NextMsgWithContext(ctx)
		if err != nil {
			t.Fatal(err)
		}
		sent = append(sent, m)
	}
	again := func(m *nats.Msg) publishAck {
		t.Helper()
		late := nats.NewMsg(m.Subject)
		late.Header, late.Data = m.Header, m.Data
		reply, err := l.nc.RequestMsgWithContext(ctx, late)
		if err != nil {
			t.Fatal(err)
		}
		var a publishAck
		if err := json.Unmarshal(reply.Data, &a); err != nil {
			t.Fatal(err)
		}
		return a
	}
	for _, m := range sent {
		if a := again(m); a.Error == nil || a.Error.ErrorCode != codeStale {
			t.Errorf("a copy of sequence %s: %+v", m.Header.Get(headerFirst), a)
		}
	}
	// The former owner's message has the right sequence, and expects the stream position that it last saw.
	o, err := l.Owner(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	zombie := record("go", 4)
	m, err := encodeRecords(l.partitions[0], 1, []*roomlog.Record{&zombie})
	if err != nil {
		t.Fatal(err)
	}
	expectNewest(m, l.partitions[0].filter, l.partitions[0].newestSeq)
	if _, err := l.Acquire(ctx, 0, o, roomlog.Owner{Name: "s2", Boot: "b2"}); err != nil {
		t.Fatal(err)
	}
	if a := again(m); a.Error == nil || a.Error.ErrorCode != codeStale {
		t.Errorf("the former owner's write: %+v", a)
	}
	if at, _, err := l.Head(ctx, 0, "go"); err != nil || at.Seq != 3 {
		t.Errorf("the room ends at %+v, %v", at, err)
	}
}

// TestRetriesAfterTimeoutAreIdempotent suspends the server for longer than attemptTimeout. The write is sent again
// and both copies arrive, but only one must be stored.
func TestRetriesAfterTimeoutAreIdempotent(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l, ctx := openOwned(t, s.URL()), t.Context()
	whileSuspended(t, s, func() {
		if err := l.Log.Append(ctx, 0, 1, []roomlog.Record{record("go", 1)}); err != nil {
			t.Errorf("one record: %v", err)
		}
	})
	whileSuspended(t, s, func() {
		if err := l.Log.Append(ctx, 0, 1, []roomlog.Record{record("go", 2), record("go", 3)}); err != nil {
			t.Errorf("a batch: %v", err)
		}
	})
	o, err := l.Owner(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	var own roomlog.Owner
	retryIfStalled(ownerTimeout, func() {
		whileSuspended(t, s, func() { own, err = l.Log.Acquire(ctx, 0, o, roomlog.Owner{Name: "s2", Boot: "b2"}) })
	})
	if err == nil && own.Epoch != 2 || err != nil && !errors.Is(err, roomlog.ErrConflict) {
		t.Errorf("acquire: %+v, %v", own, err)
	}
	if now, err := l.Owner(ctx, 0); err != nil || now.Boot != "b2" || now.Epoch != 2 {
		t.Errorf("owner %+v, %v", now, err)
	}
	// An owner stalls with an append in flight, and loses the partition meanwhile.
	zombie := mustOpen(t, Options{URL: s.URL(), Cluster: l.cluster, Partitions: 2})
	var late error
	whileSuspended(t, s, func() { late = l.Log.Append(ctx, 0, 2, []roomlog.Record{record("go", 4)}) })
	if late != nil {
		t.Errorf("the owner's last append: %v", late)
	}
	if o, err = zombie.Owner(ctx, 0); err != nil {
		t.Fatal(err)
	}
	if err := zombie.prepareWrite(ctx, zombie.partitions[0], 2); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Acquire(ctx, 0, o, roomlog.Owner{Name: "s3", Boot: "b3"}); err != nil {
		t.Fatal(err)
	}
	whileSuspended(t, s, func() { late = zombie.Log.Append(ctx, 0, 2, []roomlog.Record{record("go", 5)}) })
	if !errors.Is(late, roomlog.ErrFenced) {
		t.Errorf("a former owner's retried append: %v", late)
	}
	records, err := l.Read(ctx, 0, "go", 1, 10, 1<<20)
	if err != nil || len(records) != 4 || records[2].Seq != 3 {
		t.Errorf("the room has %+v, %v", records, err)
	}
}

// A record that is missing on a lagging replica may still have been stored.
func TestLaggingReplicaDoesNotDecideAnOutcome(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	p, absent := l.partitions[0], record("go", 1)
	at := p.newestSeq
	for _, conflictSeq := range []uint64{at, 0} { // asks an up-to-date replica, then the leader
		if _, in, err := l.findStored(ctx, p, 1, &absent, conflictSeq); in || err != nil {
			t.Errorf("with conflicting sequence %d: %v, %v", conflictSeq, in, err)
		}
	}
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if _, in, err := l.findStored(short, p, 1, &absent, at+1); in || err == nil {
		t.Errorf("with a sequence that no replica has: %v, %v", in, err)
	}
}

func TestFullStreamRejectsAppendsUntilLimitIsRaised(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	limit := func(bytes int64) {
		t.Helper()
		s, err := l.js.Stream(ctx, l.partitions[0].stream)
		if err != nil {
			t.Fatal(err)
		}
		config := s.CachedInfo().Config
		config.MaxBytes = bytes
		if _, err := l.js.UpdateStream(ctx, config); err != nil {
			t.Fatal(err)
		}
	}
	limit(64 << 10)
	seq := uint64(1)
	large := func() roomlog.Record {
		r := record("go", seq)
		r.Content = strings.Repeat("x", 8<<10)
		return r
	}
	var err error
	for ; err == nil && seq < 20; seq++ {
		err = l.Append(ctx, 0, 1, []roomlog.Record{large()})
	}
	if seq--; !errors.Is(err, roomlog.ErrRefused) || !strings.Contains(err.Error(), "byte limit") {
		t.Fatalf("record %d: %v", seq, err)
	}
	if err := l.Append(ctx, 0, 1, []roomlog.Record{large(), record("go", seq+1)}); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("a batch: %v", err)
	}
	limit(-1)
	if err := l.Append(ctx, 0, 1, []roomlog.Record{large()}); err != nil {
		t.Errorf("record %d with room for it: %v", seq, err)
	}
}

func TestFullServerRejectsWritesImmediately(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{MaxStore: 64 << 10}).URL()), t.Context()
	seq := uint64(0)
	write := func(more ...roomlog.Record) error {
		r := record("go", seq+1)
		r.Content = strings.Repeat("x", 8<<10)
		before := l.nc.Stats().OutMsgs
		err := l.Append(ctx, 0, 1, append([]roomlog.Record{r}, more...))
		if sent := l.nc.Stats().OutMsgs - before; sent > 50 { // retrying until appendTimeout would send about 200
			t.Errorf("record %d took %d messages", seq+1, sent)
		}
		return err
	}
	var err error
	for ; err == nil && seq < 20; seq++ {
		err = write()
	}
	if seq--; !errors.Is(err, roomlog.ErrRefused) || !strings.Contains(err.Error(), "max_file_store") {
		t.Fatalf("record %d: %v", seq+1, err)
	}
	if err := write(roomlog.Record{Room: "new", Kind: roomlog.KindCreated}); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("a batch: %v", err)
	}
	o, err := l.Owner(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Acquire(ctx, 0, o, roomlog.Owner{Name: "s1", Boot: "b1"}); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("acquire: %v", err)
	}
	if at, _, err := l.Head(ctx, 0, "go"); err != nil || at.Seq != seq {
		t.Errorf("the room ends at %+v, not at %d, %v", at, seq, err)
	}
}

// Full servers of a cluster leave their streams without a leader. A deleted stream stands in for such a stream.
func TestSilentStreamIsBlamedOnAFullServerAfterItsRejection(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{MaxStore: 64 << 10}).URL()), t.Context()
	_, err := l.nc.RequestWithContext(ctx, l.apiPrefix+"STREAM.DELETE."+registryStream(l.cluster), nil)
	mustSucceed(t, err)
	faults := l.Inspect(ctx).Faults
	if len(faults) != 1 || faults[0].Kind != comms.FaultStoreNoMajority ||
		!strings.HasPrefix(faults[0].What, "too few") || !strings.Contains(faults[0].Remedy, "max_file_store") {
		t.Errorf("before the rejection: got %v, want a remedy for both causes", faults)
	}
	for seq := uint64(1); err == nil; seq++ {
		r := record("go", seq)
		r.Content = strings.Repeat("x", 8<<10)
		err = l.Append(ctx, 0, 1, []roomlog.Record{r})
	}
	if faults = l.Inspect(ctx).Faults; len(faults) != 1 || faults[0].Kind != comms.FaultStoreFull ||
		!strings.Contains(faults[0].What, "max_file_store") {
		t.Errorf("after %q: got %v, want the limit", err, faults)
	}
}

// whileSuspended calls f while the server is suspended for longer than attemptTimeout.
func whileSuspended(t *testing.T, s *natstest.Server, f func()) {
	t.Helper()
	s.Freeze(t)
	thaw := time.AfterFunc(attemptTimeout+200*time.Millisecond, s.Thaw)
	f()
	if thaw.Stop() {
		s.Thaw()
		t.Error("the call returned while the server was suspended")
	}
}

// TestCallsFailInBoundedTimeWithoutServer also checks that the failed calls have had no effect when the server is
// back.
func TestCallsFailInBoundedTimeWithoutServer(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l, ctx := openOwned(t, s.URL()), t.Context()
	s.Kill()
	start := time.Now()
	if err := l.Log.Release(ctx, 0, 1, roomlog.Release{}); err == nil {
		t.Error("a release without a server")
	}
	if _, err := l.Log.Read(ctx, 0, "go", 1, 1, 1); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("a page: %v", err)
	}
	if took := time.Since(start); took > time.Minute {
		t.Errorf("it took %s", took)
	}
	var err error
	tries := 0
	retryIfStalled(appendTimeout, func() {
		s.Kill()
		tries++
		waits := make(chan error, 1)
		go func() {
			waits <- l.Log.Append(ctx, 0, 1, []roomlog.Record{{Room: fmt.Sprint("tea", tries), Kind: roomlog.KindCreated}})
		}()
		s.Start(t)
		err = <-waits
	})
	if err != nil {
		t.Errorf("an append while the server came back: %v", err)
	}
	if o, err := l.Owner(ctx, 0); err != nil || o.Released || o.Epoch != 1 {
		t.Errorf("owner %+v, %v", o, err)
	}
}

// TestReadSeeksInUnevenlyInterleavedRoom reads from random positions in a room whose records come in bursts between
// those of other rooms.
func TestReadSeeksInUnevenlyInterleavedRoom(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	rng := rand.New(rand.NewPCG(1, 2))
	heads := map[string]uint64{"go": 0}
	var batch []roomlog.Record
	for _, other := range []string{"rust", "tea"} {
		heads[other] = 0
		batch = append(batch, roomlog.Record{Room: other, Kind: roomlog.KindCreated})
	}
	for len(batch) < 3000 {
		room := []string{"go", "rust", "tea"}[rng.IntN(3)]
		for range 1 + rng.IntN(1+rng.IntN(200)) {
			heads[room]++
			batch = append(batch, record(room, heads[room]))
		}
	}
	for chunk := range slices.Chunk(batch, 250) {
		if err := l.Append(ctx, 0, 1, chunk); err != nil {
			t.Fatal(err)
		}
	}
	for range 60 {
		from, limit := 1+rng.Uint64N(heads["go"]), 1+rng.IntN(40)
		got, err := l.Read(ctx, 0, "go", from, limit, 1<<20)
		if want := min(uint64(limit), heads["go"]-from+1); err != nil || uint64(len(got)) != want || got[0] != (func() roomlog.Record { r := record("go", from); r.Epoch = 1; return r })() {
			t.Fatalf("%d from %d of %d: %d records, %v", limit, from, heads["go"], len(got), err)
		}
		if rng.IntN(3) == 0 {
			clear(l.positions.bySubject)
		}
	}
}
