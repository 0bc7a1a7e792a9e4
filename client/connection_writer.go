package client

import (
	"slices"
	"sync"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

const (
	writeAhead   = 256 << 10 // rooms stop sending records while more bytes than this are queued
	maxUnwritten = 1 << 20   // the connection is closed if more bytes than this are queued
	writeBytes   = 64 << 10  // maximum bytes per write; the network must accept them within comms.WriteTimeout
)

// writer writes the commands that the loop queues for one connection. The loop must not block on a write, or one
// stalled shard would delay the rooms on all others.
type writer struct {
	conn *comms.Conn

	mu       sync.Mutex // guards the fields below
	changed  sync.Cond  // signaled when run has work; uses mu
	queue    []byte     // encoded commands not yet taken by run
	finished bool       // no more commands are accepted; run returns once the queue is empty
}

// newWriter returns a writer for conn. The caller must start its run method.
func newWriter(conn *comms.Conn) *writer {
	w := &writer{conn: conn}
	w.changed.L = &w.mu
	return w
}

// send queues a command; see comms.AppendCommandFor for who and tag. It closes the connection if the queue exceeds
// maxUnwritten.
func (w *writer) send(command comms.Command, who comms.Person, tag string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.finished {
		return
	}
	queue := comms.AppendCommandFor(w.queue, command, who, tag)
	contain.Inject("sdk-loop", queue[len(w.queue):])
	w.queue = queue
	if len(w.queue) > maxUnwritten {
		w.abort()
	}
	w.changed.Signal()
}

// full reports whether the queue is too long to send more records.
func (w *writer) full() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.queue) > writeAhead
}

// finish makes run return once the queue is written.
func (w *writer) finish() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.finished = true
	w.changed.Signal()
}

// abort closes the connection and drops the queue. The connection's reader then reports the failure. The caller must
// hold mu.
func (w *writer) abort() {
	w.queue, w.finished = nil, true
	w.conn.Close()
}

// run writes queued commands until finish is called or a write fails.
func (w *writer) run() {
	w.mu.Lock()
	defer w.mu.Unlock()
	var piece []byte // copy of the bytes being written, so that the queue can grow meanwhile
	for {
		for len(w.queue) == 0 && !w.finished {
			w.changed.Wait()
		}
		if len(w.queue) == 0 {
			return
		}
		n := min(len(w.queue), writeBytes)
		piece = append(piece[:0], w.queue[:n]...)
		w.queue = slices.Delete(w.queue, 0, n)
		if len(w.queue) == 0 && cap(w.queue) > writeBytes {
			w.queue = nil // Release a large buffer.
		}
		if w.writeUnlocked(piece) != nil {
			w.abort()
		}
	}
}

// writeUnlocked releases mu during a write.
func (w *writer) writeUnlocked(lines []byte) error {
	w.mu.Unlock()
	defer w.mu.Lock()
	contain.Inject("sdk-writer", lines)
	return w.conn.WriteLines(lines)
}
