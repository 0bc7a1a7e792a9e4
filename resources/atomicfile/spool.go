package atomicfile

import (
	"errors"
	"os"
)

// Spool is a temporary file that is removed when it is closed.
type Spool struct {
	*os.File
	unlinked bool
}

// NewSpool creates a Spool in the first usable directory among dir, which may be empty, the system's temporary directory
// and the home directory. A container may have only the last. Where the system allows it, the file has no name, so that
// even a crash leaves nothing behind.
func NewSpool(dir string) (*Spool, error) {
	const pattern = "px-spool-*"
	f, err := os.CreateTemp(dir, pattern)
	if err != nil && dir != "" {
		return NewSpool("")
	}
	if home, noHome := os.UserHomeDir(); err != nil && noHome == nil {
		var homeErr error
		if f, homeErr = os.CreateTemp(home, pattern); homeErr == nil {
			err = nil
		}
	}
	if err != nil {
		return nil, err
	}
	return &Spool{File: f, unlinked: os.Remove(f.Name()) == nil}, nil
}

// Close closes and removes the file.
func (s *Spool) Close() error {
	if s.unlinked {
		return s.File.Close()
	}
	return errors.Join(s.File.Close(), os.Remove(s.Name()))
}
