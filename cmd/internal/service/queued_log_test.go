package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// gatedWriter blocks until open is closed.
type gatedWriter struct {
	open chan struct{}
	text strings.Builder
}

func (w *gatedWriter) Write(b []byte) (int, error) {
	<-w.open
	return w.text.Write(b)
}

func TestHungLogDelaysOneWriterAndKeepsTheFirstLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &gatedWriter{open: make(chan struct{})}
		log, start, want := NewQueuedLog(w), time.Now(), ""
		for i := range 2 * maxQueuedLines {
			fmt.Fprintln(log, i)
			if i < maxQueuedLines {
				want += fmt.Sprintln(i)
			}
		}
		if took := time.Since(start); took != logWriteTimeout {
			t.Errorf("the writes took %s, want %s", took, logWriteTimeout)
		}
		close(w.open)
		synctest.Wait()
		fmt.Fprintln(log, "healthy") // It must be written before the call returns.
		if got := w.text.String(); got != want+"healthy\n" {
			t.Errorf("the log has %d lines, want the first %d in order, and the last", strings.Count(got, "\n"), maxQueuedLines)
		}
	})
}
