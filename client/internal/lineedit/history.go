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
// reports true for the current text, that text is removed only if it is a recalled history entry or isCopy reports true
// for it, so new text that the user is writing is kept. All undo steps are dropped if any of them is obsolete.
func (in Input) Without(isObsolete, isCopy func(text string) bool) Input {
	if slices.ContainsFunc(in.undo, func(e undoStep) bool { return isObsolete(e.text) }) {
		in.undo = nil
	}
	switch {
	case !isObsolete(in.text):
	case in.Recalling():
		return NewInput(in.draft)
	case isCopy(in.text):
		return NewInput(in.aside)
	}
	return in
}

// Recalling reports whether a history entry is being shown.
func (in Input) Recalling() bool { return in.recalled > 0 }
