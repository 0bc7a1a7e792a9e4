package lineterm

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/rivo/uniseg"
)

// maxEditableLine is how many characters of a line can be edited. If a line grows longer, its start is passed to Read
// and can no longer be edited.
const maxEditableLine = 1 << 15

// Control keys of a Terminal.
const (
	keyInterrupt = 0x03 // Ctrl-C
	keyEOF       = 0x04 // Ctrl-D
	keyEraseLine = 0x15 // Ctrl-U
	keyEraseWord = 0x17 // Ctrl-W
	keyEscape    = 0x1b
	keyDelete    = 0x7f
)

// sequenceStart matches an escape sequence that lacks its end. rxvt ends some keys with "$".
var sequenceStart = regexp.MustCompile(`^\x1b(?:\[\[|[\[O][0-?]{0,32})?$`)

// Terminal replaces the kernel's terminal driver: it echoes keys, lets the user edit the line, and writes line ends as
// CR LF. Unlike golang.org/x/term, it writes no escape sequences.
type Terminal struct {
	keys      *bufio.Reader
	echo      bool
	interrupt func() // called for Ctrl-C

	ready    bytes.Buffer // finished lines that Read has not returned yet
	previous rune         // the last key
	sequence string       // the incomplete escape sequence, such as that of an arrow key

	mu   sync.Mutex
	out  io.Writer
	line []rune // the line being edited, up to the cursor
	tail []rune // the rest of that line
}

// New returns a terminal that reads keys and draws on out.
func New(keys io.Reader, out io.Writer, echo bool, interrupt func()) *Terminal {
	return &Terminal{keys: bufio.NewReader(keys), out: out, echo: echo, interrupt: interrupt}
}

// Write prints complete lines. A line that the user is typing is repeated below them.
func (t *Terminal) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.ReplaceAll(string(b), "\n", "\r\n")
	if t.echo && len(t.line)+len(t.tail) > 0 {
		text = "\r\n" + text + string(t.line) + t.drawTail(0)
	}
	if _, err := io.WriteString(t.out, text); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Read returns the lines that the user has finished. An unfinished line is dropped when the input ends.
func (t *Terminal) Read(b []byte) (int, error) {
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
func (t *Terminal) press(key rune) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if key == '\v' { // A pasted soft line break separates words, but must not submit the line.
		key = ' '
	}
	previous, sequence, echo := t.previous, t.sequence+string(key), ""
	isInSequence := len(t.sequence) > 1
	t.previous, t.sequence = key, ""
	switch {
	case key == keyEscape:
		t.sequence = string(key)
	case sequenceStart.MatchString(sequence):
		t.sequence = sequence
	case isInSequence && key >= ' ' && key <= '~':
		echo = t.pressSpecial(sequence[2:])
	case key == keyInterrupt:
		t.interrupt()
		return io.EOF
	case key == keyEOF && len(t.line)+len(t.tail) == 0:
		return io.EOF
	case key == '\n' && previous == '\r':
	case key == '\r', key == '\n':
		t.ready.WriteString(string(t.line) + string(t.tail) + "\n")
		t.line, t.tail, echo = nil, nil, "\r\n"
	case key == '\b', key == keyDelete:
		echo = t.eraseFrom(max(0, len(t.line)-1))
	case key == keyEraseLine:
		echo = t.eraseFrom(0)
	case key == keyEraseWord:
		start := strings.TrimRightFunc(strings.TrimRight(string(t.line), " "), func(r rune) bool { return r != ' ' })
		echo = t.eraseFrom(len([]rune(start)))
	case key == '\t' || !unicode.IsControl(key):
		if len(t.line)+len(t.tail) >= maxEditableLine {
			t.ready.WriteString(string(t.line))
			t.line = nil
		}
		t.line, echo = append(t.line, key), string(key)+t.drawTail(0)
	}
	if !t.echo || echo == "" {
		return nil
	}
	_, err := io.WriteString(t.out, echo)
	return err
}

// eraseFrom shortens the line to n characters, and returns the output that erases the rest on the terminal.
func (t *Terminal) eraseFrom(n int) string {
	width := uniseg.StringWidth(string(t.line[n:]))
	t.line = t.line[:n]
	return strings.Repeat("\b \b", width) + t.drawTail(width)
}

// pressSpecial handles the key whose escape sequence ends with code, and returns its echo.
func (t *Terminal) pressSpecial(code string) string {
	switch code {
	case "D": // Left
		return t.moveTo(len(t.line) - 1)
	case "C": // Right
		return t.moveTo(len(t.line) + 1)
	case "H", "1~", "7~": // Home
		return t.moveTo(0)
	case "F", "4~", "8~": // End
		return t.moveTo(len(t.line) + len(t.tail))
	case "3~": // Delete
		at := len(t.line)
		return t.moveTo(at+1) + t.eraseFrom(at)
	}
	return ""
}

// moveTo puts the cursor after n characters, and returns the output that moves it on the terminal.
func (t *Terminal) moveTo(n int) string {
	all, from := slices.Concat(t.line, t.tail), len(t.line)
	n = min(max(n, 0, len(all)-maxEditableLine+1), len(all))
	t.line, t.tail = all[:n:n], all[n:]
	if n < from {
		return strings.Repeat("\b", uniseg.StringWidth(string(all[n:from])))
	}
	return string(all[from:n])
}

// drawTail returns the output that draws the text after the cursor, erases some columns after it, and moves back.
func (t *Terminal) drawTail(erased int) string {
	if len(t.tail) == 0 {
		return ""
	}
	text := string(t.tail) + strings.Repeat(" ", erased)
	return text + strings.Repeat("\b", uniseg.StringWidth(text))
}
