package service

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// ErrInterrupted is returned by work that stopped cleanly after a signal.
var ErrInterrupted = errors.New("interrupted")

// hangupKey is the context key of the SIGHUP handler.
type hangupKey struct{}

// WithSignals returns a context that SIGINT, SIGTERM or SIGHUP cancels. A second signal exits immediately,
// with exitCode. SIGINT is ignored while editing returns true, because an external editor then has the terminal.
func WithSignals(ctx context.Context, editing func() bool, exitCode int) (context.Context, context.CancelFunc) {
	reload := new(atomic.Pointer[func()])
	ctx, cancel := context.WithCancel(context.WithValue(ctx, hangupKey{}, reload))
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // Under nohup, px must outlive the terminal.
		signal.Notify(signals, syscall.SIGHUP)
	}
	hadTerminal := watchTerminal(ctx, HasTerminal)
	go func() {
		for s := range signals {
			switch stopping := ctx.Err() != nil; {
			case !stopping && s == syscall.SIGINT && editing(): // Ctrl-C is meant for the external editor.
			case !stopping && s == syscall.SIGHUP && reload.Load() != nil && !(hadTerminal.Load() && isTerminalClosing()):
				(*reload.Load())()
			case !stopping:
				cancel()
			case s != syscall.SIGHUP: // A second signal exits at once, except SIGHUP, which a closing terminal sends twice.
				os.Exit(exitCode)
			}
		}
	}()
	return ctx, cancel
}

// HandleReload makes SIGHUP call reload instead of stopping px, unless the terminal has closed. It also ignores
// SIGPIPE, so that a server outlives the reader of its output, as in px up | head -1.
func HandleReload(ctx context.Context, reload func()) {
	signal.Ignore(syscall.SIGPIPE)
	ctx.Value(hangupKey{}).(*atomic.Pointer[func()]).Store(&reload)
}

// HasTerminal reports whether px has a controlling terminal, regardless of redirections. A service has none.
func HasTerminal() bool {
	f, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	f.Close()
	return true
}

// watchTerminal reports whether px had a terminal a moment ago. A background job outlives a logout without a signal, and
// a later SIGHUP then asks for a reload.
func watchTerminal(ctx context.Context, isOpen func() bool) *atomic.Bool {
	const interval = 5 * time.Second
	hadTerminal := new(atomic.Bool)
	hadTerminal.Store(isOpen())
	go func() {
		for hadTerminal.Load() {
			wasOpen := isOpen()
			if ctxtime.Sleep(ctx, interval) != nil {
				return
			}
			hadTerminal.Store(wasOpen)
		}
	}()
	return hadTerminal
}

// isTerminalClosing reports whether a SIGHUP was caused by the terminal closing and not sent by a user. It waits up to
// half a second for the terminal to disappear.
func isTerminalClosing() bool {
	for range 25 {
		if !HasTerminal() {
			return true
		}
		time.Sleep(20 * time.Millisecond)
	}
	return false
}
