package state

import "positivity-exchange/comms"

// Line mode has no view in which /reply could look for a message. It reports what it prints instead.

// Announced records that line mode has printed a message of a room's Activity.
func (s State) Announced(room string, seq uint64) State {
	return s.Update(room, func(r *Room) { r.PrintedForUser = seq })
}

// Printed records that line mode has printed a record. That counts only if it is a newer message for the user.
func (s State) Printed(room string, rec comms.Record) State {
	r, l := s.Room(room), Line{Record: rec, Mine: rec.User == s.User}
	if r == nil || rec.Seq < r.PrintedForUser || !l.IsMessage() || !s.isForUser(room, l) {
		return s
	}
	return s.Announced(room, rec.Seq)
}

// printedReplyTarget is ReplyTarget for line mode, whose user knows only what was printed. It never chooses an older
// message in place of that one.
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
