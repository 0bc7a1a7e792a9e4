package command

import (
	"cmp"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// Leaving a private room ends the membership, which the user cannot undo. A /leave therefore runs only after the user
// has confirmed it. Every other one becomes a /close, which only removes the room from the user's list.

// AsClose returns the /close that replaces an unconfirmed /leave.
func AsClose(leave syntax.Parsed) string { return strings.TrimSpace("/close " + leave.Room) }

func (r Resolver) resolveLeave(line syntax.Parsed) pending.Intent {
	st := r.State
	if line.Room == "" && st.Active == "" && !st.HasNoRooms() { // The room is still opening.
		return pending.Intent{Lookup: pending.AwaitHistory.Of("")}
	}
	room := cmp.Or(st.ResolveRoom(line.Room), st.Active)
	if !st.HasMembership(room) {
		return pending.Intent{Line: AsClose(line)}
	}
	return pending.Intent{Does: st.LeaveQuestion(room), Options: []pending.Option{
		{Label: "Leave " + st.Label(room), Line: "/leave " + room, IsExact: true},
		{Label: "Only hide it, and stay a member", Line: "/close " + room, IsExact: true},
	}}
}

// runLeave runs a confirmed /leave.
func runLeave(p Program, line syntax.Parsed) {
	st := p.State()
	if room := cmp.Or(line.Room, st.Active); st.HasMembership(room) {
		p.SetFact(room, comms.Fact{Key: comms.FactRole + st.User}, "")
	} else {
		runClose(p, line)
	}
}

// runClose runs /close, which cancels no scheduled message.
func runClose(p Program, line syntax.Parsed) {
	st := p.State()
	room := cmp.Or(line.Room, st.Active)
	notice := st.ScheduledAfterLeaving(room)
	p.Leave(room)
	if notice != "" {
		p.Say("%s", notice)
	}
}
