package source

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"positivity-exchange/resources/textfile"
)

// Limits on one entry of a JSON file, such as a message or a user. The manual states them.
const (
	maxEntryBytes   = 16 << 20
	maxEntryObjects = 200_000 // an empty object costs far more memory than its bytes
	maxNesting      = 64
)

// position locates an entry in an export.
type position struct {
	file  string
	entry int // counted from 1
}

func (p position) String() string { return fmt.Sprintf("%q, entry %d", p.file, p.entry) }

// stream reads a JSON file one entry at a time.
type stream struct {
	*json.Decoder
	at    position
	guard *limitGuard
}

// readDocument calls read with the content of a JSON file, in any encoding. It adds the file's name to errors.
func (a *Archive) readDocument(name string, read func(*stream) error) error {
	f, err := a.OpenFile(name)
	if err != nil {
		return err
	}
	defer f.Close()
	s := &stream{at: position{file: name}, guard: &limitGuard{text: textfile.NewReader(f)}}
	s.Decoder = json.NewDecoder(s.guard)
	err = read(s)
	_, isSyntax := errors.AsType[*json.SyntaxError](err)
	switch {
	case err == nil:
		return nil
	case s.guard.err != nil && !errors.Is(s.guard.err, io.EOF):
		err = s.guard.err
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		err = errors.New("the file is empty or incomplete")
	case isSyntax:
		err = fmt.Errorf("invalid JSON: %w", err)
	}
	if s.at.entry > 0 {
		return fmt.Errorf("%s: %w", s.at, err)
	}
	return fmt.Errorf("%q: %w", name, err)
}

// firstKey returns the first key of the object with which a file begins, or "".
func (a *Archive) firstKey(name string) (key string) {
	err := a.readDocument(name, func(s *stream) (err error) {
		if err = s.expect('{'); err == nil {
			key, err = s.key()
		}
		return err
	})
	if err != nil {
		return ""
	}
	return key
}

// errWrongShape means that a file has valid JSON, but another structure than its format requires.
var errWrongShape = errors.New("unexpected JSON")

// expect reads a bracket.
func (s *stream) expect(bracket json.Delim) error {
	token, err := s.Token()
	if err == nil && token != bracket {
		return fmt.Errorf("%w: expected %q", errWrongShape, bracket.String())
	}
	return err
}

// key reads the key of an object's member.
func (s *stream) key() (string, error) {
	token, err := s.Token()
	key, _ := token.(string)
	return key, err
}

// end checks that nothing follows the value that was read.
func (s *stream) end() error {
	_, err := s.Token()
	if errors.Is(err, io.EOF) {
		return nil
	}
	return errors.Join(err, errors.New("more text follows the end of the JSON"))
}

// eachEntry decodes values until their array or file ends. If a value has a member of the wrong type, visit also gets a
// description of that flaw.
func eachEntry[T any](r *reader, s *stream, visit func(entry *T, flaw string) error) error {
	for s.More() {
		s.at.entry++
		s.guard.bytes, s.guard.objects = 0, 0
		var entry T
		flaw := ""
		err := s.Decode(&entry)
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			flaw = strings.TrimSuffix("unexpected "+wrong.Value+" in "+strings.ToLower(wrong.Field), " in ")
		} else if err != nil {
			return err
		}
		if err := errors.Join(r.ctx.Err(), visit(&entry, flaw)); err != nil {
			return err
		}
	}
	return nil
}

// eachElement is eachEntry for an array, including its brackets. null counts as an empty array.
func eachElement[T any](r *reader, s *stream, visit func(entry *T, flaw string) error) error {
	token, err := s.Token()
	switch {
	case err != nil || token == nil:
		return err
	case token != json.Delim('['):
		return fmt.Errorf("%w: expected a list", errWrongShape)
	}
	if err := eachEntry(r, s, visit); err != nil {
		return err
	}
	return s.expect(']')
}

// readList reads a file that holds one array.
func readList[T any](r *reader, name string, visit func(at position, entry *T, flaw string) error) error {
	return r.archive.readDocument(name, func(s *stream) error {
		if err := eachElement(r, s, func(entry *T, flaw string) error { return visit(s.at, entry, flaw) }); err != nil {
			return err
		}
		return s.end()
	})
}

// limitGuard fails as soon as the JSON that passes through it exceeds a limit, before a decoder has buffered it.
type limitGuard struct {
	text              io.Reader
	err               error
	bytes, objects    int // since the current entry began
	depth             int
	inString, escaped bool
}

func (g *limitGuard) Read(b []byte) (n int, err error) {
	if g.err != nil {
		return 0, g.err
	}
	n, g.err = g.text.Read(b[:min(len(b), 64<<10)]) // Short reads keep the next entries out of this one's counts.
	for _, c := range b[:n] {
		switch {
		case g.escaped:
			g.escaped = false
		case g.inString:
			g.inString, g.escaped = c != '"', c == '\\'
		case c == '"':
			g.inString = true
		case c == '{' || c == '[':
			g.objects++
			g.depth++
			if g.depth > maxNesting {
				g.err = fmt.Errorf("the JSON is nested more than %d levels deep", maxNesting)
				return 0, g.err
			}
		case c == '}' || c == ']':
			g.depth--
		}
	}
	g.bytes += n
	if g.bytes > maxEntryBytes || g.objects > maxEntryObjects {
		g.err = fmt.Errorf("an entry exceeds the limit of %d MB or %d objects and lists", maxEntryBytes>>20, maxEntryObjects)
		return 0, g.err
	}
	return n, g.err
}

// scalar is a JSON string or number, as text. Exports of different ages use both for IDs and times.
type scalar string

func (s *scalar) UnmarshalJSON(raw []byte) error {
	switch c := raw[0]; {
	case c == '"':
		return json.Unmarshal(raw, (*string)(s))
	case c >= '0' && c <= '9':
		*s = scalar(raw)
	}
	return nil
}
