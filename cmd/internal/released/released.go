// Package released supports compatibility tests. It builds px from earlier commits, and programs against the released
// SDK, so that tests can run them against the current px.
package released

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Commit is the commit of the released version.
const Commit = "a5cc94b"

// Px builds px at a commit and returns the binary's path. It skips the test if the commit is not available.
func Px(t testing.TB, commit string) string {
	t.Helper()
	return compile(t, source(t, commit), "./cmd/px")
}

// Build builds a single-file program against the released SDK and returns the binary's path. It skips the test if the
// release's source is not available.
func Build(t testing.TB, program string) string {
	t.Helper()
	dir := source(t, Commit, "go.mod", "go.sum", "client", "comms")
	main := filepath.Join(dir, "program", "main.go")
	if err := os.Mkdir(filepath.Dir(main), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(main, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	return compile(t, dir, "./program")
}

// source extracts the given paths of a commit, or all its files, into a new directory.
func source(t testing.TB, commit string, paths ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	top, err := exec.Command("git", "rev-parse", "--show-toplevel").Output()
	if err == nil {
		archive := filepath.Join(dir, "source.tar")
		args := []string{"-C", strings.TrimSpace(string(top)), "archive", "--output", archive, commit}
		err = exec.Command("git", append(args, paths...)...).Run()
		if err == nil {
			err = exec.Command("tar", "-C", dir, "-xf", archive).Run()
		}
	}
	if err != nil {
		t.Skipf("the source of %s is not available: %v", commit, err)
	}
	return dir
}

// compile builds a command from the source in dir. With -trimpath, later tests hit Go's build cache although they use
// other directories.
func compile(t testing.TB, dir, command string) (path string) {
	t.Helper()
	path = filepath.Join(dir, "px-program")
	build := exec.Command("go", "build", "-trimpath", "-o", path, command)
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return path
}
