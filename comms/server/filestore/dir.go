package filestore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/atomicfile"
)

// partSuffix marks a file that is still being written.
const partSuffix = ".part"

// Dir is a Store that keeps each file at Path/ROOM/HASH. The first Put creates the directory.
type Dir struct {
	Path      string
	DiskSpace func() (free, size uint64) // may be nil
	Sizes     *SizeCache                 // speeds up Usage; may be nil
}

func (d Dir) pathOf(key Key) string { return filepath.Join(d.Path, key.Room, key.Hash) }

// Put implements Store.
func (d Dir) Put(_ context.Context, key Key, size int64, content io.Reader) error {
	path, now := d.pathOf(key), time.Now()
	err := os.Chtimes(path, now, now)
	if errors.Is(err, fs.ErrNotExist) {
		err = create(path, size, content)
	}
	// Sync even if the file existed: the process that created it may have crashed before doing so.
	for _, dir := range []string{filepath.Dir(path), d.Path, filepath.Dir(d.Path)} {
		if err == nil {
			err = atomicfile.SyncDir(dir)
		}
	}
	return err
}

// create writes a file under a temporary name and renames it. Concurrent calls share the temporary file. That is safe
// because they write the same bytes to the same offsets and never truncate it.
func create(path string, size int64, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(path+partSuffix, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.CopyN(f, content, size); err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	// Another call may have renamed the shared file, and a third may have begun a new one. Renaming that one would
	// replace a complete file with an incomplete one.
	if _, err := os.Stat(path); err == nil {
		return removeIfPresent(path + partSuffix)
	}
	if err = os.Rename(path+partSuffix, path); errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(path)
	}
	return err
}

// Open implements Store.
func (d Dir) Open(_ context.Context, key Key) (io.ReadSeekCloser, error) {
	f, err := os.Open(d.pathOf(key))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Stat implements Store.
func (d Dir) Stat(_ context.Context, key Key) (Info, error) {
	for _, suffix := range []string{"", partSuffix} {
		info, err := os.Stat(d.pathOf(key) + suffix)
		if err == nil {
			return Info{Size: info.Size(), Uploaded: info.ModTime(), Complete: suffix == ""}, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return Info{}, err
		}
	}
	return Info{}, ErrNotFound
}

// Delete implements Store.
func (d Dir) Delete(_ context.Context, key Key) error {
	return errors.Join(removeIfPresent(d.pathOf(key)), removeIfPresent(d.pathOf(key)+partSuffix))
}

// Evict implements Embedded.
func (d Dir) Evict(ctx context.Context, key Key) error { return d.Delete(ctx, key) }

func removeIfPresent(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// List implements Store.
func (d Dir) List(_ context.Context, onlyRoom string) (keys []Key, err error) {
	rooms, err := d.rooms()
	for _, room := range rooms {
		if err == nil && (onlyRoom == "" || room == onlyRoom) {
			err = d.walk(room, func(key Key, _ fs.DirEntry) { keys = append(keys, key) })
		}
	}
	return slices.Compact(keys), err
}

// rooms returns the sorted rooms that have a directory.
func (d Dir) rooms() (names []string, err error) {
	entries, err := os.ReadDir(d.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if entry.IsDir() && KeyOf(entry.Name(), "", "", "").Valid() {
			names = append(names, entry.Name())
		}
	}
	return names, err
}

// walk visits the files of a room in name order. It skips anything that Put has not created.
func (d Dir) walk(room string, visit func(Key, fs.DirEntry)) error {
	entries, err := os.ReadDir(filepath.Join(d.Path, room))
	for _, entry := range entries {
		if key := (Key{room, strings.TrimSuffix(entry.Name(), partSuffix)}); key.Valid() && entry.Type().IsRegular() {
			visit(key, entry)
		}
	}
	return err
}
