package state

import (
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// What an action waits for also depends on its room's messages and connection. This file applies the table in
// pending/actions.go to them.

// NewAction returns the action for a line of the active room that sets a fact, which may be in another room.
func (s State) NewAction(room string, fact comms.Fact, line string) *pending.Action {
	a := &pending.Action{Kind: pending.ActionSetting, Room: room, Key: fact.Key, Fact: fact, Input: s.NotSentHere(line), Since: s.Now}
	seqs, _ := fact.Messages()
	reaction, reacts := fact.Reaction()
	user, isRole := roles.UserOf(fact.Key)
	switch {
	case len(seqs) > 0:
		a.Kind, a.Seq = pending.ActionEdit, seqs[len(seqs)-1]
		a.Key = fmt.Sprint(a.Seq)
		if fact.Value == "" {
			a.Kind = pending.ActionDeletion
		}
	case reacts:
		a.Kind, a.Seq, a.Key = pending.ActionReaction, reaction.Seq, fmt.Sprint(reaction.Seq, " ", reaction.Emoji)
	case fact.PinnedMessage() != 0:
		a.Kind, a.Seq = pending.ActionPin, fact.PinnedMessage()
	case fact == comms.Fact{Key: comms.FactArchived}:
		a.Kind = pending.ActionUnarchive
	case fact == comms.Fact{Key: comms.FactSlow}:
		a.Kind = pending.ActionSlowOff
	case fact.Key == comms.FactArchived, fact.Key == comms.FactClosed, isRole && user == s.User:
		a.Kind = pending.ActionFinal
	case isRole && (fact.Value == comms.RoleBanned || fact.Value == "") && comms.IsPrivate(room):
		a.Kind = pending.ActionRemoval
	}
	a.Input.Time = s.TimeOf(room, a.Seq)
	return a
}

// Obstacle returns the kind of the earlier action that a pending action waits for, or "".
func (s State) Obstacle(a *pending.Action) pending.ActionKind {
	for _, earlier := range s.Pending.Actions()[:slices.Index(s.Pending.Actions(), a)] {
		if earlier.Room == a.Room && a.WaitsFor(earlier) {
			return earlier.Kind
		}
	}
	r := s.Room(a.Room)
	if r != nil && slices.ContainsFunc(a.Follows, r.IsSending) && a.WaitsFor(&pending.Action{Kind: pending.ActionMessage}) {
		return pending.ActionMessage
	}
	return ""
}

// messageObstacle is like Obstacle, for a room's record with an ID.
func (s State) messageObstacle(room, id string) pending.ActionKind {
	message := &pending.Action{Kind: pending.ActionMessage}
	for _, a := range s.Pending.Actions() {
		if a.Room == room && !slices.Contains(a.Follows, MessageID(id)) && message.WaitsFor(a) {
			return a.Kind
		}
	}
	return ""
}

// WithAction adds an action, and records which of its room's messages it follows.
func (s State) WithAction(a *pending.Action) State {
	if s.Room(a.Room) == nil {
		s.Pending.AddAction(a, "")
		return s
	}
	target, _ := s.Room(a.Room).MessageOf(a.Seq)
	s.Pending.AddAction(a, MessageID(target.ID))
	return s.Update(a.Room, func(r *Room) {
		a.After = r.Last
		for _, l := range r.Waiting {
			if l.Mark != Failed {
				a.Follows = append(a.Follows, MessageID(l.ID))
			}
		}
		if seqs, _ := a.Fact.Messages(); a.Kind == pending.ActionDeletion {
			for _, seq := range seqs {
				r.DeletedHere = r.DeletedHere.Add(seq, seq)
			}
		}
	})
}

// ErrNotRemoved explains why text is withheld.
var ErrNotRemoved = errors.New("a member whom you wanted to remove may still read this room")

// Withheld returns the failures of the messages that wait for a removal which has not succeeded.
func (s State) Withheld(removal *pending.Action) (failures []client.SendFailed) {
	if r := s.Room(removal.Room); r != nil {
		for _, l := range r.Unposted() {
			if !slices.Contains(removal.Follows, MessageID(l.ID)) {
				failures = append(failures, client.SendFailed{Room: r.Name, ID: l.ID, Err: ErrNotRemoved})
			}
		}
	}
	return failures
}

// withActionsInterrupted returns the state as it would be if no action ended any more.
func (s State) withActionsInterrupted() State {
	if s.Browser { // The page keeps its own lines.
		return s
	}
	for _, a := range s.Pending.Actions() {
		if a.Kind == pending.ActionRemoval {
			for _, failure := range s.Withheld(a) {
				s = s.Apply(failure)
			}
		}
	}
	s.Pending.Keep(s.Pending.InterruptedActions()...)
	return s
}

// IsReachable reports whether a request for a room would be transmitted now.
func (s State) IsReachable(room string) bool {
	if r := s.Room(room); r != nil && r.Joined {
		return r.Link.State != client.LinkReconnecting
	}
	return s.Router.Up
}

// IsSettled reports whether leaving a room would abandon nothing that a short wait can finish.
func (s State) IsSettled(room string) bool {
	r := s.Room(room)
	needsResponse := func(l Line) bool { return l.Mark == Queued && (l.HasChange || l.isProbe()) }
	isBusy := len(s.Pending.ActionsIn(room)) > 0 || (r != nil && slices.ContainsFunc(r.Waiting, needsResponse))
	return !isBusy || !s.IsReachable(room)
}

// MayLeave is like IsSettled, but also requires a connection if a message waits.
func (s State) MayLeave(room string) bool {
	r := s.Room(room)
	awaitsConnection := r != nil && r.HasPending() && !s.IsReachable(room)
	return s.IsSettled(room) && !awaitsConnection
}

// WaitText tells why an action has not ended. It returns "" at first, because most actions end at once.
func (s State) WaitText(a *pending.Action) string {
	switch obstacle := s.Obstacle(a); {
	case s.Now.Sub(a.Since) < markAfter:
		return ""
	case !s.IsReachable(a.Room):
		return "waits for the connection"
	case a.Stage == pending.Transmitted && a.Kind == pending.ActionUpload:
		return "uploading"
	case a.Stage == pending.Transmitted, obstacle == "":
		return "waits for the server"
	case a.Kind == pending.ActionFinal && a.Connected >= pending.BriefWait:
		return "waits for " + string(obstacle) + "; /retry runs it now"
	default:
		return "waits for " + string(obstacle)
	}
}
