package tui

import (
	"cmp"
	"io"
	"time"

	"github.com/gdamore/tcell/v2"
)

// This file queries the terminal's background colour (OSC 11). Many terminals reply late or never, so drawing does
// not wait: until a reply arrives, names use colours that are legible on both black and white.

const (
	backgroundQuery = "\x1b]11;?\x1b\\"

	// backgroundReplyWait is the minimum time between the query and releasing the terminal. A reply after the release
	// would be typed into the shell.
	backgroundReplyWait = 150 * time.Millisecond
)

// backgroundProbe is the state of the background colour query.
type backgroundProbe struct {
	askedAt  time.Time // zero: no query was sent
	answered bool
	colour   tcell.Color
}

// queryBackgroundColour queries the background colour if the theme depends on it. It skips the Linux console, which
// would print the query.
func (a *app) queryBackgroundColour() {
	theme := cmp.Or(a.chat.Config().Theme, "auto")
	tty, ok := a.screen.Tty()
	if ok && (theme == "auto" || theme == "rich") && len(a.theme.Names) > 0 && !a.opts.Terminal.IsConsole() {
		a.background.askedAt = time.Now()
		io.WriteString(tty, backgroundQuery) //nolint:errcheck // the reply is optional
	}
}

// awaitBackgroundColourReply gives an outstanding reply time to arrive.
func (a *app) awaitBackgroundColourReply() {
	if !a.background.askedAt.IsZero() && !a.background.answered {
		time.Sleep(time.Until(a.background.askedAt.Add(backgroundReplyWait)))
	}
}

// setBackgroundColour switches to the theme for the reported background colour.
func (a *app) setBackgroundColour(colour tcell.Color) {
	a.background.answered, a.background.colour = true, colour
	a.theme = a.themeFor(colour)
}
