package unread

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// maxUnseenRanges limits the ranges of Tracker.unseen on each side of the read position.
const maxUnseenRanges = 128

// StartAfter starts tracking after record seq. Earlier messages count as read.
func (t *Tracker) StartAfter(seq uint64) {
	t.forget(comms.Span{1, comms.MaxSeq})
	t.read, t.counted, t.before = seq, seq, comms.Spans(nil).Add(1, seq)
}

// StartEarlier corrects StartAfter, because the user had already joined after record seq. It reports whether that has
// made anything unread.
func (t *Tracker) StartEarlier(seq uint64) bool {
	later := t.before.Within(comms.Span{seq + 1, comms.MaxSeq})
	if len(later) == 0 {
		return false
	}
	t.seenAhead = t.seenAhead.Union(t.Mark().Seen().Without(t.before...).Without(comms.Span{1, seq})...)
	t.read, t.before, t.unseen = min(t.read, seq), t.before.Without(later...), t.unseen.Union(later...)
	t.Uncheck(later...)
	return true
}

// Connect records the room's newest record at a join. Another client may have read records that storage has since lost.
func (t *Tracker) Connect(head comms.Position) {
	t.LoseAfter(head.Seq)
	t.epoch = head.Epoch
	if t.epoch <= t.kept.Epoch {
		t.kept = comms.Position{}
	}
}

// Arrive counts a record that has arrived live, and reports whether it is new: a read position from another client may
// have covered it already. isNews means that the record makes the room unread, and isWatched that the user is looking at
// the room's end.
func (t *Tracker) Arrive(at comms.Position, isNews, isWatched bool) (isNew bool) {
	isNew = at.Seq > t.counted && !t.seenAhead.Overlaps(at.Seq, at.Seq)
	isNews = isNews && isNew
	t.counted, t.epoch = max(t.counted, at.Seq), max(t.epoch, at.Epoch)
	if isWatched || t.Unread() == 0 && !isNews {
		t.ReadTo(at.Seq)
	}
	if isNews {
		t.unseen = t.unseen.Union(comms.Span{at.Seq, at.Seq})
		t.limitUnseen()
	}
	return isNew
}

// Miss counts the records from first to last that did not arrive live, unless they have been counted. It returns the
// number after the records that had been.
func (t *Tracker) Miss(first, last uint64) (next uint64) {
	next = t.counted + 1
	missed := comms.Spans{}.Union(comms.Span{max(next, first), last}).Without(t.seenAhead...)
	t.unseen, t.counted = t.unseen.Union(missed...), max(t.counted, last)
	t.Uncheck(missed...)
	return next
}

// Uncount removes a record that has turned out to be no news from the unread messages. It may still address the user.
func (t *Tracker) Uncount(seq uint64) {
	t.unseen = t.unseen.Without(comms.Span{seq, seq})
	t.advanceIfRead()
}

// ReadTo advances the read position. Messages that were never displayed stay unseen.
func (t *Tracker) ReadTo(seq uint64) { t.read, t.counted = max(t.read, seq), max(t.counted, seq) }

// UnseenAmong returns the records that displaying the given messages would mark as seen.
func (t *Tracker) UnseenAmong(messages []uint64) comms.Spans {
	seqs := t.itemSeqs(func(item comms.UnreadItem) bool { return slices.Contains(messages, item.Message) })
	for _, seq := range messages {
		if t.IsUnchecked(seq) || t.unseen.Overlaps(seq, seq) || t.before.Overlaps(seq, seq) {
			seqs = append(seqs, comms.Span{seq, seq})
		}
	}
	return seqs.Union()
}

// ForUserAmong is like UnseenAmong, for the records that address the user or may do so.
func (t *Tracker) ForUserAmong(messages []uint64) comms.Spans {
	return t.UnseenAmong(messages).Common(t.mayBeForUser())
}

// Glimpse records the messages whose first line was displayed, and those whose last line was. It returns the unseen
// records for the user of which both have been displayed by now.
func (t *Tracker) Glimpse(first, last []uint64) (complete comms.Spans) {
	t.firstShown = t.firstShown.Union(t.ForUserAmong(first)...)
	t.lastShown = t.lastShown.Union(t.ForUserAmong(last)...)
	return t.firstShown.Common(t.lastShown)
}

// Display records that messages were displayed in the room, which moves the read position past earlier ones.
func (t *Tracker) Display(messages []uint64) {
	t.ReadTo(min(slices.Max(messages), t.counted))
	t.DisplayInThread(messages)
}

// DisplayInThread records that messages were displayed, and leaves earlier ones unread.
func (t *Tracker) DisplayInThread(messages []uint64) {
	seen := t.UnseenAmong(messages)
	if t.AwaitsUser() {
		t.held = t.held.Union(seen.Within(t.mayBeForUser()...).Within(comms.Span{t.awaitsFrom, comms.MaxSeq})...)
	}
	t.See(seen)
}

