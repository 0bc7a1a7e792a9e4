package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

var errNoTurn = errors.New("the test grants no turn")

// turnCounter is a roomlog.Pacer that never waits.
type turnCounter struct {
	blocks int
	before func(roomlog.Backlog) error // called before each turn; may be nil
}

func (c *turnCounter) context(t *testing.T) context.Context {
	return roomlog.WithPacer(t.Context(), func(ctx context.Context, backlog roomlog.Backlog) (func(int), error) {
		if _, isLimited := ctx.Deadline(); isLimited {
			t.Error("waiting for a turn can time out")
		}
		if c.before != nil {
			if err := c.before(backlog); err != nil {
				return nil, err
			}
		}
		return func(blocks int) {
			if c.blocks += blocks; blocks > 1 {
				t.Errorf("a turn has rewritten %d blocks, want at most 1", blocks)
			}
		}, nil
	})
}

// expectBlocks erases partition 0.
func expectBlocks(t *testing.T, l retryLog, when string, want int) {
	t.Helper()
	var turns turnCounter
	mustSucceed(t, l.Erase(turns.context(t), 0, 1))
	if turns.blocks != want {
		t.Errorf("%s: Erase has rewritten %d blocks, want %d", when, turns.blocks, want)
	}
	if has, err := l.HasUnerased(t.Context(), 0); has || err != nil {
		t.Errorf("%s: HasUnerased = %t, %v; want false", when, has, err)
	}
}

// firstBacklog returns the backlog with which work asks for its first turn, and ends it there.
func firstBacklog(t *testing.T, work func(context.Context) error) (first roomlog.Backlog) {
	t.Helper()
	turns := turnCounter{before: func(b roomlog.Backlog) error {
		first = b
		return errNoTurn
	}}
	if err := work(turns.context(t)); !errors.Is(err, errNoTurn) {
		t.Fatalf("got %v, want a request for a turn", err)
	}
	return first
}

func TestOnlyVersionsWithLostTextAreErased(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	for _, isCached := range []bool{false, true} {
		l, posted, head := openOwned(t, url), record("go", 1), uint64(1)
		if isCached {
			withCache(t, l)
		}
		posted.Content = "Thinking…"
		mustAppend(t, l, posted)
		edit := func(text string) {
			head++
			mustAppend(t, l, record("go", head), posted.WithText(text))
		}
		for n := range 60 {
			edit(strings.Repeat("word ", n+1) + "▉")
		}
		expectBlocks(t, l, "streamed", 1)
		edit(strings.Repeat("word ", 50) + "end")
		expectBlocks(t, l, "shortened", 10)
		edit("")
		expectBlocks(t, l, "deleted", 51)
	}
}

// A version that one turn has kept may lose its text before the next.
func TestKeptVersionsAreJudgedAgainAfterAChange(t *testing.T) {
	t.Parallel()
	l, posted := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), record("go", 1).WithText("a")
	mustAppend(t, l, posted)
	for i, text := range []string{"a b", "x", "y", "z", "a b c"} {
		mustAppend(t, l, record("go", uint64(i+2)), posted.WithText(text))
	}
	var turns turnCounter
	turns.before = func(roomlog.Backlog) error {
		if turns.blocks == 1 {
			mustAppend(t, l, record("go", 7), posted.WithText(""))
			turns.before = nil
		}
		return nil
	}
	mustSucceed(t, l.Erase(turns.context(t), 0, 1))
	if turns.blocks != 6 {
		t.Errorf("Erase has rewritten %d blocks, want 6", turns.blocks)
	}
}

func TestDeletedMessageGoesBeforeBulkWork(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	l := openOwned(t, server.URL())
	deletions := []roomlog.Record{record("go", 32)}
	for seq := uint64(1); seq <= 30; seq++ {
		mustAppend(t, l, record("go", seq))
		deletions = append(deletions, record("go", seq).WithText(""))
	}
	password := record("go", 31)
	password.Content = "a password"
	mustAppend(t, l, password)
	mustAppend(t, l, deletions...)
	var turns turnCounter
	turns.before = func(b roomlog.Backlog) error {
		if turns.blocks == 3 {
			return errNoTurn
		}
		if turns.blocks == 2 && !b.IsUrgent() {
			mustAppend(t, l, record("go", 33), password.WithText(""))
		}
		if got, want := b.IsUrgent(), turns.blocks == 2; got != want {
			t.Errorf("after %d blocks: IsUrgent = %t, want %t", turns.blocks, got, want)
		}
		return nil
	}
	if err := l.Erase(turns.context(t), 0, 1); !errors.Is(err, errNoTurn) {
		t.Fatal(err)
	}
	if streamFilesContain(t, server.Config.Dir, password.Content) {
		t.Error("the next turn has not erased the deleted message")
	}
}

func TestBacklogKeepsItsAgeAcrossRestarts(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	l, began := openOwned(t, url), time.Now().Truncate(time.Millisecond)
	deleteFirst(t, l)
	first := firstBacklog(t, func(ctx context.Context) error { return l.Erase(ctx, 0, 1) })
	restarted := mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: 2})
	mustAppend(t, restarted, record("go", 3), record("go", 2).WithText(""))
	later := firstBacklog(t, func(ctx context.Context) error { return restarted.Erase(ctx, 0, 1) })
	if first.Since.Before(began) || !later.Since.Equal(first.Since) || later.Count != first.Count+1 {
		t.Errorf("got %+v and then %+v, want the same age and one more record", first, later)
	}
}

