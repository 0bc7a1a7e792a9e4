package service

import (
	"io"
	"slices"
	"sync"
	"time"
)

const (
	logWriteTimeout = time.Second
	maxQueuedLines  = 1000
)

// QueuedLog keeps a log that hangs, for example with its disk, from blocking every goroutine that logs. Write waits for
// a healthy log, so that an exit loses no line. While a write is overdue, later lines are queued, and then dropped.
type QueuedLog struct {
	w io.Writer

	mu    sync.Mutex
	lines [][]byte // the first is being written
}

// NewQueuedLog returns a QueuedLog that writes to w.
func NewQueuedLog(w io.Writer) *QueuedLog { return &QueuedLog{w: w} }

// Write never fails, because a logger could not report that.
func (l *QueuedLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	wasIdle := len(l.lines) == 0
	if len(l.lines) < maxQueuedLines {
		l.lines = append(l.lines, slices.Clone(line))
	}
	l.mu.Unlock()
	if wasIdle {
		flushed := make(chan struct{})
		go l.flush(flushed)
		select {
		case <-flushed:
		case <-time.After(logWriteTimeout):
		}
	}
	return len(line), nil
}

func (l *QueuedLog) flush(flushed chan<- struct{}) {
	defer close(flushed)
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.lines) > 0 {
		line := l.lines[0]
		l.mu.Unlock()
		_, _ = l.w.Write(line)
		l.mu.Lock()
		l.lines = l.lines[1:]
	}
}
