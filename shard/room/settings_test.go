package room

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// TestRoomRetentionOverridesClusterDefault also checks that the cluster default does not apply to private rooms.
func TestRoomRetentionOverridesClusterDefault(t *testing.T) {
	set := map[string]string{comms.FactKeeps: "7200000"}
	for name, c := range map[string]struct {
		room  string
		set   map[string]string
		all   time.Duration
		hours float64
	}{
		"nobody has set anything":     {"go", nil, 0, 0},
		"an operator has":             {"go", nil, time.Hour, 1},
		"an owner has, too":           {"go", set, time.Hour, 2},
		"an owner has":                {"go", set, 0, 2},
		"an owner has ended it":       {"go", map[string]string{comms.FactKeeps: "0"}, time.Hour, 0},
		"a private room":              {"board~k3f9q2x7", nil, time.Hour, 0},
		"the owner of a private room": {"board~k3f9q2x7", set, time.Hour, 2},
		"talk between two":            {"ada+bob", nil, time.Hour, 0},
		"the names":                   {"@people", nil, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			facts, limits := StoredFacts(c.room, roomlog.RoomInfo{Facts: c.set}), Limits{Retention: c.all}
			if keeps := facts.Retention(limits); keeps.Hours() != c.hours {
				t.Errorf("it keeps messages for %v, want %v hours", keeps, c.hours)
			}
			isListed := func(f comms.Fact) bool { return f.Key == comms.FactKeeps && comms.Keeps(f.Value).Hours() == c.hours }
			if slices.ContainsFunc(facts.SortedList(limits), isListed) != (c.hours > 0 || c.set != nil) {
				t.Errorf("the facts are %v", facts.SortedList(limits))
			}
		})
	}
}

func TestPrivateRetentionCoversOnlyConversations(t *testing.T) {
	limits := Limits{Retention: time.Hour, PrivateRetention: 2 * time.Hour}
	for _, test := range []struct {
		room, own string
		want      time.Duration
	}{
		{"go", "", time.Hour},
		{"board~k3f9q2x7", "", 2 * time.Hour},
		{"board~k3f9q2x7", "0", 0},
		{"ada+bob", "", 2 * time.Hour},
		{"@ada", "", 0},
		{"@people", "", 0},
	} {
		facts := StoredFacts(test.room, roomlog.RoomInfo{Facts: roomlog.WithFact(nil, comms.Fact{Key: comms.FactKeeps, Value: test.own})})
		if got := facts.Retention(limits); got != test.want {
			t.Errorf("%s with its own period %q: got %v, want %v", test.room, test.own, got, test.want)
		}
	}
}
