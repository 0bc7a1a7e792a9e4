package view

import "positivity-exchange/client/state"

// This file decides which lines of a conversation are hidden.

// lineAbove returns the nearest displayed line above the i-th, or nil.
func (f *Frame) lineAbove(r *state.Room, i int) *state.Line {
	for i--; i >= 0; i-- {
		if l, ok := f.State.Displayed(r, i); ok {
			return &l
		}
	}
	return nil
}

// IsSelectable reports whether a line is a message that can be selected and copied.
func (f *Frame) IsSelectable(l state.Line) bool { return f.State.IsMessageInView(l) }
