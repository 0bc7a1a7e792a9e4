package lineedit

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

const (
	maxUndo      = 100     // maximum number of undo steps
	maxUndoBytes = 4 << 20 // approximate memory limit for the undo steps of a long text
)

// Input is a line editor: a text and a cursor that moves by grapheme clusters. It is a value, and its methods return
// modified copies.
type Input struct {
	text   string // may contain newlines
	cursor int    // byte offset in text
	killed string // most recently cut text, for Yank
	aside  string // text temporarily replaced by a command; see Command
	pasted string // the first word of the text, if it was pasted

	undo []undoStep // earlier states, newest last

	recalled int    // history entry being shown, counted from the newest; 0 if none
	draft    string // the text that the user had typed before recalling a history entry

	completion completion // completion in progress; reset by the next change or move

	wordEnd int  // offset after the last typed character; typing there extends the same undo step
	cutting bool // the last change was a cut, so the next cut is added to the killed field
	marked  bool // the whole text is selected; see Mark
}

// undoStep is a state that Undo restores.
type undoStep struct {
	text   string
	cursor int // byte offset in text
}

// NewInput returns an input that holds text, with the cursor at its end.
func NewInput(text string) Input { return Input{text: text, cursor: len(text)} }

// String returns the text.
func (in Input) String() string { return in.text }

// Own returns the text that the user has typed, even while a history entry is shown instead.
func (in Input) Own() string {
	if in.Recalling() {
		return in.draft
	}
	return in.text
}

// Before returns the text before the cursor.
func (in Input) Before() string { return in.text[:in.cursor] }

// Empty reports whether there is no text.
func (in Input) Empty() bool { return in.text == "" }

// Mark selects the whole text, so that typing replaces it. Moving the cursor clears the selection.
func (in Input) Mark() Input {
	in = in.End()
	in.marked = in.text != ""
	return in
}

// Marked reports whether the text is selected.
func (in Input) Marked() bool { return in.marked }

// change sets the text and saves the old text for Undo. If the new text is empty and Command has set a draft aside,
// that draft is restored.
func (in Input) change(text string, cursor int) Input {
	if text == "" {
		text, cursor, in.aside = in.aside, len(in.aside), ""
	}
	if text != in.text {
		in = in.pushUndo(maxUndo)
		in.recalled = 0
	}
	if !strings.HasPrefix(text, in.pasted) {
		in.pasted = ""
	}
	in.text = text
	return in.moveTo(cursor)
}

// pushUndo saves the current text for Undo, keeping at most limit older steps. It does not modify the old slice,
// which earlier copies of the Input share.
func (in Input) pushUndo(limit int) Input {
	from, to := max(0, len(in.undo)-min(limit, maxUndoBytes/(len(in.text)+1))), len(in.undo)
	in.undo = append(in.undo[from:to:to], undoStep{in.text, in.cursor})
	return in
}

// moveTo sets the cursor, and ends any completion, undo group, run of cuts or selection.
func (in Input) moveTo(at int) Input {
	in.cursor, in.completion, in.wordEnd, in.cutting, in.marked = at, completion{}, 0, false, false
	return in
}

// Undo reverts the last change.
func (in Input) Undo() Input {
	if n := len(in.undo); n > 0 {
		in.text, in.cursor = in.undo[n-1].text, in.undo[n-1].cursor
		in.undo = in.undo[:n-1]
	}
	if in.text == in.aside {
		in.aside = ""
	}
	return in.moveTo(in.cursor)
}

// Insert inserts s at the cursor. The characters of a word form one undo step.
func (in Input) Insert(s string) Input {
	if in.marked {
		in = in.change("", 0)
	}
	out := in.change(in.text[:in.cursor]+s+in.text[in.cursor:], in.cursor+len(s))
	if r, n := utf8.DecodeRuneInString(s); n > 0 && n == len(s) && r != ' ' && r != '\n' {
		if in.wordEnd > 0 && in.wordEnd == in.cursor {
			out.undo = out.undo[:len(out.undo)-1]
		}
		out.wordEnd = out.cursor
	}
	return out
}

// Paste is like Insert, for pasted text.
func (in Input) Paste(s string) Input {
	out := in.Insert(s)
	if in.cursor == 0 {
		out.pasted, _, _ = strings.Cut(s, " ")
	}
	return out
}

// IsPasted reports whether the first word was pasted, and has not been changed since.
func (in Input) IsPasted() bool { return in.pasted != "" && strings.HasPrefix(in.text, in.pasted) }

// Set replaces the text.
func (in Input) Set(s string) Input { return in.change(s, len(s)) }

// Command temporarily replaces the text with the start of a command. The text is restored once the command is sent or
// erased.
func (in Input) Command(s string) Input {
	if in.aside == "" && in.text != s {
		in.aside = in.text
	}
	return in.change(s, len(s))
}

// Aside returns the text that Command replaced, or "" if there is none.
func (in Input) Aside() string { return in.aside }

