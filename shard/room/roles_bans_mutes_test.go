package room

import (
	"maps"
	"regexp"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// describe returns bob's stored facts: the role, "until" if it has an end, and the status without times.
func describe(f *Facts) string {
	text := f.role("bob")
	if f.Set["until.bob"] != "" {
		text += " until"
	}
	if status := f.Set["status.bob"]; status != "" {
		text += " (" + regexp.MustCompile(`\d`).ReplaceAllString(status, "") + ")"
	}
	return text
}

// TestRoleAndSanctionAreIndependent plays scenarios in which x is bob, and compares his facts afterwards.
func TestRoleAndSanctionAreIndependent(t *testing.T) {
	const minute = " store minute store "
	for name, c := range map[string][2]string{
		"a mute suspends the role":              {"o=bob:owner o=bob:muted", "muted (muted owner)"},
		"a timed mute restores ownership":       {"o=bob:owner o=bob:muted o=until.bob:30s" + minute, "owner"},
		"a timed ban restores membership":       {"o=bob:member o=bob:banned o=until.bob:30s" + minute, "member"},
		"unmute keeps the role":                 {"o=bob:member o=bob:muted o=bob:unmute o=bob:unmute", "member"},
		"unban keeps the role":                  {"o=bob:owner o=bob:banned o=bob:unban o=bob:unban", "owner"},
		"unban leaves a mute":                   {"o=bob:muted o=bob:unban", "muted"},
		"unmute leaves a ban":                   {"o=bob:muted o=bob:banned o=bob:unmute", "banned"},
		"a mute leaves a ban":                   {"o=bob:banned o=bob:muted", "banned (banned muted mute-last)"},
		"a timed mute leaves a permanent ban":   {"o=bob:banned o=bob:muted o=until.bob:30s o=until.bob:31s" + minute, "banned"},
		"and is over when that is lifted":       {"o=bob:banned o=bob:muted o=until.bob:30s" + minute + "o=bob:unban", ""},
		"a mute leaves the end of a ban":        {"o=bob:banned o=until.bob:30s o=bob:muted" + minute, "muted"},
		"a timed ban leaves a permanent mute":   {"o=bob:member o=bob:muted o=bob:banned o=until.bob:30s" + minute, "muted (muted member)"},
		"a timed mute outlasts a ban":           {"o=bob:muted o=until.bob:90s o=bob:banned o=until.bob:30s" + minute, "muted until"},
		"and then ends":                         {"o=bob:member o=bob:muted o=until.bob:90s o=bob:banned o=until.bob:30s" + minute + minute, "member"},
		"a second ban is the one that is timed": {"o=bob:banned o=bob:muted o=bob:banned o=until.bob:30s" + minute, "muted"},
		"a role leaves a mute and its end":      {"o=bob:muted o=until.bob:30s o=bob:member", "muted until (muted member)"},
		"a role leaves a ban":                   {"o=bob:banned o=bob:owner", "banned (banned owner)"},
		"none removes everything":               {"o=bob:owner o=bob:muted o=bob:banned o=until.bob:30s o=bob:", ""},
		"a muted user changes nothing":          {"o=bob:muted x=bob: x=bob:unmute x=bob:member x=until.bob:1s" + minute, "muted"},
		"a muted owner changes nothing":         {"o=bob:owner o=bob:muted x=bob:unmute x=bob:member x=until.bob:1s" + minute, "muted (muted owner)"},
		"dropping a role leaves the mute":       {"o=bob:member o=bob:muted o=until.bob:30s x=bob: x=bob:", "muted until"},
		"a banned user changes nothing":         {"o=bob:member o=bob:banned x=bob: x=bob:unban", "banned (banned member)"},
		"a muted last owner stays one":          {"o=bob:owner o=bob:muted x=bob:", "muted (muted owner)"},
		"a muted owner leaves another":          {"o=ada:owner o=bob:owner a=bob:muted x=bob:", "muted"},
		"a banned owner is no successor":        {"o=ada:owner o=bob:owner x=ada:banned x=bob:", "owner"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, Limits{})
			told := s.play(c[0] + " store")
			if got := describe(s.room.Facts()); got != c[1] {
				t.Errorf("%s: got %q, want %q, after %s", c[0], got, c[1], told)
			}
			var replayed Facts
			for i := range s.log {
				replayed.add(&s.log[i])
			}
			if !maps.Equal(replayed.Set, s.room.Facts().Set) {
				t.Errorf("the records give %v, want %v", replayed.Set, s.room.Facts().Set)
			}
		})
	}
}

