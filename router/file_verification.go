package router

import (
	"crypto/sha256"
	"encoding/hex"
	"hash/crc32"
	"io"
	"maps"
	"sync"
	"time"

	"positivity-exchange/comms"
)

// Browsers and media players verify nothing. If px aborted a download because of a wrong hash, they would resume it.
// The router must therefore send no damaged byte. It verifies the whole file first, and remembers a checksum of each
// block, against which it checks what it sends.

const (
	// blockSumsLifetime limits the memory for the checksums. A player requests its parts within minutes.
	blockSumsLifetime = time.Hour
	checkedBlock      = 64 << 10
)

var errFileAltered = &comms.Error{
	Code:    comms.CodeBadContent,
	Message: "the stored file is damaged: its checksum is wrong; an operator can restore it from a backup (px help backup)",
}

// blockSums has the checksums of an intact file's blocks.
type blockSums struct {
	sums []uint32
	at   time.Time
}

// verifiedFiles remembers the blockSums of recently requested files.
type verifiedFiles struct {
	mu     sync.Mutex
	byFile map[comms.File]blockSums
}

func (v *verifiedFiles) find(file comms.File) []uint32 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.byFile[file].sums
}

func (v *verifiedFiles) add(file comms.File, sums []uint32) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byFile == nil {
		v.byFile = map[comms.File]blockSums{}
	}
	maps.DeleteFunc(v.byFile, func(_ comms.File, old blockSums) bool { return time.Since(old.at) > blockSumsLifetime })
	v.byFile[file] = blockSums{sums, time.Now()}
}

// checkedFile is an io.ReaderAt that returns errFileAltered instead of damaged bytes. It is not safe for concurrent use.
type checkedFile struct {
	content io.ReadSeeker
	size    int64
	sums    []uint32
	block   []byte // the block that was read last
	number  int64  // the index of block in the file; -1 until its checksum has matched
}

// verifyFile returns a reader that yields only intact bytes of a file.
func (c *conn) verifyFile(content io.ReadSeeker, file comms.File) (io.ReadSeeker, error) {
	f := &checkedFile{content: content, size: file.Size, sums: c.router.verified.find(file), block: make([]byte, checkedBlock), number: -1}
	if f.sums == nil {
		hash, progress := sha256.New(), transferProgress{conn: c, reportedAt: time.Now()}
		for number := int64(0); number*checkedBlock < f.size; number++ {
			if err := f.load(number); err != nil {
				return nil, err
			}
			hash.Write(f.block)
			f.sums = append(f.sums, crc32.ChecksumIEEE(f.block))
			progress.report()
		}
		if hex.EncodeToString(hash.Sum(nil)) != file.SHA256 {
			return nil, errFileAltered
		}
		c.router.verified.add(file, f.sums)
	}
	return io.NewSectionReader(f, 0, file.Size), nil
}

// load reads a block without checking it.
func (f *checkedFile) load(number int64) error {
	f.block, f.number = f.block[:min(checkedBlock, f.size-number*checkedBlock)], -1
	if _, err := f.content.Seek(number*checkedBlock, io.SeekStart); err != nil {
		return err
	}
	_, err := io.ReadFull(f.content, f.block)
	if err == io.EOF || err == io.ErrUnexpectedEOF { // A wrapped EOF is a lost connection to storage.
		return errFileDamaged
	}
	return err
}

// ReadAt requires a range within the file.
func (f *checkedFile) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if number := at / checkedBlock; number != f.number {
			if err := f.load(number); err != nil {
				return n, err
			}
			if crc32.ChecksumIEEE(f.block) != f.sums[number] {
				return n, errFileAltered
			}
			f.number = number
		}
		n += copy(p[n:], f.block[at%checkedBlock:])
	}
	return n, nil
}