// offsetAfterMove returns the cursor's offset after moving by the given number of grapheme clusters, limited to the text.
func (in Input) offsetAfterMove(by int) int {
	at := in.cursor
	for ; by > 0 && at < len(in.text); by-- {
		cluster, _, _, _ := uniseg.FirstGraphemeClusterInString(in.text[at:], -1)
		at += len(cluster)
	}
	for ; by < 0 && at > 0; by++ {
		// Clusters can only be found by scanning forward. None spans a newline, so start at the beginning of the
		// line.
		from := strings.LastIndexByte(in.text[:at-1], '\n') + 1
		last := from
		for g := uniseg.NewGraphemes(in.text[from:at]); g.Next(); {
			last, _ = g.Positions()
			last += from
		}
		at = last
	}
	return at
}

// Move moves the cursor by the given number of grapheme clusters.
func (in Input) Move(by int) Input { return in.moveTo(in.offsetAfterMove(by)) }

// Home moves to the start of the line.
func (in Input) Home() Input { return in.moveTo(in.lineStart()) }

// End moves to the end of the line.
func (in Input) End() Input { return in.moveTo(in.lineEnd()) }

// WordLeft moves to the start of the word before the cursor.
func (in Input) WordLeft() Input { return in.moveTo(in.wordLeft()) }

// WordRight moves to the end of the word after the cursor.
func (in Input) WordRight() Input { return in.moveTo(in.wordRight()) }

// lineStart returns where the cursor's line begins.
func (in Input) lineStart() int { return strings.LastIndexByte(in.Before(), '\n') + 1 }

// lineEnd returns where the cursor's line ends.
func (in Input) lineEnd() int {
	if i := strings.IndexByte(in.text[in.cursor:], '\n'); i >= 0 {
		return in.cursor + i
	}
	return len(in.text)
}

// wordLeft returns where the word before the cursor begins.
func (in Input) wordLeft() int {
	before := strings.TrimRightFunc(in.Before(), func(r rune) bool { return !isWord(r) })
	return len(strings.TrimRightFunc(before, isWord))
}

// wordRight returns where the word after the cursor ends.
func (in Input) wordRight() int {
	after := in.text[in.cursor:]
	rest := strings.TrimLeftFunc(after, func(r rune) bool { return !isWord(r) })
	rest = strings.TrimLeftFunc(rest, isWord)
	return len(in.text) - len(rest)
}

// isWord reports whether r is a word character, as in readline.
func isWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r) }

// Delete removes grapheme clusters after the cursor, or before it if by is negative.
func (in Input) Delete(by int) Input {
	if in.marked {
		return in.change("", 0)
	}
	to := in.offsetAfterMove(by)
	low, high := min(in.cursor, to), max(in.cursor, to)
	return in.change(in.text[:low]+in.text[high:], low)
}

// cut removes the text between two offsets and saves it for Yank. Consecutive cuts are concatenated.
func (in Input) cut(from, to int) Input {
	if from == to {
		return in
	}
	killed := in.text[from:to]
	if in.cutting && from < in.cursor {
		killed += in.killed
	} else if in.cutting {
		killed = in.killed + killed
	}
	in = in.change(in.text[:from]+in.text[to:], from)
	in.killed, in.cutting = killed, true
	return in
}

// KillWord deletes back to the previous whitespace, and saves the text for Yank.
func (in Input) KillWord() Input {
	before := strings.TrimRight(in.Before(), " \n")
	return in.cut(strings.LastIndexAny(before, " \n")+1, in.cursor)
}

// KillWordLeft cuts back to the start of the word before the cursor.
func (in Input) KillWordLeft() Input { return in.cut(in.wordLeft(), in.cursor) }

// KillWordRight cuts to the end of the word after the cursor.
func (in Input) KillWordRight() Input { return in.cut(in.cursor, in.wordRight()) }

// KillLeft cuts back to the start of the line.
func (in Input) KillLeft() Input { return in.cut(in.lineStart(), in.cursor) }

// KillRight cuts to the end of the line.
func (in Input) KillRight() Input { return in.cut(in.cursor, in.lineEnd()) }

// Killed returns the most recently cut text.
func (in Input) Killed() string { return in.killed }

// WithKilled sets the text that Yank inserts, so that several inputs can share it.
func (in Input) WithKilled(text string) Input {
	in.killed = text
	return in
}

// Yank inserts the most recently cut text.
func (in Input) Yank() Input { return in.Insert(in.killed) }

// Swap transposes the grapheme clusters before and after the cursor.
func (in Input) Swap() Input {
	at := in
	if at.cursor == len(at.text) {
		at = at.Move(-1)
	}
	left, right := at.offsetAfterMove(-1), at.offsetAfterMove(1)
	if left == at.cursor {
		return in
	}
	text := at.text[:left] + at.text[at.cursor:right] + at.text[left:at.cursor] + at.text[right:]
	return in.change(text, right)
}

// Vertical moves the cursor one line down, or up if by is -1, keeping its column. It reports whether that line
// exists.
func (in Input) Vertical(by int) (Input, bool) {
	start := in.lineStart()
	column := uniseg.GraphemeClusterCount(in.text[start:in.cursor])
	to := start - 1 // end of the previous line
	if by > 0 {
		to = in.lineEnd() + 1
	}
	if to < 0 || to > len(in.text) {
		return in, false
	}
	in = in.moveTo(to).Home()
	for end := in.lineEnd(); column > 0 && in.cursor < end; column-- {
		in.cursor = in.offsetAfterMove(1)
	}
	return in, true
}
