package state

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// Reading is what of a room was on the screen, and what is new there.
type Reading struct {
	Read    uint64      // newest sequence that was on the screen. What comes after it is unread
	Unseen  comms.Spans // messages that never were, without own ones. Those up to Read were passed over
	Calls   comms.Spans // those of Unseen that mention the user, as far as they were loaded
	Before  comms.Spans // what was said before the user has joined the room, and never was on the screen: no news here, but perhaps elsewhere
	Counted uint64      // newest sequence that was looked at for Unseen
	ForYou  []Line      // the newest messages that mention the user or are for nobody else, seen or not, oldest first

	LeftUnread bool // the user has marked it as unread: what is on the screen is not read before the room is opened again

	New    int    // messages below the line "new"; 0: there is no such line
	Marker uint64 // sequence after which that line stands
}

// Unread counts the messages that came since the user looked at the room.
func (r *Reading) Unread() int { return r.Unseen.Count(r.Read+1, comms.MaxSeq) }

// Mentions counts the mentions of the user that were never on the screen.
func (r *Reading) Mentions() int { return r.Calls.Count(1, comms.MaxSeq) }

// comesIntoSight is called when a room is opened, or joined while it is open. It puts the
// line "new" after what was read. While nobody looks, nothing is read: Focus does that later.
func (r *Room) comesIntoSight(s State) {
	if n := r.Unread(); n > 0 {
		r.Marker, r.New = r.Read, n
	}
	if s.looks() {
		r.readEnd()
	}
}

// readEnd notes that nothing is unread if the end of the conversation is in sight. What was
// missed is counted once the room is joined.
func (r *Room) readEnd() {
	if r.AtEnd() && !r.LeftUnread && (r.Joined || r.Unread() > 0) {
		r.Read = max(r.Read, r.Last)
	}
}

// Covered reports whether a list, the help or a paste covers the open conversation.
func (s State) Covered() bool { return s.Overlay != OverlayNone && s.Overlay != OverlayBare }

// looks reports whether the user is looking at the open conversation.
func (s State) looks() bool { return !s.Blurred && !s.Covered() }

// Watches reports whether the user is looking at the end of a room.
func (s State) Watches(r *Room) bool {
	return r.Name == s.Active && s.looks() && r.AtEnd() && !r.LeftUnread
}

// countNew counts a record that is newer than all before: as unread, unless the user watches
// the room. An own record is read if nothing before it is unread.
func (r *Room) countNew(rec comms.Record, s State) {
	counted := rec.Seq <= r.Counted // with a mark of another client, which had the record before
	r.Counted = max(r.Counted, rec.Seq)
	watched, unread := s.Watches(r), r.Unread()
	noNews := counted || rec.User == s.User || s.Personal.Ignores(rec.User) || rec.Fields.ChangesMessages() || goesOn(rec.ID)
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
	r.noteCall(rec, s)
}

// countMissed counts what this client was not told of as it came, up to a sequence, unless it is removed.
func (r *Room) countMissed(last uint64, s State) {
	first := max(r.Read, r.Counted) + 1
	r.Unseen, r.Counted = r.Unseen.Add(first, last), max(r.Counted, last)
	if r.First > 1 {
		r.Unseen = r.Unseen.Remove(1, r.First-1)
	}
	for i := len(r.Lines) - 1; i >= 0 && r.Lines[i].Position() >= first; i-- {
		r.discount(r.Lines[i], s.Personal)
		r.noteCall(r.Lines[i].Record, s)
	}
}

// maxForYou is how many messages Reading.ForYou has.
const maxForYou = 10

// noteCall notes a record if it mentions the user, or is for the user alone. Those that were missed
// come as history, after they were counted.
func (r *Room) noteCall(rec comms.Record, s State) {
	if rec.Kind != comms.KindMessage || rec.User == s.User || rec.Fields.ChangesMessages() || (Line{Record: rec}).isDeleted() || s.Personal.Ignores(rec.User) {
		return
	}
	mentioned := s.Mentioned(rec.Content)
	rec.Seq = r.firstPart(rec)
	if mentioned && r.Unseen.Overlaps(rec.Seq, rec.Seq) {
		r.Calls = r.Calls.Add(rec.Seq, rec.Seq)
	}
	at, known := slices.BinarySearchFunc(r.ForYou, rec.Seq, func(l Line, seq uint64) int { return cmp.Compare(l.Seq, seq) })
	if !known && (mentioned || IsConversation(r.Name)) {
		r.ForYou = slices.Insert(slices.Clone(r.ForYou), at, recordLine(rec, false, s.Now))
		r.ForYou = r.ForYou[max(0, len(r.ForYou)-maxForYou):]
	}
}

