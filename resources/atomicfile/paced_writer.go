package atomicfile

import "os"

// The kernel collects a large file in memory and then writes it all at once. On the same disk, the syncs of chat messages
// would wait for that.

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
