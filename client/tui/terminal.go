package tui

import (
	"encoding/base64"
	"io"
	"os"

	"positivity-exchange/client/tui/term"
)

// prepareEnvironment adjusts the environment variables that tcell reads. The C locale, common in containers, names no
// character set and would turn typed letters into question marks, so it is replaced with UTF-8, for the editor too.
// An explicit colour theme overrides NO_COLOR.
func prepareEnvironment(theme string) {
	if l := term.Locale(); l == "C" || l == "POSIX" {
		os.Setenv("LC_ALL", "C.UTF-8")
	}
	if choosesColours(theme) {
		os.Unsetenv("NO_COLOR")
	}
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
	if !a.opts.Terminal.IsConsole() { // the console would print the sequence
		a.writeTTY("\x1b]52;c;" + base64.StdEncoding.EncodeToString([]byte(text)) + "\x1b\\")
	}
}
