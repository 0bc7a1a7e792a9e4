package cmdline

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// ProgressLine rewrites one line at the bottom of a terminal. It writes nothing if Out is not a terminal.
type ProgressLine struct {
	Out        io.Writer
	OnTerminal bool // Out is a terminal
	shown      bool
}

// NewProgressLine returns a progress line that writes to f.
func NewProgressLine(f *os.File) ProgressLine {
	return ProgressLine{Out: f, OnTerminal: term.IsTerminal(int(f.Fd()))}
}

// Set replaces the text of the line.
func (l *ProgressLine) Set(text string) {
	if l.OnTerminal {
		fmt.Fprintf(l.Out, "\r%s\x1b[K", text)
		l.shown = true
	}
}

// Clear removes the line.
func (l *ProgressLine) Clear() {
	if l.shown {
		fmt.Fprint(l.Out, "\r\x1b[K")
		l.shown = false
	}
}
