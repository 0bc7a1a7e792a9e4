package tui

import (
	"strings"

	"positivity-exchange/client/tui/internal/canvas"
)

// This file supports phones and tablets, whose keyboards lack Alt and often other special keys.

// mobileWidth is the window width below which an SSH user is assumed to be on a phone.
const mobileWidth = 60

// isMobile reports whether the user seems to be on a phone, where taps work regardless of the mouse setting.
func (a *app) isMobile() bool {
	w, _ := a.screen.Size()
	return a.opts.Terminal != nil && w < mobileWidth
}

// handleStatusLineClick handles a click at column x of the status line: it runs the key named there, or jumps to the
// unread messages.
func (a *app) handleStatusLineClick(x int) {
	if x >= a.canvas.Width-len(statusHelp) {
		a.Help("")
		return
	}
	end := 1 // screen column after the current segment of the status line
	for _, part := range strings.Split(a.drawn.status, " · ") {
		if end += canvas.TextWidth(part + " · "); x >= end {
			continue
		}
		key, _, _ := strings.Cut(part, " ")
		if act, bound := a.keys[key]; bound {
			act.run(a)
		} else if strings.HasSuffix(part, " below") {
			a.chat.ShowNewest()
		} else if strings.HasPrefix(part, "@") || key == "Activity" || strings.Contains(part, " unread") {
			a.openNextUnread()
		}
		return
	}
}
