package tui

import (
	"encoding/base64"
	"io"
	"os"
)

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
	if !a.opts.Terminal.IsConsole() { // the Linux console would print the escape sequence as text
		a.writeTTY("\x1b]52;c;" + base64.StdEncoding.EncodeToString([]byte(text)) + "\x1b\\")
	}
}
