package state

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// Reading tracks which of a room's messages have been displayed.
type Reading struct {
	Read uint64 // newest sequence number displayed; everything after it is unread
	// Unseen holds other users' messages that were never displayed. Any at or before Read are messages that the user
	// jumped over.
	Unseen comms.Spans
	Calls  comms.Spans // the loaded messages in Unseen that mention the user
	// Before holds the messages from before the user joined that were never displayed. This client does not count them
	// as unread, but the user's other clients may.
	Before  comms.Spans
	Counted uint64 // newest sequence number that has been checked for unread messages
	ForYou  []Line // the newest mentions and direct messages, read or not, oldest first

	LeftUnread bool // marked as unread by the user; nothing counts as read until the room is reopened

	New    int    // number of messages below the "new" divider; 0 if there is no divider
	Marker uint64 // sequence number after which the "new" divider is drawn
}

// Unread counts the messages that have arrived since the user last viewed the room.
func (r *Reading) Unread() int { return r.Unseen.Count(r.Read+1, comms.MaxSeq) }

// Mentions counts the mentions of the user that have never been displayed.
func (r *Reading) Mentions() int { return r.Calls.Count(1, comms.MaxSeq) }

// onShown is called when a room is opened, or joined while active. It places the "new" divider. If the user is not
// looking, the room stays unread until Focus is called.
func (r *Room) onShown(s State) {
	if n := r.Unread(); n > 0 {
		r.Marker, r.New = r.Read, n
	}
	if s.isViewing() {
		r.markEndRead()
	}
}

// markEndRead marks the room as read if the view is at its end. It does nothing in a room that is not joined yet and
// has no unread messages: messages missed while away are only counted at the join, and must not be marked as read
// before that.
func (r *Room) markEndRead() {
	if r.AtEnd() && !r.LeftUnread && (r.Joined || r.Unread() > 0) {
		r.Read = max(r.Read, r.Last)
	}
}

// Covered reports whether an overlay hides the active conversation.
func (s State) Covered() bool {
	if s.Overlay == OverlayNone { // A browser shows a thread beside the conversation, or reports that it is hidden.
		return !s.Browser && s.Current().Thread.Root != 0
	}
	return s.Overlay != OverlayBare
}

// isViewing reports whether the user is looking at the active conversation.
func (s State) isViewing() bool { return !s.Blurred && !s.Covered() }

// Watches reports whether the user is looking at the end of a room.
func (s State) Watches(r *Room) bool {
	return r.Name == s.Active && s.isViewing() && r.AtEnd() && !r.LeftUnread
}

// countNew counts a newly arrived record as unread, unless the user is watching the room. The user's own record is
// marked as read if nothing before it is unread.
func (r *Room) countNew(rec comms.Record, s State) {
	// counted is true if a read position from another of the user's clients has already covered this record.
	counted := rec.Seq <= r.Counted
	r.Counted = max(r.Counted, rec.Seq)
	watched, unread := s.Watches(r), r.Unread()
	noNews := counted || rec.User == s.User || s.Personal.Ignores(rec.User) || rec.Fields.ChangesMessages() || isLaterPart(rec.ID) ||
		r.ListsMember(Line{Record: rec})
	if watched || unread == 0 && noNews {
		r.Read = max(r.Read, rec.Seq)
	}
	if !noNews {
		if r.Name == s.Active && !watched && unread == 0 {
			r.Marker, r.New = r.Read, 1
		} else if r.New > 0 {
			r.New++
		}
		r.Unseen = r.Unseen.Add(rec.Seq, rec.Seq)
	}
	r.trackMentionOrHere(rec, s, s.NotifiedByHere(r, rec))
}

// countMissed counts the unexpired records up to last that this client did not receive live.
func (r *Room) countMissed(last uint64, s State) {
	first := max(r.Read, r.Counted) + 1
	r.Unseen, r.Counted = r.Unseen.Add(first, last), max(r.Counted, last)
	if r.First > 1 {
		r.Unseen = r.Unseen.Remove(1, r.First-1)
	}
	for i := len(r.Lines) - 1; i >= 0 && r.Lines[i].Position() >= first; i-- {
		r.correctMissedCount(r.Lines[i], s.Personal)
		r.trackMention(r.Lines[i].Record, s)
	}
}

// maxForYou limits the length of Reading.ForYou.
const maxForYou = 10

// trackMention records rec if it is a mention or a direct message. This is separate from counting unread messages,
// because missed records are counted at the join and their text only arrives later, in a history page.
func (r *Room) trackMention(rec comms.Record, s State) { r.trackMentionOrHere(rec, s, false) }

// trackMentionOrHere is like trackMention. If here is true, rec counts as a mention whatever its text.
func (r *Room) trackMentionOrHere(rec comms.Record, s State, here bool) {
	if rec.Kind != comms.KindMessage || rec.User == s.User || rec.Fields.ChangesMessages() || (Line{Record: rec}).isDeleted() || s.Personal.Ignores(rec.User) {
		return
	}
	mentioned := here || s.Mentioned(rec.Content)
	rec.Seq = r.firstPart(rec)
	if mentioned && r.Unseen.Overlaps(rec.Seq, rec.Seq) {
		r.Calls = r.Calls.Add(rec.Seq, rec.Seq)
	}
	at, known := slices.BinarySearchFunc(r.ForYou, rec.Seq, func(l Line, seq uint64) int { return cmp.Compare(l.Seq, seq) })
	if !known && (mentioned || r.IsDirect() && !r.ListsMember(Line{Record: rec})) {
		r.ForYou = slices.Insert(slices.Clone(r.ForYou), at, recordLine(rec, false, s.Now))
		r.ForYou = r.ForYou[max(0, len(r.ForYou)-maxForYou):]
	}
}

