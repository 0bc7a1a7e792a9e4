package shard

import (
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestRetentionSkipsMisdatedRecords(t *testing.T) {
	t.Parallel()
	now := time.Now()
	times := map[rune]time.Time{'o': now.Add(-20 * aDay), 'r': now.Add(-time.Hour), '0': time.UnixMilli(5), 'f': now.AddDate(1, 0, 0)}
	for dates, want := range map[string]uint64{ // oldest first: old, recent, 1970 or future
		"ofoor": 5,
		"ffor":  4,
		"oofr":  3, // its age is unknown until the next one expires
		"o0or":  4,
		"or0or": 2,
		"orfor": 2,
	} {
		t.Run(dates, func(t *testing.T) {
			t.Parallel()
			log, partition := memlog.NewStore().Open(), membership.Partition("go")
			records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
			for i, date := range dates {
				records = append(records, roomlog.Record{Room: "go", Seq: uint64(i + 1), Kind: roomlog.KindMessage, User: "ada", Time: times[date].UnixMilli(), Content: "hi"})
			}
			own, err := log.Acquire(t.Context(), partition, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "b0"})
			if err == nil {
				err = log.Append(t.Context(), partition, own.Epoch, records)
			}
			if err == nil {
				err = log.Release(t.Context(), partition, own.Epoch, roomlog.Release{})
			}
			if err != nil {
				t.Fatal(err)
			}
			operator := loginOperator(t, serverOn(t, log, withUptime(2*time.Hour)).opts.Listener.Addr().String())
			if code := operator.setFact(comms.FactKeeps, "864000000"); code != "" { // ten days
				t.Fatal(code)
			}
			for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
				switch first := operator.history(comms.History{Room: "go", From: 1, Limit: 1}).First; {
				case first == want:
					return
				case first != 0 || time.Now().After(deadline):
					t.Fatalf("the room begins with #%d, want #%d", first, want)
				}
			}
		})
	}
}
