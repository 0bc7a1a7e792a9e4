package state

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// Slow mode can delay a message for an hour, and a deletion or a ban must not wait behind it. This file has the table of
// what each of the user's actions waits for. chat.Queue carries it out for all clients.

// BriefWait limits a wait that only keeps the usual order, such as that of a warning and a ban.
const BriefWait = 2 * time.Second

// ActionKind is a row of the table. Its value names an earlier action to the user.
type ActionKind string

// The kinds of actions. Messages are in Room.Waiting, and all others in State.Actions.
const (
	ActionMessage   ActionKind = "your message"
	ActionUpload    ActionKind = "your upload"
	ActionEdit      ActionKind = "your edit"
	ActionDeletion  ActionKind = "your deletion"
	ActionReaction  ActionKind = "your reaction" // also a vote
	ActionPin       ActionKind = "your pin"
	ActionSetting   ActionKind = "your last change" // also moderation
	ActionRemoval   ActionKind = "the member's removal"
	ActionSlowOff   ActionKind = "the end of slow mode"
	ActionFinal     ActionKind = "your change of the room" // archiving, deleting or resigning, after which others would fail
	ActionUnarchive ActionKind = "the room to reopen"
)

// Stage is how far an Action has come.
type Stage int

// The stages of an Action.
const (
	Untransmitted Stage = iota
	Transmitted
)

// Action is a change or an upload that has not ended. It is shared, and changed in place.
type Action struct {
	Kind  ActionKind
	Room  string
	Key   string     // what it changes; actions with the same key keep their order
	Seq   uint64     // the message that it changes, or 0
	Fact  comms.Fact // zero unless it sets a fact
	Input NotSent    // what the user has entered, and where

	Follows []string // the IDs of the room's records that were waiting then
	After   uint64   // the room's newest sequence number then
	Since   time.Time

	Stage     Stage
	Connected time.Duration // for how long the room has been reachable since
}

// NewAction returns the action for a line of the active room that sets a fact, which may be in another room.
func (s State) NewAction(room string, fact comms.Fact, line string) *Action {
	a := &Action{Kind: ActionSetting, Room: room, Key: fact.Key, Fact: fact, Input: s.NotSentHere(line), Since: s.Now}
	seqs, _ := fact.Messages()
	reaction, reacts := fact.Reaction()
	user, isRole := roles.UserOf(fact.Key)
	switch {
	case len(seqs) > 0:
		a.Kind, a.Seq = ActionEdit, seqs[len(seqs)-1]
		a.Key = fmt.Sprint(a.Seq)
		if fact.Value == "" {
			a.Kind = ActionDeletion
		}
	case reacts:
		a.Kind, a.Seq, a.Key = ActionReaction, reaction.Seq, fmt.Sprint(reaction.Seq, " ", reaction.Emoji)
	case fact.PinnedMessage() != 0:
		a.Kind, a.Seq = ActionPin, fact.PinnedMessage()
	case fact == comms.Fact{Key: comms.FactArchived}:
		a.Kind = ActionUnarchive
	case fact == comms.Fact{Key: comms.FactSlow}:
		a.Kind = ActionSlowOff
	case fact.Key == comms.FactArchived, fact.Key == comms.FactClosed, isRole && user == s.User:
		a.Kind = ActionFinal
	case isRole && fact.Value == comms.RoleBanned && comms.IsPrivate(room):
		a.Kind = ActionRemoval
	}
	a.Input.Time = s.TimeOf(room, a.Seq)
	return a
}

// Expires reports whether the action may be wrong if it runs late, as moderation and settings may.
func (a *Action) Expires() bool { return a.Seq == 0 && a.Kind != ActionUpload }

// waitsFor is the table. Both actions are in the same room.
func (a *Action) waitsFor(earlier *Action) bool {
	switch {
	case a.Kind == ActionFinal, earlier.Kind == ActionUnarchive, a.Key != "" && a.Key == earlier.Key:
		return true
	case earlier.Kind == ActionRemoval:
		return a.HasText()
	case a.Kind == ActionMessage:
		return earlier.Kind == ActionEdit && earlier.Connected < BriefWait
	case a.Kind == ActionSetting, a.Kind == ActionRemoval:
		return earlier.Kind == ActionMessage && a.Connected < BriefWait
	}
	return false
}

// HasText reports whether the action shows new content to the room.
func (a *Action) HasText() bool {
	return a.Kind == ActionMessage || a.Kind == ActionEdit || a.Kind == ActionUpload
}

// Supersedes reports whether an earlier action need not be transmitted any more.
func (a *Action) Supersedes(earlier *Action) bool {
	isSameMessage := a.Room == earlier.Room && a.Seq != 0 && a.Seq == earlier.Seq
	isReplaceable := earlier.Stage == Untransmitted && earlier.Kind != ActionDeletion
	return isSameMessage && isReplaceable && (a.Kind == ActionDeletion || a.Key == earlier.Key)
}