// correctMissedCount corrects the unread counts once a missed record has been loaded as l. Missed records are counted
// before their content is known, but these do not count: an edit, deletion or reaction, a deleted message, a later part
// of a multipart message, an ignored user's message, and the user's own message from an earlier run or another device.
func (r *Room) correctMissedCount(l Line, p Personal) {
	if l.Mine || l.Fields.ChangesMessages() || l.isDeleted() || isLaterPart(l.ID) || p.Hides(l) || r.ListsMember(l) {
		r.uncount(l.Seq)
	}
}

// uncount removes record seq from the unread counts.
func (r *Room) uncount(seq uint64) {
	if seq == 0 || !r.Unseen.Overlaps(seq, seq) {
		return
	}
	if r.New > 0 && seq > r.Marker {
		r.New--
	}
	r.markSeen(seq, seq)
}

// markSeen marks the records from first to last as seen.
func (r *Room) markSeen(first, last uint64) {
	r.Unseen, r.Calls, r.Before = r.Unseen.Remove(first, last), r.Calls.Remove(first, last), r.Before.Remove(first, last)
	// Unread is only reliable in a joined room, because messages missed while away are counted at the join.
	if r.Joined && r.Unread() == 0 {
		r.Read = max(r.Read, r.Last)
	}
}

// Shown marks the given records of the active room as displayed. Only displayed messages count as seen.
func (s State) Shown(records []uint64) State {
	r := s.Current()
	news := func(seq uint64) bool { return r.Unseen.Overlaps(seq, seq) || r.Before.Overlaps(seq, seq) }
	if s.Blurred || r.LeftUnread || !slices.ContainsFunc(records, news) {
		return s
	}
	return s.Update(r.Name, func(r *Room) {
		for i, first := 0, 0; i < len(records); i++ { // Handle consecutive records as one range.
			if i+1 == len(records) || records[i+1] != records[i]+1 {
				r.markSeen(records[first], records[i])
				first = i + 1
			}
		}
		r.Read = max(r.Read, min(slices.Max(records), r.Counted))
		r.markEndRead() // More than a screenful may have arrived while an overlay was open.
	})
}

// ShownInThread marks records of the active room as displayed. Unlike with Shown, the room itself may be out of sight,
// and its earlier messages stay unread.
func (s State) ShownInThread(records []uint64) State {
	for _, seq := range records {
		if r := s.Current(); !r.LeftUnread && r.Unseen.Overlaps(seq, seq) {
			s = s.Update(r.Name, func(r *Room) { r.markSeen(seq, seq) })
		}
	}
	return s
}

// startTrackingAfter starts tracking unread messages after sequence number seq. Earlier messages count as read.
func (r *Reading) startTrackingAfter(seq uint64) {
	r.Read, r.Counted, r.Unseen, r.Calls, r.Before = seq, seq, nil, nil, comms.Spans(nil).Add(1, seq)
}

// discardAfter discards the read state after seq, because storage has lost those records and will reuse their numbers.
func (r *Reading) discardAfter(seq uint64) {
	r.Read, r.Counted = min(r.Read, seq), min(r.Counted, seq)
	for _, set := range []*comms.Spans{&r.Unseen, &r.Calls, &r.Before} {
		*set = set.Remove(seq+1, comms.MaxSeq)
	}
}

// markAllRead marks everything in the room as read.
func (r *Room) markAllRead() {
	r.Unseen, r.Calls, r.Read, r.LeftUnread = nil, nil, max(r.Read, r.Last), false
}

// ReadUpTo marks the active room's messages up to seq as read, whether or not they were displayed.
func (s State) ReadUpTo(seq uint64) State {
	return s.Update(s.Active, func(r *Room) {
		r.Read, r.LeftUnread = max(r.Read, min(seq, r.Last)), false
		r.markSeen(1, seq)
	})
}

// ReadAll marks everything in all rooms as read.
func (s State) ReadAll() State {
	for _, r := range s.Rooms {
		if len(r.Unseen) > 0 {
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

// NextUnread returns the first room with a mention or an unread direct message, or else the first with any unread
// messages, or else "". Muted rooms count only for mentions.
func (l RoomList) NextUnread() string {
	unread := ""
	for _, r := range l.Rooms {
		if r.ForUser() > 0 {
			return r.Name
		}
		if unread == "" && r.Unread() > 0 && r.Level != NotifyNone {
			unread = r.Name
		}
	}
	return unread
}

// Mentioned reports whether text mentions the user's name or a word in Highlight.
func (s State) Mentioned(text string) bool {
	return comms.Mentions(text, s.User) || slices.ContainsFunc(s.Highlight, func(word string) bool { return comms.Mentions(text, word) })
}

// ForUser counts the room's messages that are addressed to the user: mentions, or all unread messages in an unmuted
// direct conversation.
func (r *Room) ForUser() int {
	if r.IsDirect() && r.Level != NotifyNone {
		return max(r.Mentions(), r.Unread())
	}
	return r.Mentions()
}

// FirstForUser returns the sequence number of the oldest message that ForUser counts. ForUser must be positive.
func (r *Room) FirstForUser() uint64 {
	if r.Mentions() < r.ForUser() {
		return r.Unseen.Remove(1, r.Read).First()
	}
	return r.Calls.First()
}

// Totals returns the number of unread messages in unmuted rooms, the sum of ForUser over all rooms, and the number of
// unmuted rooms with unread messages.
func (l RoomList) Totals() (unread, mentions, rooms int) {
	for _, r := range l.Rooms {
		mentions += r.ForUser()
		if n := r.Unread(); n > 0 && r.Level != NotifyNone {
			unread, rooms = unread+n, rooms+1
		}
	}
	return unread, mentions, rooms
}
