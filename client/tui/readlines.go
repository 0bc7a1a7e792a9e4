package tui

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/resources/textfile"
)

// InputLine is a line that ReadLines has read, or a part of one that is longer than a message
// may be.
type InputLine struct {
	Number int    // of the line in the input, from 1
	Text   string // the text of a message, unless it is blank
	Part   int    // how many parts of the line came before
	More   bool   // another part of the line follows
}

// ReadLines sends the lines of from to lines, until from or ctx ends. Whatever from holds, each
// line can be sent: it is what a terminal would show, without colours and with the last state of
// a progress line, in valid UTF-8. In an input without any LF, CR ends a line. The error names the line
// that could not be read.
func ReadLines(ctx context.Context, from io.Reader, lines chan<- InputLine) error {
	in := bufio.NewReader(from)
	// Only a byte that begins no text makes this wait for a second one.
	start, err := in.Peek(1)
	if err == nil && start[0] >= 0xfe {
		start, _ = in.Peek(2) //nolint:errcheck // the next read has the error
	}
	if bytes.Equal(start, []byte("\xff\xfe")) || bytes.Equal(start, []byte("\xfe\xff")) {
		in = bufio.NewReader(textfile.NewReader(in)) // it is UTF-16
	}
	shown := shownLines{in: bufio.NewReader(textfile.NewCRReader(in))}
	for line := (InputLine{Number: 1}); ; {
		if err == nil {
			line.Text, line.More, err = shown.next()
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("line %d of the input: %w", line.Number, err)
		}
		select {
		case lines <- line:
		case <-ctx.Done():
			return ctx.Err()
		}
		if line.Part++; !line.More {
			line.Number, line.Part = line.Number+1, 0
		}
	}
}

// shownLines reads lines as a terminal shows them. It knows what programs write that print
// lines with colours and progress: a return, a backspace, and the sequences that erase the line
// or move in it. It removes all other escape sequences.
type shownLines struct {
	in      *bufio.Reader
	text    []byte // what the present line shows
	anew    bool   // the cursor is at the line's start: the next character replaces the line
	back    int    // how many characters the cursor is before the line's end: the next one replaces them
	redrawn bool   // the line was replaced: blanks at its end only hide what was there
}

// next returns the next line without its end. A line that is longer than a message may be comes
// in parts; more tells that another one follows.
func (l *shownLines) next() (text string, more bool, err error) {
	for {
		if len(l.text) > comms.MaxContent {
			at := parts.Within(string(l.text), comms.MaxContent)
			text = string(l.text[:at])
			l.text = append(l.text[:0], l.text[at:]...)
			return text, true, nil
		}
		r, size, err := l.in.ReadRune()
		switch {
		case errors.Is(err, io.EOF) && len(l.text) > 0, err == nil && r == '\n':
			return l.end(), false, nil
		case err != nil:
			return "", false, err
		case r == '\r':
			l.anew, l.back = true, 0
		case r == '\b':
			l.back++
		case r == 0x1b:
			l.escape()
		case r >= 0x80 && r < 0xa0 && strings.ContainsRune(introducers, r-0x40):
			l.sequence(r - 0x40) // in one character what ESC and another one mean
		default:
			l.put(r, size)
		}
	}
}

// end returns the line, and begins the next one.
func (l *shownLines) end() string {
	text := string(l.text)
	if l.redrawn {
		text = strings.TrimRight(text, " ")
	}
	*l = shownLines{in: l.in, text: l.text[:0]}
	return text
}

// put shows a character. What no message may have is replaced, so that one sees that something
// was there.
func (l *shownLines) put(r rune, size int) {
	switch {
	case r == '\ufeff', r == 0x0e, r == 0x0f: // byte-order marks, also of files in the middle, and the change of character sets
		return
	case r == '\f', r == '\v':
		r = ' '
	case r == utf8.RuneError && size == 1, r < 0x20 && r != '\t', r >= 0x7f && r < 0xa0:
		r = utf8.RuneError
	}
	l.erase()
	l.text = utf8.AppendRune(l.text, r)
}

