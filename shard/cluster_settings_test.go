package shard

import (
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
)

func TestShorterDefaultRetentionDeletesOnlyAfterItsHold(t *testing.T) {
	t.Parallel()
	log := fortyDayLog(t)
	server, partition := serverOn(t, log, withUptime(2*time.Hour)), membership.Partition("go")
	_, info, err := log.Head(t.Context(), partition, "go")
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name             string
		period           time.Duration
		isStale, isLater bool
		deletes          bool
	}{
		{name: "turned on", period: 20 * aDay},
		{name: "an hour later", period: 20 * aDay, isLater: true, deletes: true},
		{name: "lengthened", period: 30 * aDay, deletes: true},
		{name: "accounts unreadable", period: 30 * aDay, isStale: true},
		{name: "accounts readable", period: 30 * aDay, deletes: true},
		{name: "shortened", period: 10 * aDay},
	} {
		server.eraseSlot <- struct{}{}
		server.SetSettings(Settings{Limits: room.Limits{Retention: step.period}, IsStale: step.isStale})
		if step.isLater {
			later := *server.settings.Load()
			later.heldUntil = later.heldUntil.Add(-retentionHold)
			server.settings.Store(&later)
		}
		scan, err := server.beginExpiry(t.Context(), partition, info, server.retentionPeriod(info))
		<-server.eraseSlot
		if err != nil || (scan != nil) != step.deletes {
			t.Errorf("%s: got the scan %v, %v; want one: %t", step.name, scan, err, step.deletes)
		}
	}
}
