// Package testlimit tries the limits that the manual states.
package testlimit

import (
	"strings"
	"testing"
)

// Limit is one stated limit. Write its value as a number, so that a changed constant fails the test.
// It is an alias so that go vet accepts rows without field names.
type Limit = struct {
	What    string
	Value   int
	Refusal string            // the part of the error that names the limit
	Try     func(n int) error // tries the size n, or n times, from a fresh state
}

// Check tries each limit at its value, which must work, and just above, which must be rejected.
func Check(t *testing.T, limits []Limit) {
	t.Helper()
	for _, l := range limits {
		if err := l.Try(l.Value); err != nil {
			t.Errorf("%s, %d: got %.200v, want success", l.What, l.Value, err)
		}
		if err := l.Try(l.Value + 1); err == nil || !strings.Contains(err.Error(), l.Refusal) {
			t.Errorf("%s, %d: got %.200v, want an error with %q", l.What, l.Value+1, err, l.Refusal)
		}
	}
}

// Repeat calls do with 0 to n-1, and returns the first error.
func Repeat(n int, do func(i int) error) error {
	for i := range n {
		if err := do(i); err != nil {
			return err
		}
	}
	return nil
}
