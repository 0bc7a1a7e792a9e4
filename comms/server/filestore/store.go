package filestore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// ErrNotFound means that no complete file is stored under a key.
var ErrNotFound = errors.New("the file is not stored")

// ErrDamaged means that a file's content does not match its message.
var ErrDamaged = errors.New("the file is damaged: its SHA-256 differs from the one in the message")

// CopyVerified writes the content of a stored file to w, and then returns ErrDamaged unless it matches the description.
func CopyVerified(ctx context.Context, w io.Writer, store Store, key Key, file comms.File) error {
	stored, err := store.Open(ctx, key)
	if err != nil {
		return err
	}
	defer stored.Close()
	hash := sha256.New()
	if _, err := io.Copy(io.MultiWriter(w, hash), io.LimitReader(stored, file.Size+1)); err != nil {
		return err
	}
	if hex.EncodeToString(hash.Sum(nil)) != file.SHA256 {
		return ErrDamaged
	}
	return nil
}

// Key identifies a stored file.
type Key struct {
	Room string
	Hash string // 64 hexadecimal digits; see KeyOf
}

// KeyOf returns the key of the file in a message. The key includes the author and the message ID, so a retry stores
// the file once, and a message that copies the description of another user's file refers to nothing.
func KeyOf(room, author, messageID, contentHash string) Key {
	sum := sha256.Sum256([]byte(room + "\n" + author + "\n" + messageID + "\n" + contentHash))
	return Key{Room: room, Hash: hex.EncodeToString(sum[:])}
}

// Valid reports whether KeyOf could have returned k. Only valid keys are safe in paths and subjects.
func (k Key) Valid() bool {
	return comms.CheckRoomName(k.Room) == nil && len(k.Hash) == 2*sha256.Size && strings.Trim(k.Hash, "0123456789abcdef") == ""
}

// ID returns a short form of a valid key, which is unique enough for Placement.Accepted.
func (k Key) ID() string { return k.Hash[:12] }

// Compare orders keys by room, and then by hash.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Room, other.Room), cmp.Compare(k.Hash, other.Hash))
}

// Info describes a stored file.
type Info struct {
	Size     int64
	Uploaded time.Time // time of the last Put
	Complete bool      // false for the remains of an interrupted Put or Delete
}

// Usage describes the space that a Store takes.
type Usage struct {
	Bytes              int64
	Files              int    // only a Folder counts them
	DiskFree, DiskSize uint64 // both 0 if unknown
}

// Store stores files. All methods are safe for concurrent use by several processes.
type Store interface {
	// Put durably stores size bytes of content. If the file is already complete, Put updates Info.Uploaded, and
	// only a Folder reads content again. Every Put of a key must have the same content.
	Put(ctx context.Context, key Key, size int64, content io.Reader) error
	// Open returns the content of a complete file, or ErrNotFound.
	Open(ctx context.Context, key Key) (io.ReadSeekCloser, error)
	// Stat describes a file, which may be incomplete, or returns ErrNotFound.
	Stat(ctx context.Context, key Key) (Info, error)
	// Delete removes a file, complete or not. A missing file is not an error.
	Delete(ctx context.Context, key Key) error
	// List returns the keys of a room's files, or of all files if room is empty. It includes incomplete files.
	List(ctx context.Context, room string) ([]Key, error)
	// Usage measures the store. It may take as long as List.
	Usage(ctx context.Context) (Usage, error)
}
