// Package released supports compatibility tests. It lists the releases, and builds their px and programs against their
// SDK, so that tests can run them against the current px.
//
// The file releases.txt has the number and the commit of each release, oldest first. Shell scripts read it too.
//
// # Keeping the compatibility promise
//
//   - Go API. Do not add a field that stops an exported struct of client, client/bot or comms from being comparable
//     with ==. New exports can never be removed, so put server-only code in a subpackage of comms/server.
//   - Monitoring. If you reword a fault, update its pattern in router/fault_kind.go, which derives the label kind.
//   - No fallbacks. Add no alias, second wording or code for an unsupported release. Add a renamed flag to
//     cmd/internal/cmdline/removed_names.go, and its upgrade step to the release notes. roomlog.Process.IsTooOld
//     decides which nodes are refused.
//   - Storage. Test every migration, and never change a stored constant, such as the number of a kind of record.
//
// These checks enforce the promise:
//   - Go API: .ci/run api compares with the newest release. testdata/exports.txt lists all exports, so that a new one
//     shows in review; go test ./cmd/test/released -update rewrites the file.
//   - Commands, flags and variables: cmd/px/released_test.go, with the newest release's table in cmd/px/testdata.
//   - Stored data: release_test.go and release_data_test.go in cmd/test/systemtest, with a directory for each release
//     in its testdata.
//   - Rolling upgrade: cmd/test/faulttest/upgrade_test.go.
//
// The checks build earlier releases from the Git history, so they fail in a shallow clone. The builds are cached in
// px-releases, under ~/.cache on Linux, which you can delete.
package released

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Release is a version whose data px opens.
type Release struct{ Number, Commit string }

//go:embed releases.txt
var list string

// All returns the releases, oldest first.
func All() (all []Release) {
	for line := range strings.Lines(list) {
		number, commit, _ := strings.Cut(strings.TrimSpace(line), " ")
		all = append(all, Release{number, commit})
	}
	return all
}

// Newest returns the last release.
func Newest() Release {
	all := All()
	return all[len(all)-1]
}

// Px builds px at a commit and returns the binary's path. If the clone lacks the commit, the test is skipped, or fails
// if the variable CI is set.
func Px(t testing.TB, commit string) string {
	t.Helper()
	return compile(t, commit, "px", "./cmd/px")
}

// Build is like Px for a single-file program that uses the SDK of the newest release.
func Build(t testing.TB, program string) string {
	t.Helper()
	main := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(main, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	return compile(t, Newest().Commit, fmt.Sprintf("program-%.8x", sha256.Sum256([]byte(program))), main)
}

// building keeps parallel tests from compiling the same packages at once.
var building sync.Mutex

// compile builds target in the source of a commit. The source and the binary stay in the user's cache directory, so
// each binary is linked once. The flag -trimpath would require compiling all dependencies a second time.
func compile(t testing.TB, commit, name, target string) string {
	t.Helper()
	if out, err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		stop := t.Skipf
		if os.Getenv("CI") != "" {
			stop = t.Fatalf
		}
		stop("this test requires commit %s; in a shallow clone, run git fetch --unshallow: %v: %s", commit, err, out)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache, "px-releases", commit)
	source, binary := filepath.Join(dir, "source"), filepath.Join(dir, name)
	building.Lock()
	defer building.Unlock()
	create(t, source, func(path string) {
		top := strings.TrimSpace(run(t, "", "git", "rev-parse", "--show-toplevel"))
		run(t, top, "git", "archive", "--prefix=source/", "--output", path+".tar", commit)
		run(t, filepath.Dir(path), "tar", "-xf", path+".tar")
	})
	create(t, binary, func(path string) {
		run(t, source, "go", "build", "-buildvcs=false", "-ldflags=-w", "-o", path, target)
	})
	return binary
}

// create has write create a missing file or directory elsewhere, and then renames it, so that the tests of other
// packages never find it incomplete.
func create(t testing.TB, path string, write func(path string)) {
	t.Helper()
	exists := func() bool {
		_, err := os.Stat(path)
		return err == nil
	}
	if exists() {
		return
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	staging, err := os.MkdirTemp(filepath.Dir(path), "staging")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(staging)
	staged := filepath.Join(staging, filepath.Base(path))
	write(staged)
	if err := os.Rename(staged, path); err != nil && !exists() {
		t.Fatal(err)
	}
}

func run(t testing.TB, dir, program string, args ...string) string {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, out)
	}
	return string(out)
}
