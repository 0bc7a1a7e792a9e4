package faulttest

import (
	"fmt"
	"strings"
	"sync"
	"testing"
)

// errorRecorder is a testing.TB that remembers its errors, so that they can be repeated at the end of a long output.
// CI often shows only the end.
type errorRecorder struct {
	testing.TB

	mu    sync.Mutex
	texts []string
}

func (r *errorRecorder) record(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.texts = append(r.texts, strings.TrimSpace(text))
}

func (r *errorRecorder) Error(args ...any) {
	r.Helper()
	r.record(fmt.Sprintln(args...))
	r.TB.Error(args...)
}

func (r *errorRecorder) Errorf(format string, args ...any) {
	r.Helper()
	r.record(fmt.Sprintf(format, args...))
	r.TB.Errorf(format, args...)
}

func (r *errorRecorder) Fatal(args ...any) {
	r.Helper()
	r.record(fmt.Sprintln(args...))
	r.TB.Fatal(args...)
}

func (r *errorRecorder) Fatalf(format string, args ...any) {
	r.Helper()
	r.record(fmt.Sprintf(format, args...))
	r.TB.Fatalf(format, args...)
}

// logSummary logs the first errors again.
func (r *errorRecorder) logSummary() {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	const most = 10
	shown := r.texts[:min(most, len(r.texts))]
	r.Logf("it failed %d times:\n%s", len(r.texts), strings.Join(shown, "\n"))
}
