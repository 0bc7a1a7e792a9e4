package contain

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// logInterval limits how often the panics of one place are logged. A stored message can cause one for every reader.
const logInterval = time.Minute

// place identifies a panic by its innermost calls, some of which belong to the runtime.
type place [5]uintptr

// reports belongs to the process, because pure functions have no server to report to.
var reports struct {
	count  atomic.Uint64
	logger atomic.Pointer[slog.Logger]

	mu       sync.Mutex
	loggedAt map[place]time.Time
}

// Count returns how many panics the process has contained.
func Count() uint64 { return reports.count.Load() }

// SetLogger sets where the process logs contained panics. The default is slog.Default.
func SetLogger(logger *slog.Logger) { reports.logger.Store(logger) }

// report counts and logs a panic. Its caller must be the deferred function that has recovered the value.
func report(value any) {
	if value == http.ErrAbortHandler {
		return
	}
	failTestUnlessInjected(value)
	total := reports.count.Add(1)
	var calls [64]uintptr
	depth := runtime.Callers(3, calls[:])
	if isLogDue(place(calls[:])) {
		logger := cmp.Or(reports.logger.Load(), slog.Default())
		logger.Error("a session or request failed because of a bug in px; please report it",
			"panic", describe(value), "total", total, "stack", formatStack(calls[:depth]))
	}
}

func isLogDue(at place) bool {
	reports.mu.Lock()
	defer reports.mu.Unlock()
	if last, isKnown := reports.loggedAt[at]; isKnown && time.Since(last) < logInterval {
		return false
	}
	if reports.loggedAt == nil {
		reports.loggedAt = map[place]time.Time{}
	}
	reports.loggedAt[at] = time.Now()
	return true
}

// describe returns the text of a runtime error, and only the type of any other value, which could quote a message.
func describe(value any) string {
	if err, isRuntime := value.(runtime.Error); isRuntime {
		return err.Error()
	}
	return fmt.Sprintf("a value of type %T", value)
}

// formatStack omits the arguments that debug.Stack prints, which can hold bytes of a message.
func formatStack(calls []uintptr) string {
	var stack strings.Builder
	frames := runtime.CallersFrames(calls)
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		fmt.Fprintf(&stack, "%s:%d\n", frame.Function, frame.Line)
	}
	return stack.String()
}
