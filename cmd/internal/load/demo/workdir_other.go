//go:build !unix

package demo

import (
	"errors"
	"os/exec"
	"syscall"
)

const freezeSignal, thawSignal = syscall.Signal(0), syscall.Signal(0)

// workDir is not supported on this system.
type workDir struct{ dir string }

func newWorkDir() (*workDir, error) {
	return nil, errors.New("the demo freezes processes with signals: run it on Linux, macOS or a BSD")
}

func (*workDir) addToProcessGroup(*exec.Cmd) {}
func (*workDir) close() error                { return nil }
