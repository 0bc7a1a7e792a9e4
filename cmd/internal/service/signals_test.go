package service

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyARecentlyClosedTerminalExplainsAHangup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isClosed atomic.Bool
		hadTerminal := watchTerminal(t.Context(), func() bool { return !isClosed.Load() })
		time.Sleep(time.Hour - time.Millisecond)
		isClosed.Store(true)
		time.Sleep(time.Second)
		if !hadTerminal.Load() {
			t.Error("a SIGHUP just after the terminal closed would not stop px")
		}
		time.Sleep(time.Minute)
		if hadTerminal.Load() {
			t.Error("a SIGHUP long after a logout would stop px")
		}
	})
}
