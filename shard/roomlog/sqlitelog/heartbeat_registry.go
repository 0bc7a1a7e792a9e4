package sqlitelog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
)

// The heartbeat registry has one file per boot ID. Only that node writes the file, replacing it by rename, so a node
// that is suspended while writing blocks no other. The files are not synced: no node survives a power failure, and
// partial files are skipped.
//
// A heartbeat that changes only digits overwrites the file in place, because file systems flush a renamed file
// immediately, which is costly at two heartbeats per second and node. However, overwriting needs no free space, and
// all nodes must notice a full disk or quota at about the same time, or those that have not noticed would take
// partitions from those that have. Every tenth heartbeat therefore grows the file briefly, and rename is used while
// space is low.

// entryPath returns the path of a node's registry entry.
func entryPath(dir, boot string) string { return filepath.Join(dir, "roll", boot+".json") }

// writeEntry writes the registry entry e. sameLength means that only the digits of the heartbeat counter have
// changed, so the file may be overwritten in place. Other processes may then read a mix of old and new digits, which
// is harmless, because they only check whether the counter has changed.
func (l *Log) writeEntry(e roomlog.Entry, sameLength bool) error {
	b, err := json.Marshal(e)
	if err != nil {
		return err
	}
	path := entryPath(l.dir, e.Boot)
	if sameLength && hasSpace(l.dir) && overwriteInPlace(path, b, e.Beat%10 == 0) == nil {
		return nil
	}
	err = writeFile(path+".tmp", b, false)
	if err == nil {
		failpoint.Hit("roomlog.beat.inWrite")
		err = os.Rename(path+".tmp", path)
	}
	if err != nil {
		l.invalidateProbe()
		return fmt.Errorf("%w: heartbeat registry: %w", roomlog.ErrRefused, err)
	}
	return nil
}

// overwriteInPlace replaces a file's content with b, which has the same length. If testFreeSpace is true, it also checks for free
// space by extending the file briefly; file systems reserve the space without having to write it.
func overwriteInPlace(path string, b []byte, testFreeSpace bool) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	failpoint.Hit("roomlog.beat.inWrite")
	if testFreeSpace {
		_, err = f.WriteAt(padding, int64(len(b))) // trailing spaces are valid JSON
		err = errors.Join(err, f.Truncate(int64(len(b))))
	}
	if err == nil {
		_, err = f.Write(b)
	}
	return errors.Join(err, f.Close())
}

// padding is appended briefly to a registry file to test for free space. It is long enough to require another disk
// block, whatever the file's size.
var padding = bytes.Repeat([]byte{' '}, 4096)

// Register adds p to the heartbeat registry, unless a node on another host is using the directory. It repeats the
// check made by Open, because two hosts may have opened the directory at once; the later one to register sees the
// other.
func (l *Log) Register(ctx context.Context, p roomlog.Process) error {
	if err := l.writeEntry(roomlog.Entry{Process: p, Beat: 1}, false); err != nil {
		return err
	}
	if err := cmp.Or(checkNotRetired(l.dir), l.checkOtherHosts(ctx)); err != nil {
		return errors.Join(err, l.Deregister(ctx, p.Boot))
	}
	return nil
}

// Beat records a heartbeat for the node with the given boot ID.
func (l *Log) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	entries, err := l.Entries(ctx)
	if err != nil {
		return nil, err
	}
	var own *roomlog.Entry
	for i := range entries {
		if entries[i].Boot == boot {
			own = &entries[i]
		}
	}
	if own == nil {
		return nil, l.missingEntryError(boot)
	}
	for _, e := range entries {
		if e.Name == own.Name && e.Boot > boot {
			return nil, fmt.Errorf("%w: %s is %s", roomlog.ErrNameTaken, e.Name, e.Boot)
		}
	}
	return entries, l.writeNextBeat(*own, wants)
}

// missingEntryError explains why this node's own entry was not found.
func (l *Log) missingEntryError(boot string) error {
	if _, err := os.ReadFile(entryPath(l.dir, boot)); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("heartbeat registry: %w", err) // the entry exists but cannot be read
	}
	return roomlog.EntryRemovedError(boot)
}

// writeNextBeat replaces the entry own with its next heartbeat.
func (l *Log) writeNextBeat(own roomlog.Entry, wants []int) error {
	next := own
	next.Beat++
	next.Wants = wants
	sameLength := len(strconv.FormatUint(next.Beat, 10)) == len(strconv.FormatUint(own.Beat, 10)) && slices.Equal(wants, own.Wants)
	return l.writeEntry(next, sameLength)
}

// noticePath returns the path of the file that holds the registry's notice, a random 64-bit number.
func (l *Log) noticePath() string { return filepath.Join(l.dir, "roll", "notice") }

// Renew records a heartbeat without reading the other entries.
func (l *Log) Renew(_ context.Context, boot string) (notice uint64, err error) {
	own, found, err := readEntry(l.dir, boot)
	if err != nil {
		return 0, err
	}
	if !found {
		return 0, l.missingEntryError(boot)
	}
	if b, err := os.ReadFile(l.noticePath()); err == nil && len(b) == 8 { // the file is missing until the first Notify
		notice = binary.BigEndian.Uint64(b)
	}
	return notice, l.writeNextBeat(own, nil)
}

// Notify changes the heartbeat registry's notice. A node that reads the file meanwhile sees a change too.
func (l *Log) Notify(context.Context) error {
	return writeFile(l.noticePath(), binary.BigEndian.AppendUint64(nil, rand.Uint64()), false)
}

// Entry reads one entry of the heartbeat registry.
func (l *Log) Entry(_ context.Context, boot string) (roomlog.Entry, bool, error) {
	return readEntry(l.dir, boot)
}

// Deregister removes the node with the given boot ID from the heartbeat registry.
func (l *Log) Deregister(_ context.Context, boot string) error {
	if err := os.Remove(entryPath(l.dir, boot)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("heartbeat registry: %w", err)
	}
	return nil
}

// Entries reads the whole heartbeat registry.
func (l *Log) Entries(context.Context) ([]roomlog.Entry, error) { return ReadRegistry(l.dir) }

// ReadRegistry reads the heartbeat registry of a data directory. It skips damaged entries, and unreadable ones, whose
// nodes run as another system user and cannot serve this directory.
func ReadRegistry(dir string) ([]roomlog.Entry, error) {
	files, err := os.ReadDir(filepath.Join(dir, "roll"))
	if err != nil {
		return nil, fmt.Errorf("heartbeat registry: %w", err)
	}
	var entries []roomlog.Entry
	for _, f := range files {
		boot, ok := strings.CutSuffix(f.Name(), ".json")
		if !ok {
			continue
		}
		e, found, err := readEntry(dir, boot)
		if err != nil {
			return nil, err
		}
		if found {
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// readEntry reads a node's entry. found is false if it is missing, unreadable or damaged.
func readEntry(dir, boot string) (e roomlog.Entry, found bool, err error) {
	b, err := os.ReadFile(entryPath(dir, boot))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return e, false, nil
	}
	if err != nil {
		return e, false, fmt.Errorf("heartbeat registry: %w", err)
	}
	found = json.Unmarshal(b, &e) == nil && e.Boot == boot
	return e, found, nil
}
