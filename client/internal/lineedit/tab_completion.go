package lineedit

// completion is the state of a tab completion. Each further Tab selects the next candidate.
type completion struct {
	from       int      // byte offset of the word
	candidates []string // possible completions, best first
	chosen     int      // index of the candidate currently in the text
}

// Complete replaces the word before the cursor with a candidate. find is given the text before the cursor, and returns
// the word's offset and its candidates, best first. Repeated calls cycle through the candidates, forward if by is 1 and
// backward from the last if it is -1.
func (in Input) Complete(by int, find func(before string) (from int, candidates []string)) Input {
	if in.IsCompleting() {
		return in.writeCandidate(in.completion, by)
	}
	from, candidates := find(in.Before())
	if len(candidates) == 0 {
		return in
	}
	return in.writeCandidate(completion{from: from, candidates: candidates}, min(by, 0))
}

// CompleteAt replaces the text between two offsets with one of candidates, if there are any. The cursor stays with the
// text around it.
func (in Input) CompleteAt(from, to int, candidates []string, index int) Input {
	if len(candidates) == 0 || (in.cursor > from && in.cursor < to) {
		return in
	}
	out := in.moveTo(to).writeCandidate(completion{from: from, candidates: candidates}, index)
	switch {
	case in.cursor <= from:
		return out.moveTo(in.cursor)
	case in.cursor > to:
		return out.moveTo(out.cursor + in.cursor - to)
	}
	return out
}

// IsCompleting reports whether Complete would select the next candidate.
func (in Input) IsCompleting() bool { return len(in.completion.candidates) > 0 }

// writeCandidate moves the selection by the given offset and inserts that candidate.
func (in Input) writeCandidate(c completion, by int) Input {
	n := len(c.candidates)
	c.chosen = ((c.chosen+by)%n + n) % n
	word := c.candidates[c.chosen]
	out := in.change(in.text[:c.from]+word+in.text[in.cursor:], c.from+len(word))
	out.completion = c
	return out
}
