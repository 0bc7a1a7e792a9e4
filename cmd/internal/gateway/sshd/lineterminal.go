package sshd

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"sync"
	"unicode"

	"github.com/rivo/uniseg"
	"golang.org/x/crypto/ssh"
)

// maxEditableLine is how many characters of a line can be edited. If a line grows longer, its start is passed to Read
// and can no longer be edited.
const maxEditableLine = 4096

// Control keys of a lineTerminal.
const (
	keyInterrupt = 0x03 // Ctrl-C
	keyEOF       = 0x04 // Ctrl-D
	keyEraseLine = 0x15 // Ctrl-U
	keyEraseWord = 0x17 // Ctrl-W
	keyEscape    = 0x1b
	keyDelete    = 0x7f
)

// lineTerminal does what the kernel's terminal driver does for a local program: it echoes keys, lets the user edit the
// line, and writes line ends as CR LF. An SSH client that requests a terminal leaves this to the server. Unlike
// golang.org/x/term, it writes no escape sequences.
type lineTerminal struct {
	keys      *bufio.Reader
	echo      bool
	interrupt func() // called for Ctrl-C

	ready    bytes.Buffer // finished lines that Read has not returned yet
	previous rune         // the last key
	escape   bool         // the keys are part of an escape sequence, such as an arrow key

	mu   sync.Mutex
	out  io.Writer
	line []rune // the line being edited
}

func newLineTerminal(conn io.ReadWriter, echo bool, interrupt func()) *lineTerminal {
	return &lineTerminal{keys: bufio.NewReader(conn), out: conn, echo: echo, interrupt: interrupt}
}

// Write prints complete lines. A line that the user is typing is repeated below them.
func (t *lineTerminal) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.ReplaceAll(string(b), "\n", "\r\n")
	if t.echo && len(t.line) > 0 {
		text = "\r\n" + text + string(t.line)
	}
	if _, err := io.WriteString(t.out, text); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Read returns the lines that the user has finished. An unfinished line is dropped when the input ends.
func (t *lineTerminal) Read(b []byte) (int, error) {
	for t.ready.Len() == 0 {
		key, _, err := t.keys.ReadRune()
		if err == nil {
			err = t.press(key)
		}
		if err != nil {
			return 0, err
		}
	}
	return t.ready.Read(b)
}

// press handles one key.
func (t *lineTerminal) press(key rune) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	previous, inSequence, echo := t.previous, t.escape, ""
	t.previous, t.escape = key, false
	switch {
	case key == keyEscape:
		t.escape = true
	case inSequence && previous == keyEscape && (key == '[' || key == 'O'), inSequence && previous != keyEscape && key >= ' ' && key < '@':
		t.escape = true
	case inSequence && previous != keyEscape && key >= '@' && key <= '~': // This key ends the escape sequence.
	case key == keyInterrupt:
		t.interrupt()
		return io.EOF
	case key == keyEOF && len(t.line) == 0:
		return io.EOF
	case key == '\n' && previous == '\r':
	case key == '\r', key == '\n':
		t.ready.WriteString(string(t.line) + "\n")
		t.line, echo = nil, "\r\n"
	case key == '\b', key == keyDelete:
		echo = t.eraseFrom(max(0, len(t.line)-1))
	case key == keyEraseLine:
		echo = t.eraseFrom(0)
	case key == keyEraseWord:
		start := strings.TrimRightFunc(strings.TrimRight(string(t.line), " "), func(r rune) bool { return r != ' ' })
		echo = t.eraseFrom(len([]rune(start)))
	case key == '\t' || !unicode.IsControl(key):
		if len(t.line) == maxEditableLine {
			t.ready.WriteString(string(t.line))
			t.line = nil
		}
		t.line, echo = append(t.line, key), string(key)
	}
	if !t.echo || echo == "" {
		return nil
	}
	_, err := io.WriteString(t.out, echo)
	return err
}

// eraseFrom shortens the line to n characters, and returns the output that erases the rest on the terminal.
func (t *lineTerminal) eraseFrom(n int) string {
	width := uniseg.StringWidth(string(t.line[n:]))
	t.line = t.line[:n]
	return strings.Repeat("\b \b", width)
}

// wantsEcho reports whether the terminal modes of a pty-req (RFC 4254, section 8) leave echo on. Emacs turns it off,
// because it shows the input itself.
func wantsEcho(modes []byte) bool {
	const firstUndefined = 160 // Terminal mode opcodes from 160 have arguments of undefined length, so parsing stops there.
	for ; len(modes) >= 5 && modes[0] != 0 && modes[0] < firstUndefined; modes = modes[5:] {
		if modes[0] == ssh.ECHO {
			return binary.BigEndian.Uint32(modes[1:]) != 0
		}
	}
	return true
}
