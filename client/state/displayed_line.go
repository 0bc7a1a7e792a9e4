package state

import "positivity-exchange/comms"

// Displayed returns line i of a room as front ends display it; ok is false if the line is hidden. A multipart message
// is displayed at its first part, and has only that part's text; see Room.Whole.
func (s State) Displayed(r *Room, i int) (l Line, ok bool) {
	if l = r.Lines[i]; r.IsOnlyInThread(l) || !r.Begins(l) || s.StartsGroup(r.Name, l) {
		return l, false
	}
	if ok = len(r.Parts(l)) > 0; ok {
		l = r.Beginning(l)
	} else {
		l, ok = r.Shown(i)
	}
	return l, ok && !s.Personal.Hides(l)
}

// Highlights reports whether a message is displayed as a mention of the user. It runs on every frame, so it examines
// only the first part of a multipart message.
func (s State) Highlights(l Line) bool {
	l.Content = l.Content[:min(len(l.Content), comms.MaxContent)]
	return !l.Mine && l.Fields.Here() || s.Reader().Reason(l.Record, false) != ""
}
