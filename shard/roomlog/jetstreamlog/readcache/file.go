package readcache

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
)

// A damaged disk must not change what users read, so each item has a checksum. The file starts with a random salt for the
// checksums, and items are appended in this layout:
//
//	8 bytes   stream sequence
//	8 bytes   Ref of the item that this one has replaced
//	8 bytes   epoch
//	the rest  data and checksum, or zeros once the item has been replaced

const (
	headerSize = 24
	sizeBits   = 21 // NATS limits a message to 1 MiB by default
)

// Ref locates an item. From the highest bit down, it holds an offset, the flag isSingle and a size. Zero means no item.
type Ref uint64

// isSingle marks a record that was stored individually.
const isSingle Ref = 1 << sizeBits

func (r Ref) offset() int64 { return int64(r >> (sizeBits + 1)) }
func (r Ref) size() int     { return int(r & (isSingle - 1)) }

// Item is a record, or a Part of a room.
type Item struct {
	StreamSeq uint64
	Epoch     uint64
	Data      []byte
}

// ErrMissing means that the cache lacks an item. The stream may have it.
var ErrMissing = errors.New("not in the read cache")

type itemFile struct {
	file *os.File
	salt uint32

	size      int64 // without unwritten
	garbage   int64 // bytes of replaced items
	unwritten []byte
	unwiped   []Ref
	err       error // reported by the next flush
}

func newItemFile(file *os.File) *itemFile {
	salt := rand.Uint32()
	return &itemFile{file: file, salt: salt, unwritten: binary.LittleEndian.AppendUint32(nil, salt)}
}

// seedOf returns the seed of an item's checksum. It includes the offset, so that a misplaced item fails the check.
func (f *itemFile) seedOf(r Ref) uint32 { return f.salt + uint32(r.offset()) }

func checksum(seed uint32, data []byte) uint32 {
	return crc32.Update(seed, crc32.MakeTable(crc32.Castagnoli), data)
}

// cutChecksum verifies and removes the checksum at the end of data.
func cutChecksum(seed uint32, data []byte) (body []byte, ok bool) {
	end := len(data) - crc32.Size
	if end < 0 {
		return nil, false
	}
	return data[:end], checksum(seed, data[:end]) == binary.LittleEndian.Uint32(data[end:])
}

// add appends an item and wipes the one that it replaces. Both take effect with the next flush.
func (f *itemFile) add(item Item, replaced Ref) Ref {
	size := headerSize + len(item.Data) + crc32.Size
	if size >= 1<<sizeBits {
		f.err = fmt.Errorf("message %d is too large: it has %d bytes", item.StreamSeq, len(item.Data))
		return 0
	}
	f.wipe(replaced)
	start := len(f.unwritten)
	ref := Ref(f.size+int64(start))<<(sizeBits+1) | Ref(size)
	for _, field := range []uint64{item.StreamSeq, uint64(replaced), item.Epoch} {
		f.unwritten = binary.LittleEndian.AppendUint64(f.unwritten, field)
	}
	f.unwritten = append(f.unwritten, item.Data...)
	f.unwritten = binary.LittleEndian.AppendUint32(f.unwritten, checksum(f.seedOf(ref), f.unwritten[start:]))
	return ref
}

func (f *itemFile) wipe(r Ref) {
	if r.size() > 0 {
		f.unwiped = append(f.unwiped, r)
		f.garbage += int64(r.size())
	}
}

func (f *itemFile) flush() error {
	if f.err == nil {
		_, f.err = f.file.WriteAt(f.unwritten, f.size)
	}
	for _, r := range f.unwiped {
		if f.err == nil {
			_, f.err = f.file.WriteAt(make([]byte, r.size()-headerSize), r.offset()+headerSize)
		}
	}
	f.size += int64(len(f.unwritten))
	f.unwritten, f.unwiped = f.unwritten[:0], nil
	return f.err
}

func (f *itemFile) read(r Ref) (Item, error) {
	if r == 0 {
		return Item{}, ErrMissing
	}
	raw := make([]byte, r.size())
	if _, err := f.file.ReadAt(raw, r.offset()); err != nil {
		return Item{}, err
	}
	raw, ok := cutChecksum(f.seedOf(r), raw)
	if !ok {
		return Item{}, fmt.Errorf("the item at offset %d has a wrong checksum", r.offset())
	}
	return Item{StreamSeq: binary.LittleEndian.Uint64(raw), Epoch: binary.LittleEndian.Uint64(raw[16:]), Data: raw[headerSize:]}, nil
}

// versions returns at most limit stream sequences: that of an item, and then those of the items that it has replaced.
func (f *itemFile) versions(r Ref, limit int) (seqs []uint64) {
	header := make([]byte, headerSize)
	for r.size() > 0 && len(seqs) < limit {
		if _, err := f.file.ReadAt(header, r.offset()); err != nil {
			break
		}
		seqs = append(seqs, binary.LittleEndian.Uint64(header))
		r = Ref(binary.LittleEndian.Uint64(header[8:]))
	}
	return seqs
}
