package faulttest

import (
	"path/filepath"
	"strings"

	"positivity-exchange/resources/contain/containtest"
	"positivity-exchange/resources/testkit/testclock"
)

// Build builds px in dir and returns the binary's path. The build tag "failpoint" enables failpoints.
func Build(dir string, tags ...string) (string, error) {
	path := filepath.Join(dir, strings.Join(append([]string{"px"}, tags...), "-"))
	return path, containtest.Build(path, tags...)
}

// BuildWithClock is like Build, for a px whose clock the nemeses can step.
func BuildWithClock(dir string) (string, error) {
	flag, err := testclock.BuildFlag(dir)
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, clockBinary)
	return path, containtest.BuildWith(path, flag)
}
