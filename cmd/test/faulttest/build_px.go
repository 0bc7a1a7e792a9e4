package faulttest

import (
	"path/filepath"
	"strings"

	"positivity-exchange/resources/contain/containtest"
)

// Build builds px in dir and returns the binary's path. The build tag "failpoint" enables failpoints.
func Build(dir string, tags ...string) (string, error) {
	path := filepath.Join(dir, strings.Join(append([]string{"px"}, tags...), "-"))
	return path, containtest.Build(path, tags...)
}
