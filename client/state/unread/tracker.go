// Package unread tracks which records of one room a user has seen. It knows sequence numbers only: client/state decides
// what each record means, and calls the transition that describes what has happened.
//
// Its guarantee is that a record which addresses the user, or may do so, stays unseen in [Tracker.Mark] until it has been
// displayed, dismissed or removed. Read tracker.go first, then transitions.go.
package unread

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// Tracker is the unread state of one room. The zero value has seen no records. Transitions never write to memory that
// a copy shares, so a copy is a snapshot.
type Tracker struct {
	read    uint64 // newest record displayed in the room; everything after it is unread
	counted uint64 // newest record that has been counted as seen or unseen; at least read

	// unseen holds the messages that make the room unread and were never displayed. Any at or before read are messages
	// that the user jumped over. Missed records are included until they have been checked.
	unseen        comms.Spans
	estimatedFrom uint64 // from here on, unseen includes other records too; 0 if it is exact
	// before holds the messages from before the user joined that were never displayed. This client does not count them
	// as unread, but the user's other clients may.
	before    comms.Spans
	seenAhead comms.Spans // the messages after read that were displayed, as in a thread

	items     []comms.UnreadItem // the unseen records that address the user, in ascending order
	unchecked comms.Spans        // the unseen records about which the shard must be asked
	checking  comms.Spans        // the unseen records about which it is being asked

	firstShown, lastShown comms.Spans // the unseen records for the user whose first or last line was displayed

	awaitsFrom uint64      // the user has not acted since this record arrived; 0 if the user has
	held       comms.Spans // the records for the user that were displayed meanwhile
	leftUnread bool

	epoch uint64
	kept  comms.Position
}

// Read returns the read position, after which everything is unread.
func (t *Tracker) Read() uint64 { return t.read }

// Unseen returns the unread messages, and those before the read position that the user has jumped over.
func (t *Tracker) Unseen() comms.Spans { return t.unseen }

// Unread counts the messages that have arrived since the user last viewed the room.
func (t *Tracker) Unread() int { return t.unseen.Count(t.read+1, comms.MaxSeq) }

// FirstUnread returns the first message after the read position, or 0 if there is none.
func (t *Tracker) FirstUnread() uint64 {
	return t.unseen.Within(comms.Span{t.read + 1, comms.MaxSeq}).First()
}

// Items returns the unseen records that address the user, in ascending order. The caller must not modify them.
func (t *Tracker) Items() []comms.UnreadItem { return t.items }

// HasUnseen reports whether marking the room as read would change anything that the user sees.
func (t *Tracker) HasUnseen() bool { return len(t.unseen) > 0 || len(t.items) > 0 }

// SeenAhead returns the messages after the read position that were displayed, as in a thread, and are not held.
func (t *Tracker) SeenAhead() comms.Spans { return t.seenAhead.Without(t.held...) }

// AwaitsUser reports whether AwaitUser is in effect.
func (t *Tracker) AwaitsUser() bool { return t.awaitsFrom != 0 }

// HoldsMarks reports whether Acknowledge would let the user's other clients count more as seen.
func (t *Tracker) HoldsMarks() bool { return len(t.held) > 0 }

// LeftUnread reports whether MarkUnread is in effect. The caller must then count nothing as displayed.
func (t *Tracker) LeftUnread() bool { return t.leftUnread }

// Mark returns the read position, in which held records are unseen. Unlike in SharedMark, the messages from before the
// user joined count as seen.
func (t *Tracker) Mark() comms.Mark {
	unseen := t.unseen.Union(slices.Concat(t.unchecked, t.checking, t.held, t.itemSeqs(anyItem))...)
	return comms.Mark{Read: t.read, Unseen: unseen.Common(comms.Spans{{1, t.read}})}
}

// SharedMark returns the read position for the user's other clients; ok is false if there is nothing to share.
func (t *Tracker) SharedMark() (mark comms.Mark, ok bool) {
	if t.kept.Epoch != 0 || t.before.Count(1, t.read) == int(t.read) {
		return mark, false
	}
	mark = t.Mark()
	mark.Unseen = mark.Unseen.Union(t.before...).Common(comms.Spans{{1, t.read}})
	return mark, true
}

// SamePosition reports whether t and a later version of it have the same read position, and agree on what is still
// unseen up to it. It ignores unread messages after that position, and held records.
func (t *Tracker) SamePosition(other *Tracker) bool {
	unseen := func(t *Tracker) (counts [3]int) {
		for _, item := range t.items {
			if item.Seq <= t.read {
				counts[0]++
			}
		}
		counts[1], counts[2] = t.unseen.Count(1, t.read), t.unchecked.Count(1, t.read)+t.checking.Count(1, t.read)
		return counts
	}
	return t.read == other.read && unseen(t) == unseen(other) &&
		slices.Equal(t.before, other.before) && slices.Equal(t.seenAhead, other.seenAhead)
}

// Saved is what a client keeps of a Tracker across restarts.
type Saved struct {
	comms.Mark
	Before comms.Spans // like Unseen, for messages from before the user joined
	Epoch  uint64      // see Tracker.Kept
}

// Saved returns the state to keep.
func (t *Tracker) Saved() Saved {
	saved := Saved{Mark: t.Mark(), Before: t.before}
	if t.read > 0 {
		saved.Epoch = cmp.Or(t.kept.Epoch, t.epoch)
	}
	return saved
}

// Restore returns the tracker for a saved state, which may have been edited.
func Restore(saved Saved) Tracker {
	checked := func(spans comms.Spans) comms.Spans { return spans.Union().Common(comms.Spans{{1, saved.Read}}) }
	t := Tracker{read: saved.Read, counted: saved.Read, unseen: checked(saved.Unseen), before: checked(saved.Before)}
	t.epoch, t.kept = saved.Epoch, comms.Position{Seq: saved.Read, Epoch: saved.Epoch}
	t.Uncheck(t.unseen...)
	return t
}

// Epoch returns the epoch of the newest record that this client has received.
func (t *Tracker) Epoch() uint64 { return t.epoch }

// Kept returns a read position that a device has kept, with the newest epoch at that time, until it is known not to
// cover the reused numbers of lost records. Meanwhile there is no SharedMark. Afterwards its epoch is 0.
func (t *Tracker) Kept() comms.Position { return t.kept }

// SetKept starts the verification of a kept read position; see Kept.
func (t *Tracker) SetKept(kept comms.Position) { t.kept = kept }

// ConfirmKept ends the verification of Kept, which has shown that the records up to valid are those that were read.
// If it reports a loss, call Miss for the later records.
func (t *Tracker) ConfirmKept(valid uint64) (isLost bool) {
	isLost = valid < t.kept.Seq
	if isLost {
		t.LoseAfter(valid)
	}
	t.kept = comms.Position{}
	return isLost
}
