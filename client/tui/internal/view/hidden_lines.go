package view

import "positivity-exchange/client/state"

// This file decides which lines of a conversation are hidden.

// shownLine returns the i-th line as displayed. It reports false for a hidden line: an edit (shown in the edited
// message), a later part of a multipart message, or a message from an ignored user.
func (f *Frame) shownLine(r *state.Room, i int) (l state.Line, ok bool) {
	if l = r.Lines[i]; !r.Begins(l) {
		return l, false
	}
	if ok = len(r.Parts(l)) > 0; ok {
		l = r.Beginning(l)
	} else {
		l, ok = r.Shown(i)
	}
	return l, ok && !f.State.Personal.Hides(l)
}

// lineAbove returns the nearest displayed line above the i-th, or nil.
func (f *Frame) lineAbove(r *state.Room, i int) *state.Line {
	for i--; i >= 0; i-- {
		if l, ok := f.shownLine(r, i); ok {
			return &l
		}
	}
	return nil
}

// IsSelectable reports whether a line is a message that can be selected and copied.
func (f *Frame) IsSelectable(l state.Line) bool { return l.IsMessage() && !f.State.Personal.Hides(l) }
