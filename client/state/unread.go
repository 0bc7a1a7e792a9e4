package state

import (
	"slices"

	"positivity-exchange/comms"
)

// Reading tracks which of a room's messages have been displayed.
type Reading struct {
	Read uint64 // newest sequence number displayed in the room; everything after it is unread
	// Unseen holds the messages that make the room unread and were never displayed. Any at or before Read are messages
	// that the user jumped over. Missed records are included until they have been checked.
	Unseen comms.Spans
	// Before holds the messages from before the user joined that were never displayed. This client does not count them
	// as unread, but the user's other clients may.
	Before    comms.Spans
	SeenAhead comms.Spans // the messages after Read that were displayed, as in a thread
	Counted   uint64      // newest sequence number that has been counted as seen or unseen

	Epoch uint64 // of the newest record that this client has received
	// Kept is the saved read position with the saved Epoch, until it is known not to cover the reused numbers of lost
	// records. Meanwhile the room's position is not shared.
	Kept comms.Position

	Items  []comms.UnreadItem // the unseen records that address the user, in ascending order; see Room.Activity
	ForYou []Line             // the newest messages that address the user, read or not, oldest first

	Unchecked     comms.Spans // the unseen records about which the shard must be asked
	Checking      comms.Spans // the unseen records about which it is being asked
	estimatedFrom uint64      // from here on, Unseen includes other records too; 0 if it is exact

	LeftUnread bool // marked as unread by the user; nothing counts as read until the room is reopened
	Resumes    bool // the room is about to be displayed at its first unread message; nothing counts as read until then

	New    int    // number of messages below the "new" divider; 0 if there is no divider
	Marker uint64 // sequence number after which the "new" divider is drawn
}

// maxUnseenRanges limits the ranges of Reading.Unseen on each side of the read position.
const maxUnseenRanges = 128

// limitUnseen forgets the oldest messages that the user jumped over, and merges the newest unread ones, once there are
// too many ranges. Items is not affected.
func (r *Reading) limitUnseen() {
	if len(r.Unseen) <= 3*maxUnseenRanges {
		return
	}
	skipped, unread := r.Unseen.Within(comms.Span{1, r.Read}), r.Unseen.Within(comms.Span{r.Read + 1, comms.MaxSeq})
	if len(unread) > maxUnseenRanges {
		rest := comms.Span{unread[maxUnseenRanges][0], unread[len(unread)-1][1]}
		unread, r.estimatedFrom = append(unread[:maxUnseenRanges], rest), rest[0]
	}
	r.Unseen = skipped[max(0, len(skipped)-maxUnseenRanges):].Union(unread...)
}

// Unread counts the messages that have arrived since the user last viewed the room.
func (r *Reading) Unread() int { return r.Unseen.Count(r.Read+1, comms.MaxSeq) }

// onShown is called when a room is opened, or joined while active. It places the "new" divider. If the user is not
// looking, the room stays unread until Focus is called.
func (r *Room) onShown(s State) {
	if n := r.Unread(); n > 0 {
		r.Marker, r.New = r.Read, n
	}
	r.Resumes = s.OpensAtUnread && r.AtEnd() && r.Unread() > 0
	if s.isViewing() {
		r.markEndRead()
	}
}

// Resume is called when the active room comes into view again. It continues at the first unread message.
func (s State) Resume() State { return s.Update(s.Active, func(r *Room) { r.onShown(s) }) }

// FirstUnread returns the sequence number of the first message after the read position, or 0 if there is none.
func (r *Reading) FirstUnread() uint64 {
	return r.Unseen.Within(comms.Span{r.Read + 1, comms.MaxSeq}).First()
}

// isHeld reports whether displaying the room marks nothing as read.
func (r *Reading) isHeld() bool { return r.LeftUnread || r.Resumes }

// markEndRead marks the room as read if the view is at its end. It does nothing in a room that is not joined yet and
// has no unread messages: messages missed while away are only counted at the join, and must not be marked as read
// before that.
func (r *Room) markEndRead() {
	if r.AtEnd() && !r.isHeld() && (r.Joined || r.Unread() > 0) {
		r.Read = max(r.Read, r.Last)
	}
}

// Covered reports whether an overlay hides the active conversation.
func (s State) Covered() bool {
	if s.Overlay == OverlayNone { // A browser shows a thread beside the conversation, or reports that it is hidden.
		return !s.Browser && !s.ThreadIsBeside && s.Current().Thread.Root != 0
	}
	return s.Overlay != OverlayBare
}