func TestHistoryNamesTheRemainingSanction(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"unban": {"o=bob:muted o=bob:banned o=bob:unban store", "[muted bob] [banned bob] [lifted the ban on bob; bob is still muted]"},
		"mute":  {"o=bob:banned o=bob:muted o=bob:unmute store", "[banned bob] [muted bob; bob is still banned] [unmuted bob; bob is still banned]"},
		"drop":  {"o=bob:member o=bob:muted x=bob: x=bob: store", "[made bob a member of the room] [muted bob] [gave up the member role; bob is still muted] x!"},
	})
}

// TestBanInPrivateRoom checks that only a new invitation leads back in, also if the stored ban has kept the role.
func TestBanInPrivateRoom(t *testing.T) {
	bob := &Person{User: "bob", Key: "B"}
	for steps, wantIn := range map[string]bool{"": false, "o=bob:": false, "minute": false, "o=bob:unban": false, "o=bob:member": true} {
		for _, storedStatus := range []string{"", "banned member", "banned owner delegated"} {
			s := newScenario(t, Limits{})
			s.room = Open("board~k3f9q2x7", InitialState{}, Limits{})
			s.play("o=bob:member o=bob:banned o=until.bob:30s store")
			if status := s.room.Facts().Set["status.bob"]; status != "" {
				t.Errorf("the ban has kept the status %q", status)
			}
			facts := roomlog.WithFact(maps.Clone(s.room.Facts().Set), comms.Fact{Key: "status.bob", Value: storedStatus})
			s.room = Open("board~k3f9q2x7", InitialState{Info: roomlog.RoomInfo{Facts: facts}}, Limits{})
			if s.room.Facts().WithoutExpiredSanctions(s.now.Add(time.Minute)).Allowed(bob, ActHistory) == nil {
				t.Errorf("%q: bob reads before the expiry is stored", storedStatus)
			}
			s.play(steps + " store")
			if err := s.room.Facts().Allowed(bob, ActJoin); (err == nil) != wantIn {
				t.Errorf("%q, after %q: got %v, want access: %t", storedStatus, steps, err, wantIn)
			}
		}
	}
}

// TestStatusLeftByOlderShardIsIgnored covers a rollback: older shards change the role and do not know the status.
func TestStatusLeftByOlderShardIsIgnored(t *testing.T) {
	for steps, role := range map[string]string{"o=bob:muted o=bob:unmute": "", "o=bob:unmute": comms.RoleMuted, "o=bob:": ""} {
		facts := roomlog.WithFact(nil, comms.Fact{Key: "role.bob", Value: role})
		facts = roomlog.WithFact(facts, comms.Fact{Key: "status.bob", Value: "banned owner"})
		s := newScenario(t, Limits{})
		s.room = Open("go", InitialState{Info: roomlog.RoomInfo{Facts: facts}}, Limits{})
		if s.play(steps + " store"); len(s.room.Facts().Set) != 0 {
			t.Errorf("%s: got %v, want no facts", steps, s.room.Facts().Set)
		}
	}
}

// TestWhoMayClose plays scenarios in which i is ada with the powers of an appointed operator. Then bob tries to close
// the room.
func TestWhoMayClose(t *testing.T) {
	for steps, want := range map[string]bool{
		"o=bob:owner":                                          true,
		"o=ada:owner a=bob:owner":                              true,
		"o=bob:owner i=bob:owner":                              true,
		"o=bob:owner i=ada:owner a=bob:owner":                  true,
		"o=bob:owner i=bob:banned i=bob:unban":                 true,
		"o=bob:owner i=bob:muted i=bob:owner i=bob:unmute":     true,
		"i=bob:owner o=bob:owner":                              true,
		"i=bob:owner":                                          false,
		"i=bob:owner x=bob:owner":                              false,
		"i=ada:owner a=bob:owner":                              false,
		"i=ada:owner a=cem:owner y=bob:owner":                  false,
		"i=bob:owner x=ada:owner x=bob: a=bob:owner":           false,
		"o=bob:owner i=bob:member i=bob:owner":                 false,
		"i=bob:owner o=bob:banned o=bob:unban":                 false,
		"i=bob:muted i=bob:owner o=bob:unmute":                 false,
		"o=ada:owner o=ada:muted i=bob:owner":                  false,
		"i=bob:owner o=bob:muted o=until.bob:30s store minute": false,
		"o=bob:owner o=bob:muted":                              false,
	} {
		s := newScenario(t, Limits{})
		s.users['i'] = &Person{User: "ada", Key: "key of ada", Handle: byte('i'), Operator: true, Standing: s}
		told := s.play(steps + " store x=closed:yes store")
		if got := s.room.Facts().Closed(); got != want {
			t.Errorf("%s: closed: %t, want %t, after %s", steps, got, want, told)
		}
	}
}
