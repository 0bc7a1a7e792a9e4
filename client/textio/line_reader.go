package textio

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/resources/textfile"
)

// InputLine is a line read by ReadLines, or one part of a line that exceeds the message size limit.
type InputLine struct {
	Number int    // line number, starting at 1
	Text   string // valid message text, unless blank
	Part   int    // index of this part within the line
	More   bool   // another part of the line follows

	At time.Time // when the line arrived
}

// ReadLines sends the lines of from to lines until from or ctx ends. Every line is sanitized to the valid UTF-8 text
// that a terminal would show: without colours, and with only the final state of a progress line. If the input
// contains no LF, CR ends a line. An error names the line that could not be read.
func ReadLines(ctx context.Context, from io.Reader, lines chan<- InputLine) error {
	in := bufio.NewReader(from)
	start, err := in.Peek(1)
	if err == nil && start[0] >= 0xfe { // Only UTF-16 needs decoding, which would delay a short first line.
		in = bufio.NewReader(textfile.NewLenientReader(in))
	}
	in = bufio.NewReader(textfile.NewCRReader(in))
	shown := lineReader{in: in}
	for line := (InputLine{Number: 1}); ; {
		if err == nil {
			hasArrived := in.Buffered() > 0
			line.Text, line.More, err = shown.next()
			if !hasArrived {
				line.At = time.Now()
			}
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

// Displayed is ReadLines for a complete text, of any length. It keeps a final line end.
func Displayed(output string) string {
	isControl := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' || r == '\ufeff' }
	if !strings.ContainsFunc(output, isControl) {
		return output
	}
	output = textfile.ConvertCR(output)
	shown := lineReader{in: strings.NewReader(output)}
	var text strings.Builder
	for line, more, err := shown.next(); err == nil; line, more, err = shown.next() {
		text.WriteString(line)
		if !more {
			text.WriteByte('\n')
		}
	}
	if strings.HasSuffix(output, "\n") {
		return text.String()
	}
	return strings.TrimSuffix(text.String(), "\n")
}

// lineReader reads lines as a terminal would show them. It interprets the controls that progress output uses:
// carriage return, backspace, and the sequences that erase or move within a line. It removes all other escape
// sequences.
type lineReader struct {
	in          io.RuneScanner
	text        []byte // the visible text of the current line
	atLineStart bool   // the next character replaces the whole line
	back        int    // how many characters the cursor is before the end of the line; the next character written replaces them
	redrawn     bool   // the line was overwritten, so any trailing spaces were only printed to blank out old text
}

// next returns the next line without its terminator. A line that exceeds the message size limit is returned in parts;
// more reports that another part follows.
func (l *lineReader) next() (text string, more bool, err error) {
	for {
		if len(l.text) > comms.MaxContent {
			at := parts.SplitPoint(string(l.text), comms.MaxContent)
			text = string(l.text[:at])
			l.text = append(l.text[:0], l.text[at:]...)
			return text, true, nil
		}
		r, size, err := l.in.ReadRune()
		switch {
		case errors.Is(err, io.EOF) && len(l.text) > 0, err == nil && r == '\n':
			return l.finishLine(), false, nil
		case err != nil:
			return "", false, err
		case r == '\r':
			l.atLineStart, l.back = true, 0
		case r == '\b':
			l.back++
		case r == 0x1b:
			l.escape()
		case r >= 0x80 && r < 0xa0 && strings.ContainsRune(introducers, r-0x40):
			l.sequence(r - 0x40) // a C1 control, equivalent to ESC and this introducer
		default:
			l.put(r, size)
		}
	}
}

// finishLine returns the current line and starts the next.
func (l *lineReader) finishLine() string {
	text := string(l.text)
	if l.redrawn {
		text = strings.TrimRight(text, " ")
	}
	*l = lineReader{in: l.in, text: l.text[:0]}
	return text
}

// put writes a character at the cursor. Characters that are invalid in a message become U+FFFD, so that the loss is
// visible. They overwrite nothing: in UTF-16 without a byte order mark, NUL follows each CR.
func (l *lineReader) put(r rune, size int) {
	switch {
	case r == '\ufeff', r == 0x0e, r == 0x0f: // byte-order marks (also from concatenated files) and character set shifts
		return
	case r == '\f', r == '\v':
		r = ' '
	case r == utf8.RuneError && size == 1, r < 0x20 && r != '\t', r >= 0x7f && r < 0xa0:
		l.text = utf8.AppendRune(l.text, utf8.RuneError)
		return
	}
	l.erase()
	l.text = utf8.AppendRune(l.text, r)
}

// erase removes the text from the cursor to the end of the line.
func (l *lineReader) erase() {
	if l.atLineStart {
		l.text, l.atLineStart, l.redrawn = l.text[:0], false, true
	}
	for ; l.back > 0 && len(l.text) > 0; l.back-- {
		_, size := utf8.DecodeLastRune(l.text)
		l.text = l.text[:len(l.text)-size]
	}
	l.back = 0
}

// introducers are the characters that start a longer sequence after ESC. '[' starts a control sequence with numeric
// parameters; the others start an invisible string, such as a title or a link's URL.
const introducers = "[]PX^_k"

// escape reads the rest of a sequence after ESC.
func (l *lineReader) escape() {
	r := l.read()
	switch {
	case r >= 0x30 && r < 0x7f && strings.ContainsRune(introducers, r):
		l.sequence(r)
	case r >= 0x20 && r < 0x30: // intermediate bytes, as in the character set selection ESC ( B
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

// read returns the next character, or '\n' at the end of the input, which the next read reports again.
func (l *lineReader) read() rune {
	r, _, err := l.in.ReadRune()
	if err != nil {
		return '\n'
	}
	return r
}

// unread pushes back a character that is text and not part of a sequence.
func (l *lineReader) unread() { l.in.UnreadRune() } //nolint:errcheck // there is nothing to unread at the end of the input

// sequence reads a sequence after its introducer. A string that is not terminated on its line is treated as text.
func (l *lineReader) sequence(introducer rune) {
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

// controlSequence reads and applies the parameters and final letter of a CSI sequence.
func (l *lineReader) controlSequence() {
	var numbers []byte
	r := l.read()
	for ; r >= 0x20 && r < 0x40; r = l.read() {
		if len(numbers) < 16 {
			numbers = append(numbers, byte(r))
		}
	}
	n, _ := strconv.Atoi(string(numbers)) // A missing parameter means 0.
	switch {
	case r < 0x40 || r >= 0x7f:
		l.unread()
	case r == 'K' && n > 0: // erase the line, or up to the cursor
		l.text, l.redrawn = l.text[:0], true
	case r == 'K', r == 'J' && n == 0:
		l.erase()
	case r == 'G' && n <= 1: // cursor to the start of the line
		l.atLineStart, l.back = true, 0
	case r == 'D': // cursor left
		l.back = min(l.back+max(n, 1), comms.MaxContent)
	case r == 'G': // cursor to a column
		l.toColumn(n - 1)
	case r == 'C' && l.atLineStart: // cursor right
		l.toColumn(max(n, 1))
	case r == 'C':
		l.toColumn(utf8.RuneCount(l.text) + max(n, 1))
	}
}

// toColumn pads the line with spaces up to column, for programs that print right-aligned text.
func (l *lineReader) toColumn(column int) {
	l.atLineStart, l.back = false, 0
	for missing := column - utf8.RuneCount(l.text); missing > 0 && missing < maxColumn; missing-- {
		l.text = append(l.text, ' ')
	}
}

// maxColumn bounds how far a sequence moves the cursor.
const maxColumn = 1000
