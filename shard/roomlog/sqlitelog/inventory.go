package sqlitelog

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog"
)

// Partition files are created on first use, so a lost one would look like an unused one. The inventory therefore has
// an empty file for each partition that must have a database. Entries are only ever added, which needs no lock, and
// only once the database's schema is on disk, so that no crash leaves an entry without a database.

// inventoryDir is outside the partitions directory, and sorts before it, so that an interrupted rsync has copied it.
const inventoryDir = "inventory"

// pageSize is SQLite's default. A new database file has one page, and its schema is in the write-ahead log. It grows
// with the first checkpoint, which syncs that log beforehand.
const pageSize = 4096

const missingRemedy = "mount the disk, or stop px and put the files back beside their -wal files (an empty file counts as missing); " +
	"to continue without their rooms, run px accept-loss"

// entryPath returns the path of the file's entry in the inventory.
func (p *partitionFile) entryPath() string {
	return filepath.Join(p.log.dir, inventoryDir, fmt.Sprintf("%03d", p.partition))
}

// isListed reports whether the file must exist. Call it before examining the file, which another process may be creating.
func (p *partitionFile) isListed() bool {
	if !p.listed.Load() && !p.isDraft {
		if _, err := os.Stat(p.entryPath()); err == nil {
			p.listed.Store(true)
		}
	}
	return p.listed.Load()
}

// isLost reports whether a listed file is missing or empty. SQLite must not open it then: it would delete the
// write-ahead log, and start a new database.
func (p *partitionFile) isLost() bool {
	info, err := os.Stat(p.path)
	if err == nil && info.Size() == pageSize {
		if !p.hasEmptyWAL() {
			return false
		}
		info, err = os.Stat(p.path) // A checkpoint may have just moved the log's pages to the database.
	}
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return info.Size() <= pageSize
}

func (p *partitionFile) lostError() error {
	return fmt.Errorf("%w: %w: %s; %s", roomlog.ErrRefused, roomlog.ErrFileLost, p.path, missingRemedy)
}

// addToInventory lists files whose schema is on disk. After a failure, as on a full disk, the next start adopts them.
func (l *Log) addToInventory(files ...*partitionFile) {
	files = slices.DeleteFunc(files, (*partitionFile).isListed)
	if len(files) == 0 {
		return
	}
	dir := filepath.Join(l.dir, inventoryDir)
	err := os.Mkdir(dir, 0o700)
	if err == nil {
		err = atomicfile.SyncDir(l.dir)
	} else if errors.Is(err, fs.ErrExist) {
		err = nil
	}
	for _, p := range files {
		p.listed.Store(true)
		err = cmp.Or(err, writeFile(p.entryPath(), nil, false))
	}
	if err := cmp.Or(err, atomicfile.SyncDir(dir)); err != nil {
		l.logger.Warn("cannot add room files to the inventory, so their loss may go unnoticed after a restart", "err", err)
	}
}

// adopt lists those of the given partitions whose files an earlier release has created, or whose entries are lost.
func (l *Log) adopt(partitions []int) {
	var files []*partitionFile
	for _, partition := range partitions {
		p := l.fileOf(partition)
		if p.isListed() {
			continue
		}
		if info, err := os.Stat(p.path); err == nil && info.Size() > pageSize {
			files = append(files, p)
		}
	}
	l.addToInventory(files...)
}

// loadInventory reads the inventory, and adopts unlisted files.
func (l *Log) loadInventory() error {
	entries, err := os.ReadDir(filepath.Join(l.dir, inventoryDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot read the inventory of room files: %w", err)
	}
	for _, entry := range entries {
		if partition, err := strconv.Atoi(entry.Name()); err == nil {
			l.fileOf(partition).listed.Store(true)
		}
	}
	files, _ := listPartitionFiles(l.partitionsDir()) // CheckWritable and Inspect report an unreadable directory.
	l.adopt(files.partitions)
	return nil
}

// Lost returns the partitions whose files are missing or empty, in ascending order.
func (l *Log) Lost() (partitions []int) {
	for _, p := range l.allFiles() {
		if p.listed.Load() && p.isLost() {
			partitions = append(partitions, p.partition)
		}
	}
	slices.Sort(partitions)
	return partitions
}

// PathOf returns the path of a partition's file.
func (l *Log) PathOf(partition int) string {
	return filepath.Join(l.partitionsDir(), fmt.Sprintf("%03d.db", partition))
}

// ReplaceLost gives lost partitions new, empty files. Other processes see them only after prepare, which may use the
// Log to write to them, has succeeded. The caller must not use the Log concurrently.
func (l *Log) ReplaceLost(partitions []int, prepare func() error) error {
	var drafts []*partitionFile
	for _, partition := range partitions {
		draft := &partitionFile{log: l, partition: partition, isDraft: true}
		draft.path = filepath.Join(l.partitionsDir(), probePrefix+rand.Text()) // listPartitionFiles removes leftovers.
		defer l.files.Store(partition, l.fileOf(partition))
		l.files.Store(partition, draft)
		defer os.Remove(draft.path + "-wal")
		defer os.Remove(draft.path)
		defer draft.close() //nolint:errcheck // it is still open only after another error
		if _, err := draft.open(true); err != nil {
			return err
		}
		drafts = append(drafts, draft)
	}
	if err := prepare(); err != nil {
		return err
	}
	for _, draft := range drafts {
		if err := draft.publish(); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(l.partitionsDir())
}

// publish puts a draft in the place of its partition's lost file.
func (p *partitionFile) publish() error {
	if err := p.close(); err != nil { // This moves everything into the database file, and syncs that.
		return err
	}
	lost := &partitionFile{path: p.log.PathOf(p.partition)}
	if !lost.isLost() {
		return fmt.Errorf("%s has been put back, so px does not replace it", lost.path)
	}
	for _, end := range []string{"-wal", "-shm"} { // SQLite would apply the lost file's log to the new one.
		if err := os.Remove(lost.path + end); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := atomicfile.SyncDir(p.log.partitionsDir()); err != nil {
		return err
	}
	return os.Rename(p.path, lost.path)
}
