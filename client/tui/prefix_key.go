package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/term"
)

// The prefix key adds Alt to the next key, for keyboards that lack Alt. It has no other meaning, so it needs no timeout.

// prefixAction is the name of the prefix key's action.
const prefixAction = "alt"

// applyPrefix returns the event to queue, or nil if e only starts or cancels the prefix. It runs before the queue, so that
// a shortcut waits for the screen in the same way with the prefix as with Alt.
func (a *app) applyPrefix(e tcell.Event) tcell.Event {
	wasPrefixed := a.isPrefixed
	a.isPrefixed = false
	key, isKey := e.(*tcell.EventKey)
	if !isKey || a.ahead.isInPaste || a.st.Page != state.PageChat {
		return e
	}
	act, _ := a.keys.find(term.ToLatinKey(key))
	if act.name == prefixAction || (wasPrefixed && key.Key() == tcell.KeyEscape) {
		a.isPrefixed = !wasPrefixed
		return nil
	}
	if !wasPrefixed {
		return e
	}
	shortcut := withAlt(key)
	if _, isBound := a.keys.find(shortcut); isBound {
		return shortcut
	}
	return e
}

// prefixHint returns the status line after the prefix key, with as many common shortcuts as fit into width columns.
func (a *app) prefixHint(width int) string {
	hint := "Alt + next key"
	for _, key := range []struct{ action, does string }{
		{"palette", "rooms"}, {"next-unread", "next"}, {"newline", "new line"}, {"first-unread", "first new"},
	} {
		if longer := hint + a.view().Hint(" · ", key.action, key.does); canvas.TextWidth(longer) <= width {
			hint = longer
		}
	}
	return hint
}
