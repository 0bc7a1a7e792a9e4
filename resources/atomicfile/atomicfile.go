// Package atomicfile writes files so that readers never see partial content. Every package may import it.
//
// Replace is enough for a file that may be lost in a power failure. For a file that must survive one, call WriteTemp,
// link or rename the result into place, and then call SyncDir.
package atomicfile

import (
	"errors"
	"os"
	"syscall"
)

// Replace writes data to path+".tmp" with mode 0600, and renames that file to path. It syncs nothing, and allows only
// one writer per path at a time.
func Replace(path string, data []byte) error {
	tmp := path + ".tmp"
	if err := os.WriteFile(tmp, data, 0o600); err != nil {
		return err
	}
	return os.Rename(tmp, path)
}

// WriteTemp writes text to a new file with mode 0600, syncs it, and returns its path. dir and pattern are as for
// os.CreateTemp. The caller removes or renames the file, unless WriteTemp fails.
func WriteTemp(dir, pattern, text string) (path string, err error) {
	f, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		os.Remove(f.Name())
		return "", err
	}
	return f.Name(), nil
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
