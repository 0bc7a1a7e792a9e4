package atomicfile

import (
	"os"
	"sync"
)

// The kernel collects a large file in memory and then writes it all at once. On the same disk, the syncs of chat messages
// would wait for that. They also wait while a file system that is mounted with "discard" frees a large file.

// PacedBytes is the number of bytes written between two syncs. A disk writes them in a few milliseconds.
const PacedBytes = 2 << 20

// PacedWriter writes a large file to the disk in small parts.
type PacedWriter struct {
	File     *os.File
	unsynced int
}

func (w *PacedWriter) Write(b []byte) (int, error) {
	n, err := w.File.Write(b)
	w.unsynced += n
	if err != nil || w.unsynced < PacedBytes {
		return n, err
	}
	w.unsynced = 0
	return n, w.File.Sync()
}

// emptying keeps the parts of several files from adding up.
var emptying sync.Mutex

// EmptyGradually frees a file's space in small parts.
func EmptyGradually(f *os.File) error {
	emptying.Lock()
	defer emptying.Unlock()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	for size := info.Size(); size > 0 && err == nil; {
		size = max(size-PacedBytes, 0)
		err = f.Truncate(size)
	}
	return err
}
