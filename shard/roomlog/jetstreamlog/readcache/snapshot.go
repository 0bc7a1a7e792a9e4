package readcache

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"hash/crc32"
	"io"
	"os"
)

// Fetching a whole stream takes too long for every start, so a cache can continue from a snapshot of its index. The file
// may have changed since, as after a crash: its newer items are cut off, and those that were wiped are replaced when the
// caller applies the newer messages again.

// snapshotFormat seeds a snapshot's checksum. Change it with the format, or with the meaning of any item.
const snapshotFormat = 1

var errBadSnapshot = errors.New("the snapshot is damaged, has another format, or belongs to another file")

// snapshot is the stored form of a Cache. Position is where the caller was in the stream.
type snapshot[Position any] struct {
	Salt          uint32
	Size, Garbage int64
	Rooms         map[int]map[string]*Room
	Position      Position
}

// Snapshot encodes the index of a flushed cache. Sync the cache's file before storing the result.
func Snapshot[Position any](c *Cache, at Position) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(snapshot[Position]{c.items.salt, c.items.size, c.items.garbage, c.rooms, at})
	return binary.LittleEndian.AppendUint32(b.Bytes(), checksum(snapshotFormat, b.Bytes())), err
}

// Resume returns the cache of a snapshot, given its file or a later copy of it.
func Resume[Position any](file *os.File, encoded []byte) (c *Cache, at Position, err error) {
	body, ok := cutChecksum(snapshotFormat, encoded)
	if !ok {
		return nil, at, errBadSnapshot
	}
	var s snapshot[Position]
	if err := gob.NewDecoder(bytes.NewReader(body)).Decode(&s); err != nil {
		return nil, at, err
	}
	salt := make([]byte, crc32.Size)
	_, readErr := file.ReadAt(salt, 0)
	size, seekErr := file.Seek(0, io.SeekEnd)
	if err := errors.Join(readErr, seekErr); err != nil || size < s.Size || binary.LittleEndian.Uint32(salt) != s.Salt {
		return nil, at, errors.Join(errBadSnapshot, err)
	}
	c = &Cache{items: &itemFile{file: file, salt: s.Salt, size: s.Size, garbage: s.Garbage}, rooms: s.Rooms}
	for room := range c.allRooms {
		room.items = c.items
	}
	return c, s.Position, file.Truncate(s.Size)
}