// isViewing reports whether the user is looking at the active conversation.
func (s State) isViewing() bool { return !s.Blurred && !s.Covered() }

// Watches reports whether the user is looking at the end of a room.
func (s State) Watches(r *Room) bool {
	return r.Name == s.Active && s.isViewing() && r.AtEnd() && !r.isHeld()
}

// countNew counts a newly arrived record as unread, unless the user is watching the room. The user's own record is
// marked as read if nothing before it is unread.
func (r *Room) countNew(rec comms.Record, s State) {
	// A read position from another of the user's clients may have covered this record already.
	isCounted := rec.Seq <= r.Counted || r.SeenAhead.Overlaps(rec.Seq, rec.Seq)
	r.Counted = max(r.Counted, rec.Seq)
	watched, unread := s.Watches(r), r.Unread()
	noNews := isCounted || !s.Reader().IsNews(rec, r.IsDirect())
	if watched || unread == 0 && noNews {
		r.Read = max(r.Read, rec.Seq)
	}
	if !noNews {
		if r.Name == s.Active && !watched && unread == 0 {
			r.Marker, r.New = r.Read, 1
		} else if r.New > 0 {
			r.New++
		}
		r.Unseen = r.Unseen.Union(comms.Span{rec.Seq, rec.Seq})
		r.limitUnseen()
	}
	reason := s.liveReason(r, rec)
	if reason != "" {
		r.track(rec, reason, !isCounted || r.Unseen.Overlaps(rec.Seq, rec.Seq), s)
	}
	if !isCounted || rec.Fields.ChangesMessages() {
		r.uncheckNew(rec, reason, s)
	}
}

// countMissed counts the unexpired records up to last that this client did not receive live.
func (r *Room) countMissed(last uint64, s State) {
	first := max(r.Read, r.Counted) + 1
	missed := comms.Spans{}.Union(comms.Span{max(first, r.First), last}).Without(r.SeenAhead...)
	r.Unseen, r.Counted = r.Unseen.Union(missed...), max(r.Counted, last)
	r.uncheck(missed...)
	for i := len(r.Lines) - 1; i >= 0 && r.Lines[i].Position() >= first; i-- {
		r.correctMissedCount(r.Lines[i], s)
		r.trackLoaded(r.Lines[i].Record, s)
	}
}

// correctMissedCount corrects the unread count once a missed record has been loaded as l, which may be before its shard
// has answered, or in place of that if the shard is too old.
func (r *Room) correctMissedCount(l Line, s State) {
	if l.Seq != 0 && r.Unseen.Overlaps(l.Seq, l.Seq) && !s.Reader().IsNews(l.Record, r.IsDirect()) {
		r.uncount(l.Seq)
	}
}

// uncount removes record seq from the number of unread messages. It may still address the user.
func (r *Room) uncount(seq uint64) {
	if seq == 0 || !r.Unseen.Overlaps(seq, seq) {
		return
	}
	if r.New > 0 && seq > r.Marker {
		r.New--
	}
	r.Unseen = r.Unseen.Without(comms.Span{seq, seq})
	r.advanceIfRead()
}

// markSeen marks ranges of records, in ascending order, as seen or gone.
func (r *Room) markSeen(ranges ...comms.Span) {
	r.forget(ranges...)
	r.advanceIfRead()
}

// forget removes ranges of records, in ascending order, from everything that is unseen.
func (r *Reading) forget(ranges ...comms.Span) {
	for _, set := range []*comms.Spans{&r.Unseen, &r.Before, &r.Unchecked, &r.Checking} {
		*set = set.Without(ranges...)
	}
	r.removeItems(func(item comms.UnreadItem) bool { return comms.Spans(ranges).Overlaps(item.Seq, item.Seq) })
}

// advanceIfRead moves the read position to the end if no unread message is left.
func (r *Room) advanceIfRead() {
	// Unread is only reliable in a joined room, because messages missed while away are counted at the join.
	if r.Joined && r.Unread() == 0 {
		r.Read = max(r.Read, r.Last)
	}
	r.SeenAhead = r.SeenAhead.Without(comms.Span{1, r.Read})
	if r.estimatedFrom != 0 && r.Unseen.Count(r.Read+1, r.estimatedFrom) < minExactUnread {
		r.recheck()
	}
}

