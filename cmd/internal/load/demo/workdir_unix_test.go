//go:build unix

package demo

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// TestGuardRemovesProcessesAndDirectory closes the guard's standard input, as happens when the demo is killed.
func TestGuardRemovesProcessesAndDirectory(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	p, err := newWorkDir()
	if err != nil {
		t.Fatal(err)
	}
	defer p.close() //nolint:errcheck // the test's directory is removed anyway
	frozen := exec.Command("sleep", "3600")
	p.addToProcessGroup(frozen)
	if err := frozen.Start(); err != nil {
		t.Fatal(err)
	}
	frozen.Process.Signal(freezeSignal)
	p.guardStdin.Close()
	frozen.Wait()
	if _, err := os.Stat(p.dir); !os.IsNotExist(err) {
		t.Errorf("the directory is left: %v", err)
	}
}

func TestOnlyStaleDemoDirectoriesAreRemoved(t *testing.T) {
	tmp, elsewhere := t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", tmp)
	running, err := newWorkDir()
	if err != nil {
		t.Fatal(err)
	}
	defer running.close() //nolint:errcheck // the test's directory is removed anyway
	dead, notes, link := filepath.Join(tmp, "px-demo-1"), filepath.Join(tmp, "px-demo-notes"), filepath.Join(tmp, "px-demo-link")
	for _, err := range []error{
		os.Mkdir(dead, 0o700), os.WriteFile(filepath.Join(dead, markFile), nil, 0o600), os.Mkdir(notes, 0o700),
		os.Symlink(elsewhere, link), os.WriteFile(filepath.Join(elsewhere, markFile), nil, 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	next, err := newWorkDir()
	if err != nil || next.close() != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(filepath.Join(tmp, "*"))
	if want := []string{running.dir, link, notes}; err != nil || !slices.Equal(left, want) {
		t.Errorf("%v are left (%v), want %v", left, err, want)
	}
}
