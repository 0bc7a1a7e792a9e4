package tui

import (
	"fmt"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file folds long messages, such as pasted logs, to their first lines. Enter expands the selected message until
// it is deselected.

const (
	minFoldedLines = 5  // hiding fewer lines gains nothing
	longLine       = 40 // rows above which a single line is folded too
)

// fold returns the start of text that fills about rows rows, and a label for the hidden rest. The label is empty if
// nothing is hidden.
func fold(text string, width, rows int) (first, left string) {
	if strings.Count(text, "\n") < minFoldedLines && len(text) < longLine*width { // the common case
		return text, ""
	}
	for at := 0; at < len(text); {
		line, _, _ := strings.Cut(text[at:], "\n")
		takes, more := 1+max(0, textWidth(line)-1)/max(1, width), 1+strings.Count(text[at:], "\n")
		switch {
		case takes > rows && at > 0 && more >= minFoldedLines:
			return text[:at-1], fmt.Sprintf("… %d more lines", more)
		case takes > max(rows, longLine):
			first = text[:at] + shorten(line, max(1, rows)*width)
			return first, fmt.Sprintf("… %d KiB more", (len(text)-len(first)+1023)>>10)
		}
		rows -= takes
		at += len(line) + 1
	}
	return text, ""
}

// matchesSearch reports whether text matches the current search.
func (a *app) matchesSearch(text string) bool {
	if a.st.Search == "" {
		return false
	}
	from, _ := comms.NewFinder(a.st.Search).Find(text)
	return from >= 0
}

// isExpanded reports whether the user has expanded a message.
func (a *app) isExpanded(l state.Line) bool { return a.expanded && l.Seq != 0 && l.Seq == a.st.Chosen }

// isFolded reports whether part of a message in the active room is hidden.
func (a *app) isFolded(l state.Line) bool {
	if a.isExpanded(l) {
		return false
	}
	if len(a.st.Current().Parts(l)) > 1 {
		return true
	}
	_, text, _ := a.lineText(l)
	_, left := fold(text, a.drawn.columns.text, a.foldedRows())
	return left != "" && !a.matchesSearch(text)
}

// foldedRows returns the approximate height of a folded message.
func (a *app) foldedRows() int { return max(4, min(10, a.canvas.height/4)) }

// expandSelected unfolds the selected message and scrolls to its first line.
func (a *app) expandSelected() {
	a.expanded = true
	a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.ScrollTo(a.st.Chosen, 0) })
	r := a.st.Current()
	a.scrollRows(max(0, a.rowsOf(r, len(r.Lines)-1-r.Scroll)-a.drawn.height+1)) // the first row may be replaced by a header
}

// collapseSelected folds the selected message again, and brings its end into view if it was below the screen.
func (a *app) collapseSelected() {
	a.expanded = false
	a.st = a.st.Update(a.st.Active, func(r *state.Room) {
		if at := len(r.Lines) - 1 - r.Scroll; at == a.indexOfSelected(r.Lines) {
			r.Under = 0
		}
	})
}