// unseenAmong returns the records that displaying the given messages would mark as seen.
func (r *Reading) unseenAmong(messages []uint64) comms.Spans {
	seqs := r.itemSeqs(func(item comms.UnreadItem) bool { return slices.Contains(messages, item.Message) })
	for _, seq := range messages {
		isUnchecked := r.Unchecked.Overlaps(seq, seq) || r.Checking.Overlaps(seq, seq)
		if isUnchecked || r.Unseen.Overlaps(seq, seq) || r.Before.Overlaps(seq, seq) {
			seqs = append(seqs, comms.Span{seq, seq})
		}
	}
	return seqs.Union()
}

// Shown marks the given records of the active room as displayed. Only displayed messages count as seen.
func (s State) Shown(records []uint64) State {
	r := s.Current()
	seen := r.unseenAmong(records)
	if s.Blurred || r.isHeld() || len(seen) == 0 {
		return s
	}
	return s.Update(r.Name, func(r *Room) {
		r.Read = max(r.Read, min(slices.Max(records), r.Counted))
		r.markEndRead() // More than a screenful may have arrived while an overlay was open.
		r.SeenAhead = r.SeenAhead.Union(seen...)
		r.markSeen(seen...)
	})
}

// ShownInThread marks records of the active room as displayed. Unlike with Shown, the room itself may be out of sight,
// and its earlier messages stay unread.
func (s State) ShownInThread(records []uint64) State {
	seen := s.Current().unseenAmong(records)
	if s.Current().LeftUnread || len(seen) == 0 {
		return s
	}
	return s.SeenInThreads(s.Active, seen)
}

// SeenInThreads marks records as seen, without moving the room's read position past unread messages.
func (s State) SeenInThreads(room string, seen comms.Spans) State {
	return s.Update(room, func(r *Room) {
		r.SeenAhead = r.SeenAhead.Union(seen...)
		r.markSeen(seen...)
	})
}

// startTrackingAfter starts tracking unread messages after sequence number seq. Earlier messages count as read.
func (r *Reading) startTrackingAfter(seq uint64) {
	r.forget(comms.Span{1, comms.MaxSeq})
	r.Read, r.Counted, r.Before = seq, seq, comms.Spans(nil).Add(1, seq)
}

// discardAfter discards the read state after seq, because storage has lost those records and will reuse their numbers.
func (r *Reading) discardAfter(seq uint64) {
	r.Read, r.Counted = min(r.Read, seq), min(r.Counted, seq)
	r.forget(comms.Span{seq + 1, comms.MaxSeq})
	r.SeenAhead = r.SeenAhead.Within(comms.Span{1, seq})
}

// markAllRead marks everything in the room as read.
func (r *Room) markAllRead() {
	r.Read, r.LeftUnread, r.Resumes = max(r.Read, r.Last), false, false
	r.markSeen(comms.Span{1, r.Read})
}

// ReadUpTo marks the active room's messages up to seq as read, whether or not they were displayed.
func (s State) ReadUpTo(seq uint64) State {
	return s.Update(s.Active, func(r *Room) {
		r.Read, r.LeftUnread, r.Resumes = max(r.Read, min(seq, r.Last)), false, false
		r.markSeen(comms.Span{1, seq})
	})
}

// hasUnseen reports whether marking the room as read would change anything that the user sees.
func (r *Reading) hasUnseen() bool { return len(r.Unseen) > 0 || len(r.Items) > 0 }

// ReadAll marks everything in all rooms as read.
func (s State) ReadAll() State {
	for _, r := range s.Rooms {
		if r.hasUnseen() {
			s = s.Update(r.Name, (*Room).markAllRead)
		}
	}
	return s
}

// FirstNew returns the sequence number of the active room's first new message, or 0 if there is none. It moves the
// "new" divider to the first message that was never displayed, if any.
func (s State) FirstNew() (State, uint64) {
	r := s.Current()
	if first := r.Unseen.First(); first > 0 {
		s = s.Update(s.Active, func(r *Room) { r.Marker, r.New = first-1, r.Unseen.Count(first, comms.MaxSeq) })
		return s, first
	}
	if r.New > 0 {
		return s, r.Marker + 1
	}
	return s, 0
}

// Focus records whether the terminal has focus.
func (s State) Focus(focused bool) State {
	s.Blurred = !focused
	if s.isViewing() {
		s = s.Update(s.Active, (*Room).markEndRead)
	}
	return s
}
