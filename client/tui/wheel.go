package tui

import (
	"regexp"

	"github.com/gdamore/tcell/v2"
)

// While a program draws on the whole screen and leaves the mouse to the terminal, most terminals send
// arrow keys for the wheel: some at once for each notch. They would bring older input into the line.

// sameArrows matches one arrow key up or down, any number of times.
var sameArrows = regexp.MustCompile(`^(?:(?:\x1b[O\[]A)+|(?:\x1b[O\[]B)+)$`)

// takeWheel takes arrow keys out of what was read that come faster than anybody presses them, and
// hands them to the program as notches of the wheel. A slow network can bring pressed ones as fast.
func (k *keyboard) takeWheel(read []byte) []byte {
	if k.wheel == nil {
		return read
	}
	for goesOn := true; goesOn && sameArrows.Match(read); {
		read, goesOn = k.readOn(read, lineEndWait)
	}
	notches := len(read) / len("\x1b[A") / wheelRows
	if notches == 0 || !sameArrows.Match(read) {
		return read
	}
	button := tcell.WheelUp
	if read[len(read)-1] == 'B' {
		button = tcell.WheelDown
	}
	for range notches {
		k.wheel(button)
	}
	return nil
}
