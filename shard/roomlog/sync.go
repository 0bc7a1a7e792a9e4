package roomlog

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Durability modes for appends.
const (
	SyncNormal = "normal" // survives a process crash
	SyncFull   = "full"   // also survives a power failure
)

// ParseSync parses the value of the --sync flag; "" means SyncNormal.
func ParseSync(s string) (string, error) {
	switch s {
	case "", SyncNormal:
		return SyncNormal, nil
	case SyncFull:
		return SyncFull, nil
	}
	return "", fmt.Errorf("use %s or %s", SyncNormal, SyncFull)
}

// SyncDir flushes a directory's entries to disk, if the file system supports that.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	err = d.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	return errors.Join(err, d.Close())
}
