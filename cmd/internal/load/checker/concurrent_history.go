package checker

import (
	"io"
	"sync"
	"time"
)

// History puts the events of concurrent users into one order and passes each to a Checker immediately, so that
// results can be queried at any time. It is safe for concurrent use.
type History struct {
	began time.Time

	mu      sync.Mutex
	checker *Checker
	lines   io.Writer
	line    []byte
	err     error // first error writing to lines
}

// NewHistory returns a History that also writes each event to lines, which may be io.Discard.
func NewHistory(opts Options, lines io.Writer) *History {
	return &History{began: time.Now(), checker: New(opts), lines: lines}
}

// At converts t to the history's clock: nanoseconds since the history began.
func (h *History) At(t time.Time) int64 { return int64(t.Sub(h.began)) }

// Add sets the event's Time and adds it.
func (h *History) Add(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.add(e)
}

func (h *History) add(e Event) {
	e.Time = h.At(time.Now())
	h.checker.Add(e)
	h.line = append(e.append(h.line[:0]), '\n')
	if _, err := h.lines.Write(h.line); h.err == nil {
		h.err = err
	}
}

// Send calls post to queue a message, and adds a Send event with the ID that post returns. Both happen atomically,
// because the Send event must precede any event in which the message is received.
func (h *History) Send(e Event, post func() (id string, err error)) (id string, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if id, err = post(); err == nil {
		e.Kind, e.ID = Send, id
		h.add(e)
	}
	return id, err
}

// Query calls f with the Checker, which f must not retain. The history is locked meanwhile, so f must not block.
func (h *History) Query(f func(*Checker)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f(h.checker)
}

// Finish ends the history and returns the report and the first write error.
func (h *History) Finish() (*Report, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.checker.Finish(), h.err
}
