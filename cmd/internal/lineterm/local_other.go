//go:build !linux && !darwin

package lineterm

import (
	"errors"
	"io"
)

// OpenLocal fails on this platform, where the system edits the line.
func OpenLocal(io.Reader) (t *Terminal, restore func(), err error) {
	return nil, nil, errors.ErrUnsupported
}
