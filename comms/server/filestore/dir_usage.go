package filestore

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// Uploads measure the store, which must not cost a system call for each file. A complete file never changes, so a Dir
// lists only the rooms whose directory has changed, and examines only their new files.

// timeResolution is the longest time within which two changes can give a directory the same modification time.
const timeResolution = 2 * time.Second

// SizeCache remembers the sizes of a Dir's files. The zero value is ready to use.
type SizeCache struct {
	rooms sync.Map // roomSizes by room
}

// roomSizes is an immutable measurement of a room's directory.
type roomSizes struct {
	modified time.Time // zero if the content can change without a change of that time
	complete map[string]int64
	total    int64
}

// FreeSpace implements Embedded.
func (d Dir) FreeSpace(context.Context) (free, size uint64) {
	if d.DiskSpace == nil {
		return 0, 0
	}
	return d.DiskSpace()
}

// Usage implements Store.
func (d Dir) Usage(ctx context.Context) (u Usage, err error) {
	u.DiskFree, u.DiskSize = d.FreeSpace(ctx)
	cache := cmp.Or(d.Sizes, &SizeCache{})
	rooms, err := d.rooms()
	for _, room := range rooms {
		before, _ := cache.rooms.LoadOrStore(room, roomSizes{})
		now, err := d.measure(room, before.(roomSizes))
		if err != nil {
			return u, err
		}
		cache.rooms.Store(room, now)
		u.Bytes += now.total
	}
	return u, err
}

func (d Dir) measure(room string, before roomSizes) (roomSizes, error) {
	dir, err := os.Stat(filepath.Join(d.Path, room))
	if err != nil || dir.ModTime().Equal(before.modified) {
		return before, err
	}
	now := roomSizes{complete: map[string]int64{}}
	if time.Since(dir.ModTime()) > timeResolution {
		now.modified = dir.ModTime()
	}
	err = d.walk(room, func(key Key, entry fs.DirEntry) {
		size, isKnown := before.complete[entry.Name()]
		if !isKnown {
			info, err := entry.Info()
			if err != nil { // The file has just been deleted.
				return
			}
			size = info.Size()
		}
		now.total += size
		if entry.Name() == key.Hash {
			now.complete[key.Hash] = size
		} else {
			now.modified = time.Time{}
		}
	})
	return now, err
}
