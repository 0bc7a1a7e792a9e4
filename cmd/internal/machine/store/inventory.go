package store

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/checksum"
)

// inventoryMaxAge is how long a file may grow before Update records its size again.
const inventoryMaxAge = 30 * time.Second

// streamsDir returns the directory in which a server with the given StoreDir has one directory per stream.
func streamsDir(storeDir string) string {
	return filepath.Join(storeDir, server.JetStreamStoreDir, roomsAccount, "streams")
}

// messagesDir returns the directory with a stream's message files.
func messagesDir(storeDir, stream string) string {
	return filepath.Join(streamsDir(storeDir), stream, "msgs")
}

// streamNames returns the streams that have a directory for message files.
func streamNames(storeDir string) (names []string, err error) {
	entries, err := os.ReadDir(streamsDir(storeDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		_, missing := os.Stat(messagesDir(storeDir, e.Name()))
		if missing == nil && e.Name()[0] != '.' { // NATS prepends a dot before it deletes a stream.
			names = append(names, e.Name())
		}
	}
	return names, err
}

// fileSizes maps the names of a stream's message files to their sizes.
type fileSizes map[string]int64

// listFiles returns a stream's message files. The server may be deleting them.
func listFiles(storeDir, stream string) (fileSizes, error) {
	return listBlocks(messagesDir(storeDir, stream))
}

// listBlocks returns the files in which a stream or a Raft log has its records.
func listBlocks(dir string) (fileSizes, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	sizes := fileSizes{}
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".blk" {
			continue
		}
		info, err := e.Info()
		if err == nil {
			sizes[e.Name()] = info.Size()
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return sizes, nil
}

// largerThan returns a file that is smaller or missing in other, or "" if there is none.
func (f fileSizes) largerThan(other fileSizes) string {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if f[name] > other[name] {
			return name
		}
	}
	return ""
}

// inventory is the content of inventoryFile.
type inventory struct {
	Stopped bool                 `json:"stopped,omitempty"` // it was taken after the server had stopped in order
	Streams map[string]fileSizes `json:"streams"`
	// Files is the result of listStoreFiles after an orderly stop.
	Files fileSizes `json:"files,omitempty"`
}

// loadInventory returns an empty inventory if the file is missing or, with an error, if it is unusable. Callers can
// continue, because that only costs evidence.
func loadInventory(storeDir string) (inventory, error) {
	var saved inventory
	err := loadJSON(filepath.Join(storeDir, inventoryFile), &saved)
	if err != nil || saved.Streams == nil {
		saved = inventory{Streams: map[string]fileSizes{}}
	}
	return saved, err
}

func (v inventory) save(storeDir string) error { return saveJSON(storeDir, inventoryFile, v) }

// listStoreFiles returns the message files, Raft logs and snapshots of a stopped store, by their paths in storeDir.
func listStoreFiles(storeDir string) (fileSizes, error) {
	root, sizes := os.DirFS(storeDir), fileSizes{}
	for _, pattern := range []string{"msgs/*.blk", "snapshots/snap.*"} {
		paths, _ := fs.Glob(root, server.JetStreamStoreDir+"/*/*/*/"+pattern) // The pattern is valid.
		for _, path := range paths {
			info, err := fs.Stat(root, path)
			if err != nil {
				return nil, err
			}
			sizes[path] = info.Size()
		}
	}
	return sizes, nil
}

// CheckLeftovers returns an error if the stopped store in the data directory dir was copied on top of another copy.
// NATS would load the files that the original has deleted in between. CheckLeftovers changes nothing.
func CheckLeftovers(dir string) error {
	storeDir := filepath.Join(dir, subdirectory)
	saved, _ := loadInventory(storeDir) // Check reports unreadable files.
	files, _ := listStoreFiles(storeDir)
	for path, size := range saved.Files {
		if files[path] != size { // The store is damaged, or has run without updating its inventory. Check decides.
			return nil
		}
		delete(files, path)
	}
	if !saved.Stopped || len(saved.Files) == 0 || len(files) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s has files that it did not have when px stopped, as after a copy on top of an earlier copy. "+
		"Copy the original again with rsync -a --delete --checksum, or move these files out of %[2]s:\n%[3]s",
		machine.ErrCopied, storeDir, strings.Join(slices.Sorted(maps.Keys(files)), "\n"))
}