func TestClosedRoomLeavesTheCacheBeforeAnyErasure(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	cache := withCache(t, l)
	var posts []roomlog.Record
	for seq := uint64(1); seq <= deleteBatchSize+50; seq++ {
		posts = append(posts, record("go", seq))
	}
	mustAppend(t, l, posts...)
	mustAppend(t, l, setFact("go", deleteBatchSize+51, comms.FactClosed, "yes"))
	expectText := func(want bool) {
		t.Helper()
		awaitCache(t, l, 0)
		data, err := io.ReadAll(io.NewSectionReader(cache.file, 0, 1<<30))
		mustSucceed(t, err)
		for _, text := range []string{"message ", "gophers"} {
			if got := strings.Contains(string(data), text); got != want {
				t.Errorf("the cache has %q: %t, want %t", text, got, want)
			}
		}
	}
	expectText(true)
	backlog := firstBacklog(t, func(ctx context.Context) error { return l.Erase(ctx, 0, 1) })
	expectText(false)
	if backlog.Count < len(posts) {
		t.Errorf("the backlog has %d records, want at least %d", backlog.Count, len(posts))
	}
}

func TestReadPositionsCauseNoErasure(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	l := openOwned(t, url)
	withCache(t, l)
	plain := mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: 2})
	mustAppend(t, l, roomlog.Record{Room: "@ada", Kind: roomlog.KindCreated}, setFact("@ada", 1, comms.FactSeen, "go:1"))
	mustAppend(t, l, setFact("@ada", 2, comms.FactVisit, "a draft"), setFact("@ada", 3, profiletext.JobKey, "cook"))
	mustAppend(t, l, setFact("@ada", 4, comms.FactSeen, ""))
	head := uint64(4)
	read := func(times int) {
		for range times {
			mustAppend(t, l, setFact("@ada", head+1, comms.FactRead, fmt.Sprint("go:", head)))
			mustAppend(t, l, setFact("@ada", head+2, comms.FactInbox+"go", fmt.Sprint(head)))
			head += 2
		}
	}
	read(10)
	mustSucceed(t, l.Cut(t.Context(), 0, 1, "@ada", head))
	expectBlocks(t, l, "after the settings", 1)
	read(10)
	mustSucceed(t, l.Cut(t.Context(), 0, 1, "@ada", head))
	expectBlocks(t, l, "after read positions", 1) // the former truncation marker

	want := fmt.Sprintf("map[inbox.go:%d profile.job:cook read:go:%[1]d visit:a draft]", head-2)
	for name, log := range map[string]retryLog{"cache": l, "stream": plain} {
		if _, info, err := log.Head(t.Context(), 0, "@ada"); err != nil || fmt.Sprint(info.Facts) != want {
			t.Errorf("Head from the %s = %v, %v; want %s", name, info.Facts, err, want)
		}
		if rooms, err := log.Rooms(t.Context(), 0, "", 1); err != nil || fmt.Sprint(rooms[0].Facts) != want {
			t.Errorf("Rooms from the %s = %v, %v; want %s", name, rooms, err, want)
		}
	}
}

func TestFreshCacheOfStreamedMessagesNeedsNoRebuild(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	const size = 512 << 10
	mustAppend(t, l, record("go", 1))
	for seq := uint64(2); seq < 5+minGarbage/size; seq++ {
		mustAppend(t, l, record("go", seq), record("go", 1).WithText(strings.Repeat("x", size+int(seq))))
	}
	cache := withCache(t, l)
	info, err := l.leaderInfo(t.Context(), cache.stream)
	mustSucceed(t, err)
	if cache.needsRebuild(info) {
		t.Error("a new cache needs a rebuild")
	}
}

func TestDeletedFileFreesItsQuotaBeforeItsErasure(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	files, key, content := l.Files(), filestore.KeyOf("go", "ada", "1", "x"), strings.Repeat("x", 3*chunkSize)
	put := func() { mustSucceed(t, files.Put(t.Context(), key, int64(len(content)), strings.NewReader(content))) }
	expectChunks := func(when string, want int64) {
		t.Helper()
		if u, err := files.Usage(t.Context()); err != nil || u.Bytes/chunkSize != want {
			t.Errorf("%s: Usage = %d, %v; want %d chunks", when, u.Bytes, err, want)
		}
	}
	remove := func(ctx context.Context) error { return files.Delete(ctx, key) }
	put()
	first := firstBacklog(t, remove)
	expectChunks("deleted", 0)
	if again := firstBacklog(t, remove); !again.Since.Equal(first.Since) {
		t.Errorf("a repeated deletion waits since %s, want %s", again.Since, first.Since)
	}

	var turns turnCounter
	turns.before = func(roomlog.Backlog) error {
		if turns.blocks == 1 {
			put()
		}
		return nil
	}
	mustSucceed(t, remove(turns.context(t)))
	expectChunks("uploaded again during the erasure", 3)

	turns = turnCounter{}
	mustSucceed(t, remove(turns.context(t)))
	if left, err := l.fileStore().subjects(t.Context(), l.fileStore().prefix+">"); err != nil || len(left) > 0 || turns.blocks != 4 {
		t.Errorf("%d blocks have left %v, %v; want 4 blocks and nothing", turns.blocks, left, err)
	}
}