// Obstacle returns the kind of the earlier action that one of State.Actions waits for, or "".
func (s State) Obstacle(a *Action) ActionKind {
	for _, earlier := range s.Actions[:slices.Index(s.Actions, a)] {
		if earlier.Room == a.Room && a.waitsFor(earlier) {
			return earlier.Kind
		}
	}
	r := s.Room(a.Room)
	if r != nil && slices.ContainsFunc(a.Follows, r.IsSending) && a.waitsFor(&Action{Kind: ActionMessage}) {
		return ActionMessage
	}
	return ""
}

// messageObstacle is like Obstacle, for a room's record with an ID.
func (s State) messageObstacle(room, id string) ActionKind {
	message := &Action{Kind: ActionMessage}
	for _, a := range s.Actions {
		if a.Room == room && !slices.Contains(a.Follows, MessageID(id)) && message.waitsFor(a) {
			return a.Kind
		}
	}
	return ""
}

// WithAction appends an action. A change that has waited for its message precedes an archiving that has done so too.
func (s State) WithAction(a *Action) State {
	if s.Room(a.Room) == nil {
		s.Actions = append(slices.Clip(s.Actions), a)
		return s
	}
	target, _ := s.Room(a.Room).MessageOf(a.Seq)
	at := slices.IndexFunc(s.Actions, func(other *Action) bool {
		return other.Kind == ActionFinal && other.Stage == Untransmitted && slices.Contains(other.Follows, MessageID(target.ID))
	})
	if at < 0 {
		at = len(s.Actions)
	}
	s.Actions = slices.Insert(slices.Clone(s.Actions), at, a)
	return s.Update(a.Room, func(r *Room) {
		a.After = r.Last
		for _, l := range r.Waiting {
			if l.Mark != Failed {
				a.Follows = append(a.Follows, MessageID(l.ID))
			}
		}
		if seqs, _ := a.Fact.Messages(); a.Kind == ActionDeletion {
			for _, seq := range seqs {
				r.DeletedHere = r.DeletedHere.Add(seq, seq)
			}
		}
	})
}

// ActionsIn returns a room's actions, oldest first.
func (s State) ActionsIn(room string) []*Action {
	return slices.DeleteFunc(slices.Clone(s.Actions), func(a *Action) bool { return a.Room != room })
}

// ErrNotRemoved explains why text is withheld.
var ErrNotRemoved = errors.New("a member whom you wanted to remove may still read this room")

// Withheld returns the failures of the messages that wait for a removal which has not succeeded.
func (s State) Withheld(removal *Action) (failures []client.SendFailed) {
	if r := s.Room(removal.Room); r != nil {
		for _, l := range r.Unposted() {
			if !slices.Contains(removal.Follows, MessageID(l.ID)) {
				failures = append(failures, client.SendFailed{Room: r.Name, ID: l.ID, Err: ErrNotRemoved})
			}
		}
	}
	return failures
}

// HasUnsentRemoval reports whether NotSent has a ban from a private room.
func (s State) HasUnsentRemoval(room string) bool {
	return comms.IsPrivate(room) && slices.ContainsFunc(s.NotSent, func(one NotSent) bool {
		line, _ := syntax.Parse(one.Line)
		return one.Room == room && line.Command == "ban"
	})
}

// withActionsInterrupted returns the state as it would be if no action ended any more.
func (s State) withActionsInterrupted() State {
	if s.Browser { // The page keeps its own lines.
		return s
	}
	var removingIn Names
	for _, a := range s.Actions {
		saved := a.Input
		saved.Unsure = a.Stage == Transmitted && a.Kind != ActionUpload
		if isWithheld := a.HasText() && removingIn.Has(a.Room); a.Seq != 0 && !isWithheld {
			saved.Change = a.Fact
		}
		if a.Kind == ActionRemoval {
			removingIn = removingIn.With(a.Room)
			for _, failure := range s.Withheld(a) {
				s = s.Apply(failure)
			}
		}
		s.NotSent = append(slices.Clone(s.NotSent), saved)
	}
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
	isBusy := len(s.ActionsIn(room)) > 0 || (r != nil && slices.ContainsFunc(r.Waiting, needsResponse))
	return !isBusy || !s.IsReachable(room)
}

// MayLeave is like IsSettled, but also requires a connection if a message waits.
func (s State) MayLeave(room string) bool {
	r := s.Room(room)
	awaitsConnection := r != nil && r.HasPending() && !s.IsReachable(room)
	return s.IsSettled(room) && !awaitsConnection
}

// WaitText tells why an action has not ended. It returns "" at first, because most actions end at once.
func (s State) WaitText(a *Action) string {
	switch obstacle := s.Obstacle(a); {
	case s.Now.Sub(a.Since) < markAfter:
		return ""
	case !s.IsReachable(a.Room):
		return "waits for the connection"
	case a.Stage == Transmitted && a.Kind == ActionUpload:
		return "uploading"
	case a.Stage == Transmitted, obstacle == "":
		return "waits for the server"
	case a.Kind == ActionFinal && a.Connected >= BriefWait:
		return "waits for " + string(obstacle) + "; /retry runs it now"
	default:
		return "waits for " + string(obstacle)
	}
}
