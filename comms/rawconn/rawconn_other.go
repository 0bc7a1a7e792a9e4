//go:build !unix

package rawconn

import "errors"

// Available is whether this system supports the package.
const Available = false

// Read is never called: Of returns nil.
func Read(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

// Write is never called: Of returns nil.
func Write(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

func peek(uintptr) (next byte, done bool) { return 0, true }
