package state

import "positivity-exchange/comms"

// Line mode loads messages that its user has never seen. It reports what it prints, and a command without a number
// chooses only among those messages.

// Printing is what line mode has printed of a room.
type Printing struct {
	printed        comms.Spans // the last one has no end while the room's records are printed as they arrive
	PrintedForUser uint64      // the message that /reply answers; 0 if none
}

// PrintsNewRecords records that line mode prints a joined room's records from now on.
func (s State) PrintsNewRecords(room string) State {
	if r := s.Room(room); !r.Joined || r.printed.Overlaps(comms.MaxSeq, comms.MaxSeq) {
		return s
	}
	return s.Update(room, func(r *Room) { r.printed = r.printed.Union(comms.Span{r.Last + 1, comms.MaxSeq}) })
}

// Announced records that line mode has printed a message of a room's Activity.
func (s State) Announced(room string, seq uint64) State {
	return s.Update(room, func(r *Room) { r.PrintedForUser = seq })
}

// Printed records that line mode has printed a record.
func (s State) Printed(room string, rec comms.Record) State {
	r, l := s.Room(room), Line{Record: rec, Mine: rec.User == s.User}
	if r == nil {
		return s
	}
	if !r.printed.Overlaps(rec.Seq, rec.Seq) {
		s = s.Update(room, func(r *Room) { r.printed = r.printed.Union(comms.Span{rec.Seq, rec.Seq}) })
	}
	if rec.Seq > r.PrintedForUser && l.IsMessage() && s.isForUser(room, l) {
		return s.Announced(room, rec.Seq)
	}
	return s
}

// printedReplyTarget is ReplyTarget for line mode. It never chooses an older message in place of the last one for the
// user.
func (s State) printedReplyTarget() (original Line, refused string) {
	r := s.Current()
	seq := r.PrintedForUser
	original, isLoaded := r.loaded(seq)
	switch {
	case seq == 0:
		return Line{}, noMessageForUser
	case r.IsDeleted(seq), r.changedForUser.Overlaps(seq, seq) && !s.isForUser(r.Name, original):
		return Line{}, TargetIsGone
	case !isLoaded:
		return Line{}, s.NotLoaded(seq)
	case !original.IsMessage():
		return Line{}, "the last line for you is a change of your role; use /reply #1234 TEXT to reply to a message"
	}
	return original, ""
}