// AwaitUser holds the records from first on that may address the user, until Acknowledge. Displaying a held record
// clears its mark on this client only, because the screen may be unattended.
func (t *Tracker) AwaitUser(first uint64) { t.awaitsFrom = min(first, cmp.Or(t.awaitsFrom, first)) }

// Acknowledge records an action of the user, which shows that the screen is attended. The held records that have left
// the screen before that become unseen again.
func (t *Tracker) Acknowledge(isOnScreen func(seq uint64) bool) {
	for _, span := range t.held {
		for seq := span[0]; seq <= span[1]; seq++ {
			if !isOnScreen(seq) {
				t.unsee(comms.Span{seq, seq})
			}
		}
	}
	t.awaitsFrom, t.held = 0, nil
}

func (t *Tracker) unsee(ranges ...comms.Span) {
	t.seenAhead = t.seenAhead.Without(ranges...)
	t.Uncheck(ranges...)
}

// RollBack returns to an earlier copy, except for what depends on the user's actions since.
func (t *Tracker) RollBack(to Tracker) {
	to.awaitsFrom, to.held = t.awaitsFrom, t.held
	to.unsee(t.mayBeForUser()...)
	*t = to
}

// mayBeForUser returns the unseen records that address the user, or may do so.
func (t *Tracker) mayBeForUser() comms.Spans {
	return t.itemSeqs(anyItem).Union(slices.Concat(t.unchecked, t.checking)...)
}

// See records that records were displayed on any client, without moving the read position past unread messages.
func (t *Tracker) See(records comms.Spans) {
	t.seenAhead = t.seenAhead.Union(records...)
	t.forget(records...)
	t.advanceIfRead()
}

// Merge applies the read position of another client. What that client has jumped over stays unseen. Call Miss for
// the records up to the position first.
func (t *Tracker) Merge(mark comms.Mark) {
	t.ReadTo(mark.Read)
	t.See(mark.Seen())
}

// Dismiss marks the records up to last as read, whether or not they were displayed.
func (t *Tracker) Dismiss(last uint64) {
	t.leftUnread = false
	t.Merge(comms.Mark{Read: last})
}

// MarkUnread replaces the read position with mark; see LeftUnread. Call Miss for the later records next.
func (t *Tracker) MarkUnread(mark comms.Mark) {
	before := t.before
	t.forget(mark.Seen()...)
	t.before = before
	t.read, t.counted, t.unseen, t.seenAhead = mark.Read, mark.Read, mark.Unseen, nil
	t.leftUnread = true
	t.Uncheck(mark.Unseen...)
}

// EndUnreadMark lets the messages that MarkUnread has made unread be read again.
func (t *Tracker) EndUnreadMark() { t.leftUnread = false }

// Remove forgets messages that were deleted or have expired.
func (t *Tracker) Remove(first, last uint64) {
	t.RemoveItems(func(item comms.UnreadItem) bool { return first <= item.Message && item.Message <= last })
	t.forget(comms.Span{first, last})
	t.advanceIfRead()
}

// LoseAfter forgets the records after seq, because storage has lost them and will reuse their numbers.
func (t *Tracker) LoseAfter(seq uint64) {
	t.read, t.counted = min(t.read, seq), min(t.counted, seq)
	t.forget(comms.Span{seq + 1, comms.MaxSeq})
	t.seenAhead, t.held = t.seenAhead.Within(comms.Span{1, seq}), t.held.Within(comms.Span{1, seq})
	t.awaitsFrom = min(t.awaitsFrom, seq+1)
}

// forget removes ranges of records, in ascending order, from everything that is unseen.
func (t *Tracker) forget(ranges ...comms.Span) {
	for _, set := range []*comms.Spans{&t.unseen, &t.before, &t.unchecked, &t.checking, &t.firstShown, &t.lastShown} {
		*set = set.Without(ranges...)
	}
	t.RemoveItems(func(item comms.UnreadItem) bool { return comms.Spans(ranges).Overlaps(item.Seq, item.Seq) })
}

// advanceIfRead moves the read position past all counted records if no unread message is left.
func (t *Tracker) advanceIfRead() {
	if t.Unread() == 0 {
		t.read = t.counted
	}
	t.seenAhead = t.seenAhead.Without(comms.Span{1, t.read})
	if t.estimatedFrom != 0 && t.unseen.Count(t.read+1, t.estimatedFrom) < minExactUnread {
		t.Recheck()
	}
}

// limitUnseen forgets the oldest messages that the user jumped over, and merges the newest unread ones, once there are
// too many ranges. The items are not affected.
func (t *Tracker) limitUnseen() {
	if len(t.unseen) <= 3*maxUnseenRanges {
		return
	}
	skipped, unread := t.unseen.Within(comms.Span{1, t.read}), t.unseen.Within(comms.Span{t.read + 1, comms.MaxSeq})
	if len(unread) > maxUnseenRanges {
		rest := comms.Span{unread[maxUnseenRanges][0], unread[len(unread)-1][1]}
		unread, t.estimatedFrom = append(unread[:maxUnseenRanges], rest), rest[0]
	}
	t.unseen = skipped[max(0, len(skipped)-maxUnseenRanges):].Union(unread...)
}
