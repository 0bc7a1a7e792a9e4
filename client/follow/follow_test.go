package follow_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const board, personal = "board~k3f9q2x7", "@ada"

func TestPersonalRoomEventsDecideWhichRoomsToFollow(t *testing.T) {
	set := func(key, value string) client.Event {
		return client.Message{Record: comms.Record{Kind: comms.KindMessage, Fields: comms.Fact{Key: key, Value: value}.Fields()}}
	}
	member, invited := comms.FactRoom+board, comms.FactInvited+board
	out := state.State{User: "ada"}
	in := out.Apply(client.Joined{Room: board}).Apply(client.Joined{Room: "go"})
	var nothing follow.Steps
	join, leave := follow.Steps{Join: board}, follow.Steps{Leave: board}
	for name, c := range map[string]struct {
		public bool
		st     state.State
		event  client.Event
		want   follow.Steps
	}{
		"an invitation":                    {false, out, set(invited, "bob"), join},
		"an invitation after leaving":      {false, in.Leave(board), set(invited, "bob"), join},
		"an invitation to a joined room":   {false, in, set(invited, "bob"), nothing},
		"an invitation during the join":    {false, out.Join(board), set(invited, "bob"), nothing},
		"a removed invitation":             {false, out, set(invited, ""), nothing},
		"a member's removed invitation":    {false, in, set(invited, ""), nothing},
		"a join elsewhere":                 {false, out, set(member, "yes"), join},
		"a leave elsewhere":                {false, in, set(member, ""), leave},
		"a leave of an unknown room":       {false, out, set(member, ""), nothing},
		"the echo of a leave":              {false, in.Leave(board), set(member, ""), nothing},
		"the echo of a leave, in a rejoin": {false, in.Leave(board).Join(board), set(member, ""), nothing},
		"another setting":                  {false, in, set(comms.FactUnread+board, ""), nothing},
		"another event":                    {false, in, client.Joined{}, nothing},
		"lost records":                     {false, in, client.Cut{}, follow.Steps{Reload: true}},
		"a public room that is ignored":    {false, out, set("joined.go", "1:0"), nothing},
		"a public room":                    {true, out, set("joined.go", "1:0"), follow.Steps{Join: "go"}},
		"a public room that was left":      {true, in, set("joined.go", "left"), follow.Steps{Leave: "go"}},
		"a public room's removed entry":    {true, in, set("joined.go", ""), follow.Steps{Leave: "go"}},
	} {
		f := follow.Follower{Public: c.public}
		got := f.Apply(personal, c.event, c.st)
		got.IsPersonal, got.Fact = false, comms.Fact{}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
		if got := f.Apply("go", c.event, c.st); got != nothing {
			t.Errorf("%s, in another room: got %+v, want nothing", name, got)
		}
	}
}

func TestIdleIsReportedOnChangeAndAfterRejoin(t *testing.T) {
	var f follow.Follower
	for i, step := range []struct {
		event client.Event
		idle  time.Duration
		isDue bool
	}{
		{client.Joined{}, follow.IdleAfter - 1, false},
		{nil, follow.IdleAfter, true},
		{nil, time.Hour, false},
		{client.FactTold{Clients: 1}, time.Hour, true},
		{client.RoomLink{}, time.Hour, true},
		{nil, 0, true},
		{client.RoomLink{}, time.Second, false},
	} {
		f.Apply(personal, step.event, state.State{})
		away, isDue := f.BeginIdleReport(step.idle)
		if isDue != step.isDue || away != (step.idle >= follow.IdleAfter) {
			t.Errorf("step %d: got away %v and due %v, want due %v", i, away, isDue, step.isDue)
		}
		f.EndIdleReport()
	}
}

func TestUserIsInvitedAgainAfterAFailureOrAfterLeaving(t *testing.T) {
	const room = "ada+bob"
	var f follow.Follower
	got := []bool{f.BeginInvitation(room), f.BeginInvitation(room)}
	f.EndInvitation(room, errors.New("timeout"))
	got = append(got, f.BeginInvitation(room))
	f.EndInvitation(room, nil)
	got = append(got, f.BeginInvitation(room))
	f.Apply(room, client.Presence{Left: []string{"bob"}}, state.State{})
	got = append(got, f.BeginInvitation(room))
	if want := []bool{true, false, true, false, true}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
