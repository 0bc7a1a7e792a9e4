package term

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"sync/atomic"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/resources/contain"
)

// Keyboard wraps a terminal and normalizes its input before tcell parses it. It reassembles split escape sequences
// (escape_reassembly.go), tells pastes from typing (bursts.go), and rewrites keys that tcell would misread.
type Keyboard struct {
	tcell.Tty
	waitForInput func(timeout time.Duration) bool // reports whether input arrives before the timeout; nil if unsupported
	// OnBackground is called once with the terminal's background colour. It may be nil.
	OnBackground func(tcell.Color)
	wheel        func(tcell.ButtonMask) // called for each wheel notch that arrives as arrow keys; may be nil
	isInTmux     bool                   // see applicationKeypad

	// escapeDelay is the extra time, as a time.Duration, to wait for the rest of an escape sequence before delivering
	// ESC as the Esc key. The program sets it while Esc would do something that cannot be undone.
	escapeDelay atomic.Int64

	isInList     atomic.Bool // see SetInList
	hasPanicked  atomic.Bool
	isClosed     atomic.Bool // see CloseScreen
	isDelivering atomic.Bool // tcell has read input, and has not asked for more yet

	lastText   []byte // the previous read, if it had only ordinary characters
	lastTextAt time.Time

	framer
	sizeLatch
	ready bytes.Buffer // normalized input that tcell has not yet read
}

// SetEscapeDelay sets the extra time to wait for the rest of an escape sequence before delivering ESC as the Esc key.
// Any goroutine may call it.
func (k *Keyboard) SetEscapeDelay(d time.Duration) { k.escapeDelay.Store(int64(d)) }

// Read returns normalized input to tcell.
func (k *Keyboard) Read(b []byte) (n int, err error) {
	defer contain.Recover(func() { // The goroutine belongs to tcell.
		k.hasPanicked.Store(true)
		err = contain.ErrPanic
	})
	k.isDelivering.Store(false)
	if k.ready.Len() == 0 {
		wasInPaste := k.inPaste
		read, err := k.readFramed()
		if err != nil {
			return 0, err
		}
		if !wasInPaste {
			read = k.frameBurst(read)
		}
		contain.Inject("keyboard", read)
		k.ready.Write(escapeControlStringKeys(rewriteSpecialKeys(normalizeKeys(separateEscapes(read)))))
		if k.ready.Len() == 0 {
			return 0, nil
		}
	}
	k.isDelivering.Store(true)
	if k.isClosed.Load() {
		k.isDelivering.Store(false)
		return 0, io.EOF
	}
	return k.ready.Read(b)
}

// readMore appends any input that arrives before the timeout. It reports false on a timeout or an error; the next
// read returns that error again.
func (k *Keyboard) readMore(read []byte, timeout time.Duration) (all []byte, continues bool) {
	if k.waitForInput == nil || !k.waitForInput(timeout) {
		return read, false
	}
	part, err := k.readFramed()
	return append(read, part...), err == nil
}

// controlString matches the start of a control string, with the rest of the string if it is complete, or a single shift.
var controlString = regexp.MustCompile(`\x1bN|\x1b[\]X^_](?:[^\a\x1b]*(?:\a|\x1b\\))?`)

// escapeControlStringKeys re-encodes the keys Alt-], Alt-X, Alt-^ and Alt-_. tcell would take their usual bytes for the
// start of a control string, and swallow every key until the string ends, even Ctrl-C. A complete control string is a
// terminal's late reply to a query, and is left for tcell to discard.
func escapeControlStringKeys(read []byte) []byte {
	return controlString.ReplaceAllFunc(read, func(match []byte) []byte {
		if len(match) > 2 {
			return match
		}
		return fmt.Appendf(nil, "\x1b\x1b[27;1;%d~", match[1]) // the first ESC means Alt
	})
}

// Write forwards tcell's output to the terminal. It extends tcell's kitty keyboard protocol request so that the
// terminal also reports base layout keys: the key at the same position on a US keyboard.
func (k *Keyboard) Write(b []byte) (int, error) {
	if !k.isInTmux {
		b = bytes.ReplaceAll(b, []byte(applicationKeypad), []byte(numericKeypad))
	}
	return k.Tty.Write(bytes.ReplaceAll(b, []byte(askForKeys), []byte(askForBaseKeys)))
}
