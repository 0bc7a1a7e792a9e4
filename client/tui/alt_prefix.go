package tui

import (
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/term"
)

// altPrefixTimeout is how long after Esc the next key is treated as pressed with Alt.
const altPrefixTimeout = 2 * time.Second

// typingWindow is the longest pause between an Esc-prefixed character and the next character for which both count as
// typed text, not as an Alt shortcut.
const typingWindow = 300 * time.Millisecond

// altPrefix is the state for entering Alt as Esc followed by a key.
type altPrefix struct {
	lastAltRune    rune // the last character that was treated as pressed with Alt
	lastAltRuneAt  time.Time
	viewportBefore chat.Viewport // the room and scroll position before lastAltRune ran its action
	escPressedAt   time.Time     // when Esc was pressed as a prefix; zero if it was not
	hadNotice      bool          // the key being handled has dismissed a status line notice
}

// altPrefixPending reports whether the next key is treated as pressed with Alt.
func (a *app) altPrefixPending() bool {
	return !a.alt.escPressedAt.IsZero() && a.opts.Now().Sub(a.alt.escPressedAt) < altPrefixTimeout
}

// handleEscKey ends the search and clears the selection. If there was no search, selection or notice, it acts as an Alt
// prefix for the next key.
func (a *app) handleEscKey() {
	closes := a.alt.hadNotice || a.st.Chosen != 0 || a.st.Search != "" || a.chat.Search().Active()
	a.chat.Selection().Clear()
	a.chat.Search().End()
	if !closes && a.inThread() {
		a.closeThread()
	} else if !closes {
		a.alt.escPressedAt = a.opts.Now()
	}
}

// applyAltPrefix adds Alt to a key that follows an Esc prefix, if that combination is bound. A second Esc cancels the
// prefix and returns false.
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
		if _, bound := a.keys.find(with); !bound {
			return e, true
		}
		if term.KeyName(e) == "" {
			a.alt.lastAltRune, a.alt.lastAltRuneAt, a.alt.viewportBefore = e.Rune(), a.opts.Now(), a.chat.Viewport()
		}
		return with, true
	}
}

// revertAltShortcutIfTyping is called for each typed character. If the previous character was treated as an Alt shortcut less than
// typingWindow ago, the user is typing text and pressed Esc only out of habit. In that case it restores the viewport
// from before the shortcut, and inserts the previous character as text.
func (a *app) revertAltShortcutIfTyping() {
	if a.opts.Now().Sub(a.alt.lastAltRuneAt) < typingWindow {
		a.chat.ReturnTo(a.alt.viewportBefore)
		a.insert(string(a.alt.lastAltRune))
	}
	a.alt.lastAltRuneAt = time.Time{}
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
