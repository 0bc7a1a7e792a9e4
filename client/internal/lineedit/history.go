package lineedit

import "slices"

// Recall shows an older history entry, or a newer one if by is negative. history is oldest first, and the user's own
// text follows its last entry.
func (in Input) Recall(history []string, by int) Input {
	to := in.recalled + by
	if to < 0 || to > len(history) {
		return in
	}
	if in.recalled == 0 && to > 0 {
		in.draft = in.text
		if in.text != "" { // Let Undo return to the user's text, even after editing a recalled entry.
			in = in.pushUndo(len(in.undo))
		}
	}
	in.text = in.draft
	if to > 0 {
		in.text = history[len(history)-to]
	}
	in.recalled = to
	return in.moveTo(len(in.text))
}

// Without removes from the editor the text of sent messages that are now obsolete, such as deleted ones. If isObsolete
// reports true for the current text, a recalled history entry is removed, and any other text is replaced with the result
// of clean, which keeps new text that the user is writing. All undo steps are dropped if any of them is obsolete.
func (in Input) Without(isObsolete func(text string) bool, clean func(text string) string) Input {
	if slices.ContainsFunc(in.undo, func(e undoStep) bool { return isObsolete(e.text) }) {
		in.undo = nil
	}
	switch {
	case !isObsolete(in.text):
	case in.Recalling():
		return NewInput(in.draft)
	case clean(in.text) != in.text:
		return NewInput(in.aside).Command(clean(in.text))
	}
	return in
}

// Recalling reports whether a history entry is being shown.
func (in Input) Recalling() bool { return in.recalled > 0 }