// loadJSON reads a file that saveJSON has written. A missing file is no error.
func loadJSON(path string, value any) error {
	data, err := os.ReadFile(path)
	if err == nil {
		err = cmp.Or(checksum.VerifyJSON(data), json.Unmarshal(data, value))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func saveJSON(dir, name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return machine.WriteFile(dir, name, string(checksum.AddToJSON(data)))
}

// Inventory records how large a store's message files are, so that Check can notice a file that has shrunk or vanished.
// NATS would take the missing messages for deleted ones. An Inventory is not safe for concurrent use.
type Inventory struct {
	storeDir string
	saved    inventory
	unsaved  bool
	listed   map[string]listing
}

// listing identifies the state of a stream's directory when its files were last listed.
type listing struct{ at, modified time.Time }

// OpenInventory returns the inventory of the store in the data directory dir.
func OpenInventory(dir string) *Inventory {
	storeDir := filepath.Join(dir, subdirectory)
	saved, err := loadInventory(storeDir) // Check has reported the error.
	return &Inventory{storeDir: storeDir, saved: saved, unsaved: err != nil, listed: map[string]listing{}}
}

// Update records the files of a running store. The entries of the suspect streams stay, so that the next Check suspects
// these streams again.
func (v *Inventory) Update(suspects []string) error { return v.update(suspects, false, nil) }

// Close records the files of a store that has stopped in order. From then on, any loss is proof of damage.
func (v *Inventory) Close(suspects []string) error {
	clear(v.listed)
	files, err := listStoreFiles(v.storeDir)
	return errors.Join(err, v.update(suspects, len(suspects) == 0, files))
}

func (v *Inventory) update(suspects []string, stopped bool, files fileSizes) error {
	v.unsaved = v.unsaved || v.saved.Stopped != stopped || !maps.Equal(v.saved.Files, files)
	v.saved.Stopped, v.saved.Files = stopped, files
	streams, err := streamNames(v.storeDir)
	if err != nil {
		return err
	}
	maps.DeleteFunc(v.saved.Streams, func(stream string, _ fileSizes) bool { // Its replica has moved to another machine.
		gone := !slices.Contains(streams, stream) && !slices.Contains(suspects, stream)
		v.unsaved = v.unsaved || gone
		return gone
	})
	for _, stream := range streams {
		if !slices.Contains(suspects, stream) {
			err = errors.Join(err, v.updateStream(stream))
		}
	}
	if err == nil && v.unsaved {
		err = v.saved.save(v.storeDir)
		v.unsaved = err != nil
	}
	return err
}

func (v *Inventory) updateStream(stream string) error {
	dir := messagesDir(v.storeDir, stream)
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if last := v.listed[stream]; last.modified.Equal(info.ModTime()) && time.Since(last.at) < inventoryMaxAge {
		return nil
	}
	sizes, err := listFiles(v.storeDir, stream)
	if err != nil {
		return err
	}
	for name, size := range sizes {
		if size == v.saved.Streams[stream][name] {
			continue
		}
		// NATS syncs its Raft log and not these files, so a power failure could otherwise shrink them.
		if err := syncFile(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("sync %s: %w", name, err)
		}
	}
	v.unsaved = v.unsaved || !maps.Equal(sizes, v.saved.Streams[stream])
	v.saved.Streams[stream] = sizes
	v.listed[stream] = listing{at: time.Now(), modified: info.ModTime()}
	return nil
}

func syncFile(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
