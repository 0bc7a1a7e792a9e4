package transfer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"syscall"

	"positivity-exchange/resources/atomicfile"
)

// openPartialFile opens path's .part file and locks it until it is closed. path must not exist. With
// replacesIncomplete, it may be an incomplete export.
func openPartialFile(path string, replacesIncomplete bool) (*os.File, error) {
	checkMissing := func() error {
		if _, err := os.Stat(path); err == nil && (!replacesIncomplete || !isIncomplete(path)) {
			return fmt.Errorf("%s already exists: move it, or choose another file name", path)
		}
		return nil
	}
	if err := checkMissing(); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path+".part", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if TryLock(f) {
		err = checkMissing() // another export may have renamed the file before it was locked
	} else {
		err = fmt.Errorf("another export is writing %s.part: wait for it to finish, or choose another file name", path)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// isIncomplete reports whether path is an export that ended with an IncompleteError.
func isIncomplete(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	want := []byte(`,"incomplete":true}` + "\n")
	if _, err := f.Seek(-int64(len(want)), io.SeekEnd); err != nil {
		return false
	}
	end, err := io.ReadAll(f)
	return err == nil && bytes.Equal(end, want)
}

// removePartialFile deletes a file of openPartialFile.
func removePartialFile(f *os.File) error {
	if runtime.GOOS == "windows" { // It cannot delete an open file. Elsewhere, the lock must last until the file is gone.
		f.Close()
	}
	return os.Remove(f.Name())
}

// spaceWriter writes to a file for as long as its disk has space.
type spaceWriter struct {
	file  atomicfile.PacedWriter
	check func(bytes int64) error // see Options.CheckSpace
	full  error                   // why there is no more space
}

func (w *spaceWriter) Write(b []byte) (int, error) {
	if err := w.check(int64(len(b))); err != nil {
		w.full = err
		return 0, err
	}
	n, err := w.file.Write(b)
	if errors.Is(err, syscall.ENOSPC) {
		w.full = err
	}
	return n, err
}
