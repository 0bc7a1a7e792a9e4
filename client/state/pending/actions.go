package pending

import (
	"slices"
	"time"

	"positivity-exchange/comms"
)

// Slow mode can delay a message for an hour, and a deletion or a ban must not wait behind it. This file has the table of
// what each of the user's actions waits for. chat.Queue carries it out for all clients.
//
// An action waits only for earlier ones in its room: always for an /unarchive or a change of the same thing, and also
// as follows.
//
//   - A message waits for messages, for edits up to BriefWait, and in the browser for uploads.
//   - An edit, a deletion, a reaction or a vote waits for its own message.
//   - Anything with text waits for a removal from a private room, so that the removed user cannot read the text.
//   - Moderation and settings wait for messages up to BriefWait, so that a warning precedes a ban.
//   - Archiving and leaving wait for everything.

// BriefWait limits a wait that only keeps the usual order, such as that of a warning and a ban.
const BriefWait = 2 * time.Second

// ActionKind is a row of the table. Its value names an earlier action to the user.
type ActionKind string

// The kinds of actions. Messages are in Room.Waiting, and all others in Tracker.Actions.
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

	ActionScheduling   ActionKind = "your scheduled message" // also a change of one
	ActionCancellation ActionKind = "your cancellation"      // of a scheduled message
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

	IsRepeatable bool // Input is a /schedule line that cannot undo another device's change

	Follows []string // the IDs of the room's records that were waiting then
	After   uint64   // the room's newest sequence number then
	Since   time.Time

	Stage     Stage
	Connected time.Duration // for how long the room has been reachable since
}

// Expires reports whether the action may be wrong if it runs late, as moderation and settings may.
func (a *Action) Expires() bool {
	return a.Seq == 0 && !slices.Contains([]ActionKind{ActionUpload, ActionScheduling, ActionCancellation}, a.Kind)
}

// WaitsFor is the table. Both actions are in the same room.
func (a *Action) WaitsFor(earlier *Action) bool {
	switch {
	case a.Kind == ActionFinal, earlier.Kind == ActionUnarchive, a.Key != "" && a.Key == earlier.Key:
		return true
	case earlier.Kind == ActionRemoval:
		return a.HasText()
	case a.Kind == ActionScheduling: // The edit may be that of its note.
		return earlier.Kind == ActionEdit
	case a.Kind == ActionMessage:
		return earlier.Kind == ActionEdit && earlier.Connected < BriefWait
	case a.Kind == ActionSetting, a.Kind == ActionRemoval:
		return earlier.Kind == ActionMessage && a.Connected < BriefWait
	}
	return false
}

// HasText reports whether the action shows new content to the room.
func (a *Action) HasText() bool {
	return slices.Contains([]ActionKind{ActionMessage, ActionEdit, ActionUpload, ActionScheduling}, a.Kind)
}

// Supersedes reports whether an earlier action need not be transmitted any more.
func (a *Action) Supersedes(earlier *Action) bool {
	isSameMessage := a.Room == earlier.Room && a.Seq != 0 && a.Seq == earlier.Seq
	isReplaceable := earlier.Stage == Untransmitted && earlier.Kind != ActionDeletion
	return isSameMessage && isReplaceable && (a.Kind == ActionDeletion || a.Key == earlier.Key)
}
