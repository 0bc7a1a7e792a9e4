package room

import (
	"testing"
	"time"

	"positivity-exchange/comms/schedule"
	"positivity-exchange/shard/roomlog"
)

// Each decision counts against the author's limit on changes of settings.
func TestScheduledChangesDecideOnce(t *testing.T) {
	decisions := 0
	decide := func(stored schedule.Entry) (schedule.Entry, error) {
		decisions++
		return stored, nil
	}
	r := Open("@ada", InitialState{}, Limits{})
	for _, change := range r.ScheduledChanges(7, time.Now(), decide, func(error) {}) {
		if _, err := change.Decide(&roomlog.Record{User: "ada"}); err != nil {
			t.Fatal(err)
		}
	}
	if decisions != 1 {
		t.Errorf("got %d decisions, want 1", decisions)
	}
}
