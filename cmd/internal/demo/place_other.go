//go:build !unix

package demo

import (
	"errors"
	"os/exec"
	"syscall"
)

const freezeSignal, thawSignal = syscall.Signal(0), syscall.Signal(0)

// workDir is not supported on this system.
type place struct{ dir string }

func newPlace() (*place, error) {
	return nil, errors.New("the demo freezes processes with signals: run it on Linux, macOS or a BSD")
}

func (*place) include(*exec.Cmd) {}
func (*place) close() error      { return nil }
