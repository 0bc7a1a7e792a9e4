package tui

import (
	"time"

	"positivity-exchange/client/state"
)

// idleTimeout is how long after a key press a terminal counts as focused if it does not report focus.
const idleTimeout = time.Minute

// attention tracks whether the user is watching the terminal.
type attention struct {
	keys         int       // count of keys, clicks and pastes; a late response does not navigate if it has changed
	keyAt        time.Time // time of the last key, click, paste or focus gain
	reportsFocus bool
}

// recordActivity records a key, click or paste, which implies focus. If the terminal had reported losing focus, its
// reports are distrusted until the next one arrives.
func (a *app) recordActivity() {
	a.attention.keys++
	if a.attention.keyAt = a.opts.Now(); a.st.Blurred {
		a.attention.reportsFocus = false
		a.st = a.focusedState()
	}
}

// focusedState returns the state as it would be with focus, with the visible records marked as read.
func (a *app) focusedState() state.State {
	st := a.st.Focus(true)
	if a.drawn.room == st.Active {
		st = st.Shown(a.drawn.records)
	}
	return st
}

// guessFocus treats a terminal that does not report focus as unfocused after idleTimeout.
func (a *app) guessFocus() {
	if !a.attention.reportsFocus && !a.st.Blurred && a.opts.Now().Sub(a.attention.keyAt) > idleTimeout {
		a.st = a.st.Focus(false)
	}
}
