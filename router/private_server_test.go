package router

import "testing"

func TestHideRoomNames(t *testing.T) {
	for text, want := range map[string]string{
		"rooms cannot be read: room plans lacks records 3 to 9": "rooms cannot be read: room (hidden) lacks records 3 to 9",
		"the newest record of room plans-2 is unreadable":       "the newest record of room (hidden) is unreadable",
		"room plans: disk full in #other":                       "room (hidden): disk full in #(hidden)",
		"the shard cannot write its heartbeats: no answer":      "the shard cannot write its heartbeats: no answer",
		"no room can be written to":                             "no room can be written to",
	} {
		if got := hideRoomNames(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
