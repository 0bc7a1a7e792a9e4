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

// NewSpool creates a Spool in dir, or in the system's temporary directory if dir is empty or unusable. Where the system
// allows it, the file has no name, so that even a crash leaves nothing behind.
func NewSpool(dir string) (*Spool, error) {
	f, err := os.CreateTemp(dir, "px-spool-*")
	if err != nil && dir != "" {
		return NewSpool("")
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
