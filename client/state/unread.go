package state

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// Reading is the part of a room's view that depends on its unread messages.
type Reading struct {
	ForYou  []Line // the newest messages that address the user, read or not, oldest first
	Resumes bool   // the room is about to be displayed at its first unread message; nothing counts as read until then

	New    int    // number of messages below the "new" divider; 0 if there is no divider
	Marker uint64 // sequence number after which the "new" divider is drawn
}

// onShown is called when a room is opened, or joined while active. It places the "new" divider. If the user is not
// looking, the room stays unread until Focus is called.
func (r *Room) onShown(s State) {
	if n := r.Unread(); n > 0 {
		r.Marker, r.New = r.Read(), n
	}
	r.Resumes = s.OpensAtUnread && r.AtEnd() && r.Unread() > 0
	if s.isViewing() {
		r.markEndRead()
	}
}

// Resume is called when the active room comes into view again. It continues at the first unread message.
func (s State) Resume() State { return s.Update(s.Active, func(r *Room) { r.onShown(s) }) }

// isPaused reports whether displaying the room marks nothing as read.
func (r *Room) isPaused() bool { return r.LeftUnread() || r.Resumes }

// markEndRead marks the room as read if the view is at its end. It does nothing in a room that is not joined yet and
// has no unread messages: messages missed while away are only counted at the join, and must not be marked as read
// before that.
func (r *Room) markEndRead() {
	if r.AtEnd() && !r.isPaused() && (r.Joined || r.Unread() > 0) {
		r.ReadTo(r.Last)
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
	return r.Name == s.Active && s.isViewing() && r.AtEnd() && !r.isPaused()
}

// countNew counts a newly arrived record as unread, unless the user is watching the room. The user's own record is
// marked as read if nothing before it is unread.
func (r *Room) countNew(rec comms.Record, s State) {
	watched, wasRead := s.Watches(r), r.Unread() == 0
	isNews := s.Reader().IsNews(rec)
	isNew := r.Arrive(comms.Position{Seq: rec.Seq, Epoch: rec.Epoch}, isNews, watched)
	if r.Name == s.Active && !s.Blurred {
		r.AwaitUser(rec.Seq)
	}
	switch {
	case !isNew || !isNews:
	case r.Name == s.Active && !watched && wasRead:
		r.Marker, r.New = r.Read(), 1
	case r.New > 0:
		r.New++
	}
	r.uncountFiles(rec)
	reason := s.liveReason(r, rec)
	if thread, _ := r.knownThreadOf(rec, s); reason == "" && thread.isFollowed {
		reason = comms.ReasonThread
	}
	if reason != "" {
		r.track(rec, reason, isNew || r.Unseen().Overlaps(rec.Seq, rec.Seq), s)
	}
	if isNew || rec.Fields.ChangesMessages() {
		r.uncheckNew(rec, reason, s)
	}
}

// countMissed counts the unexpired records up to last that this client did not receive live.
func (r *Room) countMissed(last uint64, s State) {
	first := r.Miss(r.First, last)
	for i := len(r.Lines) - 1; i >= 0 && r.Lines[i].Position() >= first; i-- {
		r.correctMissedCount(*r.Lines[i], s)
		r.trackLoaded(r.Lines[i].Record, s)
	}
}

// correctMissedCount corrects the unread count once a missed record has been loaded as l, which may be before its shard
// has answered, or in place of that if the shard is too old.
func (r *Room) correctMissedCount(l Line, s State) {
	r.uncountFiles(l.Record)
	if l.Seq != 0 && r.Unseen().Overlaps(l.Seq, l.Seq) && !s.Reader().IsNews(l.Record) {
		r.uncount(l.Seq)
	}
}

// uncount removes record seq from the number of unread messages. It may still address the user.
func (r *Room) uncount(seq uint64) {
	if seq == 0 || !r.Unseen().Overlaps(seq, seq) {
		return
	}
	if r.New > 0 && seq > r.Marker {
		r.New--
	}
	r.Uncount(seq)
}

// withParts returns messages with the records that are displayed as part of them: their files and further parts.
func (r *Room) withParts(messages []uint64) []uint64 {
	all := slices.Clip(messages)
	for _, seq := range messages {
		l, _ := r.loaded(seq)
		all = append(all, l.Fields.Files()...)
		for _, part := range r.partsOf(l) {
			all = append(all, part.Seq)
		}
	}
	return all
}

// Acknowledge records an action of the user, who has these messages of the active room on the screen; see
// unread.Tracker.AwaitUser.
func (s State) Acknowledge(onScreen []uint64) State {
	for _, r := range s.Rooms {
		isOnScreen := func(seq uint64) bool {
			l, _ := r.MessageOf(r.DisplayedAt(seq))
			message := cmp.Or(s.Reader().MentionedByEdit(l.Record), l.Seq, seq)
			return r.Name == s.Active && slices.Contains(onScreen, message)
		}
		if r.AwaitsUser() {
			s = s.Update(r.Name, func(r *Room) { r.Acknowledge(isOnScreen) })
		}
	}
	return s
}

// Glimpse records which messages of the active room have their first line on the screen, and which their last. It returns
// those that count as displayed. That requires the last line and, if the message addresses the user, also the first,
// though not at the same time.
func (s State) Glimpse(first, last []uint64) (_ State, displayed []uint64) {
	r, onScreen := s.Current(), slices.Concat(first, last)
	if len(r.ForUserAmong(r.withParts(onScreen))) == 0 {
		return s, last
	}
	tracker := r.Tracker
	complete := tracker.Glimpse(r.withParts(first), r.withParts(last))
	if !s.Blurred && !r.LeftUnread() {
		s = s.Update(r.Name, func(r *Room) { r.Tracker = tracker })
	}
	slices.Sort(onScreen)
	return s, slices.DeleteFunc(slices.Compact(onScreen), func(seq uint64) bool {
		if forUser := r.ForUserAmong(r.withParts([]uint64{seq})); len(forUser) > 0 {
			return len(forUser.Without(complete...)) > 0
		}
		return !slices.Contains(last, seq)
	})
}

// Shown marks the given records of the active room as displayed. Only displayed messages count as seen.
func (s State) Shown(records []uint64) State {
	r := s.Current()
	if s.Blurred || r.isPaused() || len(r.UnseenAmong(r.withParts(records))) == 0 {
		return s
	}
	return s.Update(r.Name, func(r *Room) {
		r.markEndRead() // More than a screenful may have arrived while an overlay was open.
		r.Display(records)
		r.DisplayInThread(r.withParts(records))
	})
}

// ShownInThread marks records of the active room as displayed. Unlike with Shown, the room itself may be out of sight,
// and its earlier messages stay unread.
func (s State) ShownInThread(records []uint64) State {
	if r := s.Current(); r.LeftUnread() || len(r.UnseenAmong(r.withParts(records))) == 0 {
		return s
	}
	return s.Update(s.Active, func(r *Room) { r.DisplayInThread(r.withParts(records)) })
}

// dismiss marks the room's messages up to seq as read, whether or not they were displayed.
func (r *Room) dismiss(seq uint64) {
	r.Resumes = false
	r.Dismiss(min(seq, max(r.Read(), r.Last)))
}

// ReadUpTo marks the active room's messages up to seq as read, whether or not they were displayed.
func (s State) ReadUpTo(seq uint64) State {
	return s.Update(s.Active, func(r *Room) { r.dismiss(seq) })
}

// ReadAll marks everything in all rooms as read.
func (s State) ReadAll() State {
	for _, r := range s.Rooms {
		if r.HasUnseen() {
			s = s.Update(r.Name, func(r *Room) { r.dismiss(comms.MaxSeq) })
		}
	}
	return s
}

// FirstNew returns the sequence number of the active room's first new message, or 0 if there is none. It moves the
// "new" divider to the first message that was never displayed, if any.
func (s State) FirstNew() (State, uint64) {
	r := s.Current()
	if first := r.Unseen().First(); first > 0 {
		s = s.Update(s.Active, func(r *Room) { r.Marker, r.New = first-1, r.Unseen().Count(first, comms.MaxSeq) })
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
