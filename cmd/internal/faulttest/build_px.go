package faulttest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// Build builds px in dir and returns the binary's path. The build tag "failpoint" enables failpoints.
func Build(dir string, tags ...string) (string, error) {
	path := filepath.Join(dir, strings.Join(append([]string{"px"}, tags...), "-"))
	out, err := exec.Command("go", "build", "-ldflags=-w", "-tags", strings.Join(tags, ","), "-o", path, "positivity-exchange/cmd/px").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build px: %w: %s", err, out)
	}
	return path, nil
}
