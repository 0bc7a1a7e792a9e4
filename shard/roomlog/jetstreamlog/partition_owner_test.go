package jetstreamlog

import (
	"errors"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// If the owner record is the partition's newest message, Acquire publishes a single message. An atomic batch takes
// several times as long, and users wait while a partition moves.
func TestAcquireAvoidsBatchWhenPossible(t *testing.T) {
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	p := l.partitions[0]
	batched := func() bool {
		t.Helper()
		_, err := l.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: p.takeoverSubject})
		if err != nil && !errors.Is(err, errNoMessage) {
			t.Fatal(err)
		}
		return err == nil
	}
	acquire := func() {
		t.Helper()
		from, err := l.Owner(ctx, 0)
		if err == nil {
			_, err = l.Acquire(ctx, 0, from, roomlog.Owner{Name: "s1", Boot: "b1"})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if batched() {
		t.Error("the first acquire was a batch")
	}
	if err := l.Release(ctx, 0, 1, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
	if acquire(); batched() {
		t.Error("the acquire after a release was a batch")
	}
	if err := l.Append(ctx, 0, 2, []roomlog.Record{record("go", 1)}); err != nil {
		t.Fatal(err)
	}
	if acquire(); !batched() {
		t.Error("the acquire after an append was not a batch, so it did not verify the owner")
	}
}
