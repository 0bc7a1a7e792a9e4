package searchindex

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/resources/atomicfile"
)

const (
	// extentUnit divides the size of every extent, so that a freed one is likely to fit another block.
	extentUnit = 512
	// maxDiskReserve is the free space that the copy leaves to the log. On a small disk, it leaves a tenth.
	maxDiskReserve = 2 << 30
	// retryFileAfter is how long there is no copy after a write has failed or the disk was nearly full.
	retryFileAfter = time.Hour
)

// textFiles creates the textFile when it is needed, and deletes it when the disk is nearly full.
type textFiles struct {
	dir       string
	diskSpace func(dir string) (free, size uint64)

	mu      sync.Mutex
	file    *textFile // nil if there is none
	retryAt time.Time
}

// open returns the file for new copies, or nil if there can be none.
func (t *textFiles) open() *textFile {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.file != nil || t.dir == "" || time.Now().Before(t.retryAt) {
		return t.file
	}
	t.retryAt = time.Now().Add(retryFileAfter)
	if t.isNearlyFull() {
		return nil
	}
	file, err := os.CreateTemp(t.dir, ".search-")
	if err != nil {
		return nil
	}
	// Without a name, the file enters no backup, and disappears even if the process is killed.
	if os.Remove(file.Name()) != nil {
		file.Close()
		os.Remove(file.Name()) // Windows removes only closed files, and this one is empty.
		return nil
	}
	t.file = &textFile{file: file, unused: map[int][]int64{}}
	return t.file
}

// syncIfDue writes the new copies to the disk in small parts, for the reasons of atomicfile.PacedWriter.
func (t *textFiles) syncIfDue() {
	if f := t.open(); f != nil && f.unsynced.Load() >= atomicfile.PacedBytes {
		f.unsynced.Store(0)
		f.file.Sync() //nolint:errcheck // a copy that was not written fails its check, and is read from the log
	}
}

func (t *textFiles) isNearlyFull() bool {
	if t.diskSpace == nil || t.dir == "" {
		return false
	}
	free, size := t.diskSpace(t.dir)
	return free < min(size/10, maxDiskReserve)
}

func (t *textFiles) checkSpace() {
	if t.isNearlyFull() {
		t.close()
	}
}

// close deletes the file, if there is one. Its copies can no longer be read.
func (t *textFiles) close() {
	t.mu.Lock()
	file := t.file
	t.file, t.retryAt = nil, time.Now().Add(retryFileAfter)
	t.mu.Unlock()
	if file != nil {
		file.file.Close()
	}
}

// textFile holds the records of blocks. Each block is encrypted with its own key, which exists only in memory, so
// dropping a block erases its text without any write.
type textFile struct {
	file     *os.File
	unsynced atomic.Int64 // bytes

	mu     sync.Mutex
	size   int64
	unused map[int][]int64 // offsets of the free extents, by their size in units
}

// textCopy locates a block's records in a textFile. The zero value means that there is no copy.
type textCopy struct {
	file   *textFile
	offset int64
	size   int
	key    [16]byte
}

func unitsOf(size int) int { return (size + extentUnit - 1) / extentUnit }

// write encrypts data in place, and stores it.
func (f *textFile) write(data []byte) (textCopy, error) {
	c := textCopy{file: f}
	rand.Read(c.key[:]) // never fails
	aead, nonce, err := c.cipher()
	if err != nil {
		return textCopy{}, err
	}
	sealed := aead.Seal(data[:0], nonce, data, nil)
	c.size = len(sealed)
	f.unsynced.Add(int64(c.size))
	c.offset = f.allocate(unitsOf(c.size))
	if _, err := f.file.WriteAt(sealed, c.offset); err != nil {
		return textCopy{}, err
	}
	return c, nil
}

func (f *textFile) allocate(units int) (offset int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if unused := f.unused[units]; len(unused) > 0 {
		f.unused[units] = unused[:len(unused)-1]
		return unused[len(unused)-1]
	}
	offset = f.size
	f.size += int64(units) * extentUnit
	return offset
}

// cipher returns the copy's cipher. A key encrypts only once, so the nonce is constant.
func (c *textCopy) cipher() (aead cipher.AEAD, nonce []byte, err error) {
	block, err := aes.NewCipher(c.key[:])
	if err != nil {
		return nil, nil, err
	}
	aead, err = cipher.NewGCM(block)
	return aead, make([]byte, 12), err
}

// read returns the stored data. ok is false if there is no copy, or if it has been deleted, damaged or overwritten.
func (c *textCopy) read() (data []byte, ok bool) { return c.readInto(nil) }

// readInto is like read, but reuses a buffer.
func (c *textCopy) readInto(buffer []byte) (data []byte, ok bool) {
	if c.file == nil {
		return nil, false
	}
	aead, nonce, err := c.cipher()
	if err != nil {
		return nil, false
	}
	data = slices.Grow(buffer[:0], c.size)[:c.size]
	if _, err := c.file.file.ReadAt(data, c.offset); err != nil {
		return nil, false
	}
	data, err = aead.Open(data[:0], nonce, data, nil)
	return data, err == nil
}

// free lets another block use the copy's space.
func (c *textCopy) free() {
	if c.file == nil {
		return
	}
	c.file.mu.Lock()
	defer c.file.mu.Unlock()
	c.file.unused[unitsOf(c.size)] = append(c.file.unused[unitsOf(c.size)], c.offset)
}
