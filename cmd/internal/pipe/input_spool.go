package pipe

import (
	"errors"
	"io"
	"os"
	"sync"

	"positivity-exchange/resources/contain"
)

const (
	spoolMemoryLimit = 4 << 20 // bytes of input buffered in memory
	spoolFileLimit   = 1 << 30 // further bytes buffered in a temporary file
)

// spool reads its input as fast as it arrives, so that the writing program is not blocked while messages are sent
// slowly. Data that does not fit in memory goes to a temporary file. If the file is full or cannot be written,
// reading pauses until all buffered data has been consumed.
type spool struct {
	ended chan struct{} // closed once the input has ended
	limit int64         // maximum file size: spoolFileLimit, or 0 for no file

	mu      sync.Mutex
	changed sync.Cond // signalled when a field below changes; uses mu
	memory  []byte    // unread data, which precedes any data in the file
	file    *os.File  // temporary overflow file; nil until memory is full
	from    int64     // file offset at which the unread data starts
	to      int64     // file offset at which the unread data ends
	err     error     // set when the input has ended or close was called
}

// newSpool starts reading input. Its goroutine runs until the input ends, because a terminal read cannot be
// cancelled.
func newSpool(input io.Reader, limit int64) *spool {
	r := &spool{ended: make(chan struct{}), limit: limit}
	r.changed.L = &r.mu
	go r.run(input)
	return r
}

func (r *spool) run(input io.Reader) {
	defer close(r.ended)
	defer contain.Recover(func() { r.end(contain.ErrPanic) })
	piece := make([]byte, 64<<10)
	for {
		n, err := input.Read(piece)
		for !r.bufferInMemory(piece[:n]) && !r.bufferInFile(piece[:n]) {
			r.awaitDrained()
		}
		if err != nil {
			r.end(err)
			return
		}
	}
}

// end makes Read return err after the buffered data.
func (r *spool) end(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = err
	r.changed.Signal()
}

// bufferInMemory buffers piece if there is space and the file has no unread data. It reports whether piece was
// handled.
func (r *spool) bufferInMemory(piece []byte) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil { // The spool is closed: discard the data.
		return true
	}
	if r.from < r.to || len(r.memory)+len(piece) > spoolMemoryLimit {
		return false
	}
	r.memory = append(r.memory, piece...)
	r.changed.Signal()
	return true
}

// bufferInFile appends piece to the temporary file, and reports whether it succeeded.
func (r *spool) bufferInFile(piece []byte) bool {
	r.mu.Lock()
	if r.from == r.to {
		r.from, r.to = 0, 0
	}
	file, at := r.file, r.to
	r.mu.Unlock()
	if at+int64(len(piece)) > r.limit {
		return false
	}
	if file == nil {
		var err error
		if file, err = os.CreateTemp("", "px-send-"); err != nil {
			return false
		}
		os.Remove(file.Name())
	}
	_, err := file.WriteAt(piece, at)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.file = file
	if err != nil {
		return false
	}
	r.to += int64(len(piece))
	r.changed.Signal()
	return true
}

// awaitDrained waits until all buffered data has been read.
func (r *spool) awaitDrained() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.memory) > 0 || r.from < r.to {
		r.changed.Wait()
	}
}

// Read implements io.Reader. Only one goroutine may call it at a time.
func (r *spool) Read(p []byte) (n int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.memory) == 0 && r.from == r.to && r.err == nil {
		r.changed.Wait()
	}
	switch {
	case len(r.memory) > 0:
		n = copy(p, r.memory)
		r.memory = r.memory[n:]
	case r.from < r.to:
		file, from := r.file, r.from
		p = p[:min(int64(len(p)), r.to-from)]
		r.mu.Unlock()
		n, err = file.ReadAt(p, from)
		r.mu.Lock()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // The file was truncated by another process.
		}
		r.from += int64(n)
	default:
		return 0, r.err
	}
	r.changed.Signal()
	return n, err
}

// close discards the buffered data and removes the temporary file. Further input is read and dropped, because in the
// SSH gateway the process keeps running after the command, and would otherwise buffer the input forever.
func (r *spool) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.memory, r.from, r.to, r.err = nil, 0, 0, io.ErrClosedPipe
	r.changed.Signal()
	if r.file != nil {
		r.file.Close()
		os.Remove(r.file.Name())
	}
}