// discount corrects what was missed when a line turns out to be no news: an edit, a deletion, a deleted
// message, a later part of one, what an ignored person says, or an own message, sent right before the end of the last visit, or
// from another machine.
func (r *Room) discount(l Line, p Personal) {
	if l.Mine || l.Fields.ChangesMessages() || l.isDeleted() || goesOn(l.ID) || p.Hides(l) {
		r.isNoNews(l.Seq)
	}
}

// isNoNews notes that the record with a sequence is no news.
func (r *Room) isNoNews(seq uint64) {
	if seq == 0 || !r.Unseen.Overlaps(seq, seq) {
		return
	}
	if r.New > 0 && seq > r.Marker {
		r.New--
	}
	r.seen(seq, seq)
}

// seen notes that the records from first to last are no news any more.
func (r *Room) seen(first, last uint64) {
	r.Unseen, r.Calls, r.Before = r.Unseen.Remove(first, last), r.Calls.Remove(first, last), r.Before.Remove(first, last)
	if r.Joined && r.Unread() == 0 { // what was missed is counted once the room is joined
		r.Read = max(r.Read, r.Last)
	}
}

// Shown notes which records of the active room are on the screen, by their sequences. That
// alone makes a message seen.
func (s State) Shown(records []uint64) State {
	r := s.Current()
	news := func(seq uint64) bool { return r.Unseen.Overlaps(seq, seq) || r.Before.Overlaps(seq, seq) }
	if s.Blurred || r.LeftUnread || !slices.ContainsFunc(records, news) {
		return s
	}
	return s.Update(r.Name, func(r *Room) {
		for i, first := 0, 0; i < len(records); i++ { // most follow one another
			if i+1 == len(records) || records[i+1] != records[i]+1 {
				r.seen(records[first], records[i])
				first = i + 1
			}
		}
		r.Read = max(r.Read, min(slices.Max(records), r.Counted))
		r.readEnd() // more may have come than fits on the screen, while a list covered it
	})
}

// beginAt notes that the user joins the room after a sequence: what was said up to there counts as read.
func (r *Reading) beginAt(seq uint64) {
	r.Read, r.Counted, r.Unseen, r.Calls, r.Before = seq, seq, nil, nil, comms.Spans(nil).Add(1, seq)
}

// endAt notes that the room ends at a sequence: the store has lost what came after it, and gives the
// numbers out again.
func (r *Reading) endAt(seq uint64) {
	r.Read, r.Counted = min(r.Read, seq), min(r.Counted, seq)
	for _, set := range []*comms.Spans{&r.Unseen, &r.Calls, &r.Before} {
		*set = set.Remove(seq+1, comms.MaxSeq)
	}
}

// forgetUnread marks everything in the room as read.
func (r *Room) forgetUnread() {
	r.Unseen, r.Calls, r.Read, r.LeftUnread = nil, nil, max(r.Read, r.Last), false
}

// ReadAll marks everything in all rooms as read.
func (s State) ReadAll() State {
	for _, r := range s.Rooms {
		if len(r.Unseen) > 0 {
			s = s.Update(r.Name, (*Room).forgetUnread)
		}
	}
	return s
}

// FirstNew returns the first sequence of the active room that is new, 0 if none is. The
// line "new" moves to the first message that was never on the screen, if there is one.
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

// Focus notes whether somebody looks at the terminal.
func (s State) Focus(focused bool) State {
	s.Blurred = !focused
	if s.looks() {
		s = s.Update(s.Active, (*Room).readEnd)
	}
	return s
}

// NextUnread returns the name of the first room with a mention, or with something new that is for
// the user alone, else of the first with unread messages. Muted rooms count for their mentions.
// Without any it returns "".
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

// Mentioned reports whether a text has the user's name, or a word of Highlight.
func (s State) Mentioned(text string) bool {
	return comms.Mentions(text, s.User) || slices.ContainsFunc(s.Highlight, func(word string) bool { return comms.Mentions(text, word) })
}

// ForUser counts what a room has for the user: mentions and, in a conversation that is not muted, all that
// is unread.
func (r *Room) ForUser() int {
	if IsConversation(r.Name) && r.Level != NotifyNone {
		return max(r.Mentions(), r.Unread())
	}
	return r.Mentions()
}

// FirstForUser returns the sequence of the oldest message that ForUser counts. There must be one.
func (r *Room) FirstForUser() uint64 {
	if r.Mentions() < r.ForUser() {
		return r.Unseen.Remove(1, r.Read).First()
	}
	return r.Calls.First()
}

// Totals counts in all rooms what is for the user, and the unread messages in those that are not
// muted.
func (l RoomList) Totals() (unread, mentions, rooms int) {
	for _, r := range l.Rooms {
		mentions += r.ForUser()
		if n := r.Unread(); n > 0 && r.Level != NotifyNone {
			unread, rooms = unread+n, rooms+1
		}
	}
	return unread, mentions, rooms
}
