// Package containtest makes a contained panic in a px process fail the tests that have started the process.
package containtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const reportName = "unexpected-panic"

// Build builds px at path, with contain.Inject enabled. Any other contained panic ends that px, and fails ExitCode.
func Build(path string, tags ...string) error {
	return BuildWith(path, "-tags="+strings.Join(tags, ","))
}

// BuildWith is like Build, with any one flag of go build.
func BuildWith(path, flag string) error {
	// The flags must not depend on path: go build compiles the main package again whenever they change.
	// scripts/module rewrites only literals that are a whole import path, and the linker ignores a wrong path.
	link := fmt.Sprintf("-ldflags=-w -X '%s.testReport=%s'", "positivity-exchange/resources/contain", reportName)
	build := exec.Command("go", "build", link, flag, "-o", path, "positivity-exchange/cmd/px")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build px: %w: %s", err, out)
	}
	return nil
}

// ExitCode returns the result of testing.M.Run, or 1 if a px in dir has had an unexpected panic, which it prints.
func ExitCode(dir string, code int) int {
	report, err := os.ReadFile(filepath.Join(dir, reportName))
	if err != nil {
		return code
	}
	fmt.Printf("FAIL: a px process panicked: %s", report)
	return 1
}
