package tui

import (
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/term"
)

// altPrefixTimeout is how long after Esc the next key is treated as pressed with Alt.
const altPrefixTimeout = 2 * time.Second

// typingWindow is how long a shortcut that was typed as Esc and a character waits for the next character, which would
// make both of them text. A shortcut that marks as read waits for altPrefixTimeout, because users also type slowly.
const typingWindow = 300 * time.Millisecond

// altPrefix is the state for entering Alt as Esc followed by a key.
type altPrefix struct {
	escPressedAt time.Time       // when Esc was pressed as a prefix; zero if it was not
	held         *tcell.EventKey // the shortcut that waits for typingWindow, or nil
	hadNotice    bool            // the key being handled has dismissed a status line notice
}

// altPrefixPending reports whether the next key is treated as pressed with Alt.
func (a *app) altPrefixPending() bool {
	return !a.alt.escPressedAt.IsZero() && a.opts.Now().Sub(a.alt.escPressedAt) < altPrefixTimeout
}

// handleEscKey cancels a question or a destination, or else closes the list, or else ends the search and clears the
// selection, or else closes the thread. If there was none of these and no notice, it acts as an Alt prefix for
// the next key.
func (a *app) handleEscKey() {
	if a.chat.Input().Cancel() {
		return
	}
	if a.showsList() && a.st.Chosen == 0 {
		a.chat.CloseList()
		return
	}
	closes := a.st.Chosen != 0 || a.st.Search != "" || a.chat.Search().Active()
	a.chat.Selection().Clear()
	a.chat.Search().End()
	if (!closes && a.inThread()) || a.chat.Input().IsOpeningThread() {
		a.chat.Input().CloseThread()
	} else if !closes && !a.alt.hadNotice {
		a.alt.escPressedAt = a.opts.Now()
	}
}

// applyAltPrefix adds Alt to a key that follows an Esc prefix, if that combination is bound. It returns false for a
// second Esc, which cancels the prefix, and for a shortcut that must wait.
func (a *app) applyAltPrefix(e *tcell.EventKey) (meant *tcell.EventKey, ok bool) {
	waits := a.altPrefixPending()
	a.alt.escPressedAt = time.Time{}
	switch with := tcell.NewEventKey(e.Key(), e.Rune(), e.Modifiers()|tcell.ModAlt); {
	case !waits, e.Rune() == '/':
		// A slash never gets Alt. It starts a command such as a direct message, and without the slash the rest of the
		// line would be posted to the room.
		return e, true
	case e.Key() == tcell.KeyEscape:
		return nil, false
	default:
		act, bound := a.keys.find(with)
		if !bound {
			return e, true
		}
		if term.KeyName(e) != "" || opensList(act.name) {
			return with, true
		}
		wait := typingWindow
		if act.name == "read" || act.name == "read-all" {
			wait = altPrefixTimeout
		}
		a.alt.held = with
		a.effects.After(wait, func() {
			if a.alt.held == with {
				a.settleAltShortcut(nil)
			}
		})
		return nil, false
	}
}

// opensList reports whether an action takes the keys that follow it.
func opensList(action string) bool {
	return slices.Contains([]string{"palette", "mentions", "search", "find", "bare"}, action)
}

// settleAltShortcut ends the wait of a shortcut. If the next key continues a text, the user has pressed Esc only out of
// habit, and the character is text too. next is nil if no key has followed in time.
func (a *app) settleAltShortcut(next *tcell.EventKey) {
	held := a.alt.held
	if held == nil {
		return
	}
	a.alt.held = nil
	if next != nil && (term.KeyName(next) == "" || slices.Contains([]string{"Enter", "Backspace", "Tab"}, term.KeyName(next))) {
		a.insert(string(held.Rune()))
	} else if act, ok := a.keys.find(held); ok {
		act.run(a)
	}
}

// altHint returns the status line for a pending Alt prefix: as many common Alt keys as fit into width columns.
func (a *app) altHint(width int) (hint string) {
	for _, key := range []struct{ action, does string }{
		{"palette", "rooms"}, {"next-unread", "next"}, {"newline", "new line"}, {"first-unread", "first new"},
	} {
		if longer := hint + a.view().Hint(" · ", key.action, key.does); canvas.TextWidth(strings.TrimPrefix(longer, " · ")) <= width {
			hint = longer
		}
	}
	return strings.TrimPrefix(hint, " · ")
}
