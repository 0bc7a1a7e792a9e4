package main

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// progressLine rewrites one line at the bottom of a terminal. It writes nothing if w is not a terminal.
type progressLine struct {
	w     io.Writer
	on    bool // w is a terminal
	shown bool
}

func newProgressLine(f *os.File) progressLine {
	return progressLine{w: f, on: term.IsTerminal(int(f.Fd()))}
}

func (l *progressLine) write(text string) {
	if l.on {
		fmt.Fprintf(l.w, "\r%s\x1b[K", text)
		l.shown = true
	}
}

// clear removes the line.
func (l *progressLine) clear() {
	if l.shown {
		fmt.Fprint(l.w, "\r\x1b[K")
		l.shown = false
	}
}
