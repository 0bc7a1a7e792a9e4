package jetstreamlog

import (
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// Shards read rooms that they do not own before they send a push notification.
func TestFormerOwnerReadsLaterDeletions(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), natstest.Start(t, natstest.Config{}).URL()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	options := Options{URL: url, Cluster: "px", Partitions: 1}
	former, next := mustOpen(t, options), mustOpen(t, options)
	owner, err := former.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	must(err)
	message := record("go", 1)
	message.Epoch = owner.Epoch
	must(former.Append(ctx, 0, owner.Epoch, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}, message}))
	_, _, err = former.Head(ctx, 0, "go") // caches that nothing was ever changed
	must(err)
	must(former.Release(ctx, 0, owner.Epoch, roomlog.Release{}))

	owner, err = next.Owner(ctx, 0)
	must(err)
	owner, err = next.Acquire(ctx, 0, owner, roomlog.Owner{Boot: "b2"})
	must(err)
	must(next.Append(ctx, 0, owner.Epoch, []roomlog.Record{record("go", 2), message.WithText("")}))
	if got, err := former.Read(ctx, 0, "go", 1, 1, 1<<10); err != nil || len(got) != 1 || !got[0].IsDeleted() {
		t.Errorf("got %+v, %v; want the deleted message", got, err)
	}
}
