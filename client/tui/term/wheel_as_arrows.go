package term

import (
	"regexp"

	"github.com/gdamore/tcell/v2"
)

// On the alternate screen without mouse reporting, most terminals send several arrow keys for each wheel notch. This
// file detects them, since they would otherwise step through the input history.

// arrowsPerNotch is how many arrow keys a terminal sends for one notch of the mouse wheel.
const arrowsPerNotch = 3

// sameArrows matches a run of only Up or only Down keys.
var sameArrows = regexp.MustCompile(`^(?:(?:\x1b[O\[]A)+|(?:\x1b[O\[]B)+)$`)

// SetInList sets whether arrow keys select a row, in which case each of them counts. Any goroutine may call it.
func (k *Keyboard) SetInList(is bool) { k.isInList.Store(is) }

// extractWheel removes arrow keys that arrive faster than a user can press them, and reports them as wheel notches. A
// slow network can batch real key presses in the same way.
func (k *Keyboard) extractWheel(read []byte) []byte {
	if k.wheel == nil || k.isInList.Load() {
		return read
	}
	notches := len(read) / len("\x1b[A") / arrowsPerNotch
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
