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

// KnowsTerminal reports whether the screen can be drawn on a terminal with that name, as
// TERM has it.
func KnowsTerminal(name string) bool {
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
		screen.PostEvent(tcell.NewEventInterrupt(colour)) //nolint:errcheck // with so many keys to handle, colours can wait for ever
	}
	keys.wheel = func(button tcell.ButtonMask) {
		screen.PostEvent(tcell.NewEventMouse(0, 0, button, tcell.ModNone)) //nolint:errcheck // with so many keys to handle, it need not turn
	}
	return screen, err
}

// prepareEnvironment changes the process's environment, which the screen's library obeys. The locale C, as in a bare
// container, names no character set, and typed letters would become question marks: so UTF-8 is assumed then, for the
// editor too. NO_COLOR does not count for a theme with colours.
func prepareEnvironment(theme string) {
	if l := locale(); l == "C" || l == "POSIX" {
		os.Setenv("LC_ALL", "C.UTF-8") //nolint:errcheck // fails only for an invalid name
	}
	if choosesColours(theme) {
		os.Unsetenv("NO_COLOR") //nolint:errcheck // the same
	}
}

// locale returns the one that says which characters the process's terminal has.
func locale() string { return cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")) }

// initScreen takes over the terminal.
func initScreen(s tcell.Screen) error {
	err := s.Init()
	if errors.Is(err, tcell.ErrNoCharset) {
		err = fmt.Errorf("%w: set a locale of UTF-8, for example LC_ALL=C.UTF-8", err)
	}
	return err
}

// writeTTY sends the terminal bytes for which the screen's library has no call.
func (a *app) writeTTY(s string) {
	if a.editor.open { // the library has given the terminal away
		io.WriteString(os.Stdout, s) //nolint:errcheck // it is only a bell or a notification
		return
	}
	if tty, ok := a.screen.Tty(); ok {
		io.WriteString(tty, s) //nolint:errcheck // the same
	}
}

// setClipboard puts text into the terminal's clipboard (OSC 52). The terminal may forbid
// it, and does not say so. The library asks only the terminals that it knows to have a
// clipboard, so that the sequence is sent here too: twice does no harm.
func (a *app) setClipboard(text string) {
	a.screen.SetClipboard([]byte(text))
	if !a.opts.Terminal.isConsole() { // which would print the sequence
		a.writeTTY("\x1b]52;c;" + base64.StdEncoding.EncodeToString([]byte(text)) + "\x1b\\")
	}
}
