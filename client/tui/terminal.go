package tui

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gdamore/tcell/v2"
)

// SupportsTerminal reports whether the full-screen client supports a TERM value.
func SupportsTerminal(name string) bool {
	_, err := tcell.LookupTerminfo(name)
	return err == nil
}

// NewScreen returns a screen on the process's terminal that reassembles split escape sequences and holds Esc back briefly.
// It is for programs other than the chat client.
func NewScreen() (tcell.Screen, error) {
	keys, info, err := (*Terminal)(nil).tty()
	if err != nil {
		return nil, err
	}
	keys.escapeDelay.Store(int64(discardDelay))
	return tcell.NewTerminfoScreenFromTtyTerminfo(keys, info)
}

// newScreen returns the screen of a terminal.
func newScreen(t *Terminal) (tcell.Screen, error) {
	keys, info, err := t.tty()
	if err != nil {
		return nil, err
	}
	screen, err := tcell.NewTerminfoScreenFromTtyTerminfo(keys, info)
	keys.background = func(colour tcell.Color) {
		screen.PostEvent(tcell.NewEventInterrupt(colour)) //nolint:errcheck // if the event queue is full, the default colours stay
	}
	keys.wheel = func(button tcell.ButtonMask) {
		screen.PostEvent(tcell.NewEventMouse(0, 0, button, tcell.ModNone)) //nolint:errcheck // if the event queue is full, the notch can be dropped
	}
	return screen, err
}

// prepareEnvironment adjusts the environment variables that tcell reads. The C locale, common in containers, names no
// character set and would turn typed letters into question marks, so it is replaced with UTF-8, for the editor too.
// An explicit colour theme overrides NO_COLOR.
func prepareEnvironment(theme string) {
	if l := locale(); l == "C" || l == "POSIX" {
		os.Setenv("LC_ALL", "C.UTF-8") //nolint:errcheck // fails only for an invalid name
	}
	if choosesColours(theme) {
		os.Unsetenv("NO_COLOR") //nolint:errcheck // fails only for an invalid name
	}
}

// locale returns the locale that determines the character set of the process's terminal.
func locale() string { return cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")) }

// initScreen takes over the terminal.
func initScreen(s tcell.Screen) error {
	err := s.Init()
	if errors.Is(err, tcell.ErrNoCharset) {
		err = fmt.Errorf("%w: set a locale of UTF-8, for example LC_ALL=C.UTF-8", err)
	}
	return err
}

// writeTTY writes an escape sequence for which tcell has no API.
func (a *app) writeTTY(s string) {
	if a.editor.open { // tcell has released the terminal
		io.WriteString(os.Stdout, s) //nolint:errcheck // it is only a bell or a notification
		return
	}
	if tty, ok := a.screen.Tty(); ok {
		io.WriteString(tty, s) //nolint:errcheck // it is only a bell or a notification
	}
}

// setClipboard copies text to the terminal's clipboard (OSC 52), which the terminal may silently refuse. tcell sends
// the sequence only to terminals known to support it, so it is also written directly; a duplicate is harmless.
func (a *app) setClipboard(text string) {
	a.screen.SetClipboard([]byte(text))
	if !a.opts.Terminal.isConsole() { // the console would print the sequence
		a.writeTTY("\x1b]52;c;" + base64.StdEncoding.EncodeToString([]byte(text)) + "\x1b\\")
	}
}
