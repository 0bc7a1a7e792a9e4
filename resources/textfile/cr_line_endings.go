package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strings"
)

// A carriage return (CR) has two meanings. In a text without any line feed (LF), it ends a line. In a text with an LF, it
// is half of CR LF, or it comes from a progress bar that overwrites its line.

// ConvertCR returns text with LF line ends if its lines end with CR only. It returns any other text unchanged.
func ConvertCR(text string) string {
	if strings.Contains(text, "\n") {
		return text
	}
	return strings.ReplaceAll(text, "\r", "\n")
}

// NormalizeLineEnds replaces each CR LF and each other CR with LF. It suits configuration files, which have no progress
// bars, but may have been edited on several systems.
func NormalizeLineEnds(text string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
}

// maxLookahead is how many bytes after the first CR a stream is searched for an LF.
const maxLookahead = 4 << 20

// NewCRReader applies ConvertCR to a stream. At a CR in the first line, it holds the input back until an LF, the end of
// the input, or 4 MiB without an LF decides what CR means. It delays nothing else.
func NewCRReader(in io.Reader) io.Reader { return &crReader{in: bufio.NewReader(in)} }

type crReader struct {
	in      *bufio.Reader
	decided bool   // it is known whether CR ends a line in this input
	convert bool   // CR ends a line
	held    []byte // input that was read ahead
	err     error  // the error that ended the lookahead
}

func (r *crReader) Read(p []byte) (n int, err error) {
	switch {
	case len(r.held) > 0:
		n = copy(p, r.held)
		r.held = r.held[n:]
	case r.err != nil:
		return 0, r.err
	default:
		n, err = r.in.Read(p)
	}
	if !r.decided {
		r.decide(p[:n])
	}
	for i := 0; r.convert && i < n; i++ {
		if p[i] == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

// decide determines whether CR ends a line in this input, if chunk contains the input's first CR or LF.
func (r *crReader) decide(chunk []byte) {
	if r.decided = bytes.ContainsAny(chunk, "\r\n"); !r.decided || bytes.Contains(chunk, []byte("\n")) {
		return
	}
	for r.err == nil && len(r.held) < maxLookahead {
		more, err := r.in.ReadSlice('\n')
		r.held = append(r.held, more...)
		if err == nil {
			return
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			r.err = err
		}
	}
	r.convert = true
}
