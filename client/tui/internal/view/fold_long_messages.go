package view

import (
	"fmt"
	"strings"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms/wordsearch"
)

// This file folds long messages, such as pasted logs, to their first lines. Enter expands the selected message until
// it is deselected.

const (
	minFoldedLines = 5  // minimum number of lines that folding a message must hide
	longLine       = 40 // a single line that wraps to more rows than this is folded too
)

// foldText returns the start of text that fills about rows rows, and a label for the hidden rest. The label is empty if
// nothing is hidden.
func foldText(l state.Line, text string, width, rows int) (first, hiddenLabel string) {
	if strings.Count(text, "\n") < minFoldedLines && len(text) < longLine*width { // the common case
		return text, ""
	}
	for at := 0; at < len(text); {
		line, _, _ := strings.Cut(text[at:], "\n")
		takes, more := 1+max(0, canvas.TextWidth(line)-1)/max(1, width), 1+strings.Count(text[at:], "\n")
		switch {
		case takes > rows && at > 0 && more >= minFoldedLines:
			return markup.FoldedStart(l.Record, text[:at-1]), fmt.Sprintf("… %d more lines", more)
		case takes > max(rows, longLine):
			first = text[:at] + canvas.Shorten(line, max(1, rows)*width)
			return first, fmt.Sprintf("… %d KiB more", (len(text)-len(first)+1023)>>10)
		}
		rows -= takes
		at += len(line) + 1
	}
	return text, ""
}

// matchesSearch reports whether text matches the current search.
func (f *Frame) matchesSearch(text string) bool {
	return f.State.Search != "" && wordsearch.Hits(f.State.Search, text) != nil
}

// isExpanded reports whether the user has expanded a message.
func (f *Frame) isExpanded(l state.Line) bool {
	return f.Expanded && l.Seq != 0 && l.Seq == f.State.Chosen
}

// IsFolded reports whether part of a message in the active room is hidden.
func (f *Frame) IsFolded(l state.Line, c Columns) bool {
	if _, isPoll := l.Poll(); isPoll || f.isExpanded(l) || l.StaysUnfolded() {
		return false
	}
	if len(f.State.Current().Parts(l)) > 1 {
		return true
	}
	_, text, _ := f.LineText(l)
	_, hiddenLabel := foldText(l, text, c.Text, f.foldedRows())
	return hiddenLabel != "" && !f.matchesSearch(text)
}

// foldedRows returns the approximate height of a folded message.
func (f *Frame) foldedRows() int { return max(4, min(10, f.Canvas.Height/4)) }