// erase removes what is behind the cursor.
func (l *shownLines) erase() {
	if l.anew {
		l.text, l.anew, l.redrawn = l.text[:0], false, true
	}
	for ; l.back > 0 && len(l.text) > 0; l.back-- {
		_, size := utf8.DecodeLastRune(l.text)
		l.text = l.text[:len(l.text)-size]
	}
	l.back = 0
}

// introducers are the characters that begin a longer sequence after ESC: a '[' one with numbers,
// the others a text that is not shown, such as a title or a link's address.
const introducers = "[]PX^_k"

// escape reads the rest of a sequence after ESC.
func (l *shownLines) escape() {
	r := l.read()
	switch {
	case r >= 0x30 && r < 0x7f && strings.ContainsRune(introducers, r):
		l.sequence(r)
	case r >= 0x20 && r < 0x30: // as in ESC ( B
		for r >= 0x20 && r < 0x30 {
			r = l.read()
		}
		if r < 0x30 || r >= 0x7f {
			l.unread()
		}
	case r < 0x20 || r >= 0x7f:
		l.unread()
	}
}

// read returns the next character, or a line's end at the end of the input, where the next read
// meets it again.
func (l *shownLines) read() rune {
	r, _, err := l.in.ReadRune()
	if err != nil {
		return '\n'
	}
	return r
}

// unread gives back a character that is no part of a sequence: it is text.
func (l *shownLines) unread() { l.in.UnreadRune() } //nolint:errcheck // at the end of the input there is none

// sequence reads a sequence after its introducer. One that does not end on its line was none:
// its text is shown.
func (l *shownLines) sequence(introducer rune) {
	if introducer == '[' {
		l.controlSequence()
		return
	}
	var text []rune
	for {
		switch r := l.read(); {
		case r == '\a', r == 0x9c:
			return
		case r == 0x1b:
			if next := l.read(); next != '\\' {
				l.unread()
			}
			return
		case r == '\n', r == '\r':
			l.unread()
			for _, r := range text {
				l.put(r, utf8.RuneLen(r))
			}
			return
		case len(text) < comms.MaxContent:
			text = append(text, r)
		}
	}
}

// controlSequence reads numbers and the letter that says what to do with them.
func (l *shownLines) controlSequence() {
	var numbers []byte
	r := l.read()
	for ; r >= 0x20 && r < 0x40; r = l.read() {
		if len(numbers) < 16 {
			numbers = append(numbers, byte(r))
		}
	}
	n, _ := strconv.Atoi(string(numbers)) //nolint:errcheck // 0 is what a missing number means
	switch {
	case r < 0x40 || r >= 0x7f:
		l.unread()
	case r == 'K' && n > 0: // erase the line, or all before the cursor
		l.text, l.redrawn = l.text[:0], true
	case r == 'K', r == 'J' && n == 0:
		l.erase()
	case r == 'G' && n <= 1: // to the line's start
		l.anew, l.back = true, 0
	case r == 'D': // to the left
		l.back = min(l.back+max(n, 1), comms.MaxContent)
	case r == 'G': // to a column
		l.toColumn(n - 1)
	case r == 'C' && l.anew: // to the right
		l.toColumn(max(n, 1))
	case r == 'C':
		l.toColumn(utf8.RuneCount(l.text) + max(n, 1))
	}
}

// toColumn puts the cursor behind the text, as programs do that write at the right edge: there
// are blanks up to the column.
func (l *shownLines) toColumn(column int) {
	l.anew, l.back = false, 0
	for missing := column - utf8.RuneCount(l.text); missing > 0 && missing < maxColumn; missing-- {
		l.text = append(l.text, ' ')
	}
}

// maxColumn bounds how far a sequence moves the cursor.
const maxColumn = 1000
