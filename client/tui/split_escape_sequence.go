package tui

import (
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

// This file keeps the start of a split escape sequence from acting as the Esc key; see
// term/escape_reassembly.go.

const (
	discardDelay = 300 * time.Millisecond // how long to hold back an Esc that would discard a search, a selection or a paste
	quitDelay    = time.Second            // how long to hold back an Esc that would quit the program
)

// configureKeyboard makes the keyboard delay Esc whenever undoEscKey could not undo its effect.
// During the delay, the rest of a split escape sequence can arrive. It also tells the keyboard whether a list is open.
func (a *app) configureKeyboard() {
	tty, _ := a.screen.Tty()
	keys, ok := tty.(*term.Keyboard)
	if !ok {
		return
	}
	var delay time.Duration
	switch {
	case a.st.Page == state.PageConnect:
		delay = quitDelay
	case a.st.Overlay == state.OverlayPreview, a.st.Overlay == state.OverlaySearch, a.st.Chosen != 0, a.st.Search != "",
		a.ahead.question.isOpen(), a.showsList():
		delay = discardDelay
	}
	keys.SetEscapeDelay(delay)
	_, isAsking := a.st.Pending.Destination().Question()
	keys.SetInList(isAsking || a.queryInput() != nil)
}

// undoEscKey undoes an Esc that has turned out to be the start of a sequence: the help, the palette or the copy mode that
// it has closed is open again.
func (a *app) undoEscKey() {
	switch closed := a.overlayAtLastKey; closed {
	case state.OverlayHelp, state.OverlayPalette, state.OverlayBare:
		a.st.Overlay = closed
	}
}
