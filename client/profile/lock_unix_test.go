//go:build unix

package profile

import (
	"testing"

	"golang.org/x/sys/unix"

	"positivity-exchange/client/state"
)

// Some file systems do not support locks.
func TestProfileIsSavedWithoutLocks(t *testing.T) {
	useTempHome(t)
	before := flock
	t.Cleanup(func() { flock = before })
	flock = func(int, int) error { return unix.ENOLCK }
	p, err := Open("ada")
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Save(state.Saved{User: "ada"}); err != nil {
		t.Fatal(err)
	}
	if saved, err := p.Load(); err != nil || saved.User != "ada" {
		t.Errorf("saved %+v, %v", saved, err)
	}
}
