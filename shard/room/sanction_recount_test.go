package room

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

func TestMuteKeepsItsDurationWhenTheClockIsSetBack(t *testing.T) {
	const year, length = 365 * 24 * time.Hour, 10 * time.Minute
	for name, test := range map[string]struct {
		clock []time.Duration // relative to when the mute was set; the room is reopened after each reading
		want  string
	}{
		"at the step":                  {[]time.Duration{-year}, comms.RoleMuted},
		"just before the end":          {[]time.Duration{-year, -year + length - time.Second}, comms.RoleMuted},
		"after the duration":           {[]time.Duration{-year, -year + length}, ""},
		"a slow clock is corrected":    {[]time.Duration{-year, time.Minute}, comms.RoleMuted},
		"it is nearly corrected":       {[]time.Duration{-year, -time.Hour}, comms.RoleMuted},
		"the stored end still applies": {[]time.Duration{-year, length}, ""},
	} {
		r := newHereRoom(5)
		setAt := r.now
		limit := comms.Fact{Key: "until.bob", Value: fmt.Sprint(setAt.Add(length).UnixMilli())}
		record := roomlog.Record{Seq: 1, Kind: roomlog.KindSet, Time: setAt.UnixMilli(), Content: roomlog.SetContent("will unmute", limit)}
		past := InitialState{Head: roomlog.Position{Seq: 1}, Tail: []*Message{{Record: record}}}
		past.Info.Facts = map[string]string{"role.bob": comms.RoleMuted, limit.Key: limit.Value}
		for _, reading := range test.clock {
			r.Room, r.now = Open("go", past, Limits{}), setAt.Add(reading)
			r.ExpireSanctions(r.now)
			r.commit(nil)
			if r.HasSanctionsDue(r.now) {
				t.Errorf("%s: the room would store another record", name)
			}
			past = InitialState{Head: r.Head(), Info: roomlog.RoomInfo{Facts: r.facts.Set}}
		}
		if got := r.facts.role("bob"); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
