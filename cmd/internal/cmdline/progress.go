package cmdline

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// ProgressLine rewrites one line at the bottom of a terminal. It writes nothing if w is not a terminal.
type ProgressLine struct {
	W     io.Writer
	On    bool // w is a terminal
	shown bool
}

func NewProgressLine(f *os.File) ProgressLine {
	return ProgressLine{W: f, On: term.IsTerminal(int(f.Fd()))}
}

func (l *ProgressLine) Write(text string) {
	if l.On {
		fmt.Fprintf(l.W, "\r%s\x1b[K", text)
		l.shown = true
	}
}

// Clear removes the line.
func (l *ProgressLine) Clear() {
	if l.shown {
		fmt.Fprint(l.W, "\r\x1b[K")
		l.shown = false
	}
}
