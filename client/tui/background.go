package tui

import (
	"bytes"
	"cmp"
	"io"
	"regexp"
	"strconv"
	"time"

	"github.com/gdamore/tcell/v2"
)

// This file asks the terminal for the colour of its background (OSC 11). Many terminals do not
// answer, and some answers take long: nothing waits for them, and the names have colours that
// can be read on black and on white meanwhile.

const (
	askBackground = "\x1b]11;?\x1b\\"

	// answerTime is how long after the question px does not give the terminal back: the
	// answer would be typed into the shell.
	answerTime = 150 * time.Millisecond
)

// backgroundAnswer matches the terminal's answer, as rgb:ffff/ffff/ffff.
var backgroundAnswer = regexp.MustCompile(`\x1b]11;rgb:([0-9a-fA-F]{1,4})/([0-9a-fA-F]{1,4})/([0-9a-fA-F]{1,4})(\a|\x1b\\)`)

// background is the question for the terminal's background.
type background struct {
	askedAt  time.Time // zero: it was not asked
	answered bool      // the terminal has said it
	colour   tcell.Color
}

// askForBackground asks for the background if the theme depends on it. The console of Linux would
// print the question.
func (a *app) askForBackground() {
	theme := cmp.Or(a.opts.Config.Theme, "auto")
	tty, ok := a.screen.Tty()
	if ok && (theme == "auto" || theme == "rich") && len(a.theme.names) > 0 && !a.opts.Terminal.isConsole() {
		a.background.askedAt = time.Now()
		io.WriteString(tty, askBackground) //nolint:errcheck // without an answer all goes on
	}
}

// awaitBackground waits until an answer that is still to come would have come.
func (a *app) awaitBackground() {
	if !a.background.askedAt.IsZero() && !a.background.answered {
		time.Sleep(time.Until(a.background.askedAt.Add(answerTime)))
	}
}

// knowBackground draws in the colours that suit the background.
func (a *app) knowBackground(colour tcell.Color) {
	a.background.answered, a.background.colour = true, colour
	a.theme = a.themeFor(colour)
}

// takeBackground removes the terminal's reply from the input, and passes the colour to the program.
func (k *keyboard) takeBackground(read []byte) []byte {
	if k.background == nil {
		return read
	}
	m := backgroundAnswer.FindSubmatchIndex(read)
	if m == nil {
		return read
	}
	part := func(i int) int32 {
		digits := read[m[2*i]:m[2*i+1]]
		v, _ := strconv.ParseInt(string(digits), 16, 32) // it matches
		return int32(v * 255 / (1<<(4*len(digits)) - 1))
	}
	k.background(tcell.NewRGBColor(part(1), part(2), part(3)))
	k.background = nil // it was asked once
	return append(bytes.Clone(read[:m[0]]), read[m[1]:]...)
}
