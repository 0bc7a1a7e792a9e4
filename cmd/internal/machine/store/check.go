package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"positivity-exchange/cmd/internal/machine"
)

// indexFile is where NATS summarizes the message files in the same directory.
const indexFile = "index.db"

// Limits for one request of Check.
const (
	checkMessages, checkBytes = 20_000, 8 << 20
	checkTimeout              = 5 * time.Minute
)

// Findings is the result of a Check that has found no proof of damage.
type Findings struct {
	Counts machine.Counts // without positions in the Raft logs, which only a running store has
	// Suspects are the streams that have lost a file, part of a file or messages since the last inventory. Deletions just
	// before a crash look the same, so only the other replicas can tell whether that is damage.
	Suspects []string
	// InventoryErr is why the inventory was ignored, if it was.
	InventoryErr error
	// RaftErr is why the check of the Raft logs and votes is incomplete, if it is.
	RaftErr error
}

// Check verifies the stopped store in a data directory before it can vote, lead or answer a read.
type Check struct {
	Dir      string
	OnDamage func(reason string) // required; see Options.OnDamage

	done, total atomic.Int64 // bytes
}

// Percent returns how much of the store Run has read. It may be called concurrently with Run.
func (c *Check) Percent() int { return int(100 * c.done.Load() / max(c.total.Load(), 1)) }

// Run verifies every message and every Raft log, except known uploads; see verified.go.
// It returns a *DamageError if it can prove that data is lost.
func (c *Check) Run(ctx context.Context) (Findings, error) {
	storeDir := filepath.Join(c.Dir, subdirectory)
	files, err := listAllFiles(storeDir)
	if err != nil {
		return Findings{}, err
	}
	saved, inventoryErr := loadInventory(storeDir)
	if err := saved.prepare(storeDir, files); err != nil {
		return Findings{}, err
	}
	found := Findings{Counts: machine.Counts{}, InventoryErr: inventoryErr}
	found.RaftErr = checkRaftFiles(ctx, storeDir, len(files))
	if isDamage(found.RaftErr) {
		return Findings{}, found.RaftErr
	}
	if len(files) == 0 {
		return found, nil
	}
	c.total.Add(totalSize(files))
	intact, err := c.verifyUntouched(ctx, storeDir, saved, files)
	if err != nil {
		return Findings{}, err
	}
	unreadable, err := c.readStreams(ctx, storeDir, files, intact, found.Counts)
	if err != nil { // NATS cannot open a stream that has an unreadable sector.
		return Findings{}, errors.Join(err, findUnreadable(ctx, storeDir, files))
	}
	for _, stream := range slices.Sorted(maps.Keys(files)) {
		now, err := listFiles(storeDir, stream)
		if err == nil && unreadable[stream] { // This alone is no proof: an outdated index may list a deleted message.
			err = verifyFiles(ctx, storeDir, stream, now)
		}
		if err != nil {
			return Findings{}, err
		}
		// A file that NATS has truncated is no proof either: NATS rewrites files when it replays its Raft log, so a torn
		// record may begin below the size in the inventory.
		if unreadable[stream] || saved.Streams[stream].largerThan(now) != "" {
			found.Suspects = append(found.Suspects, stream)
		}
	}
	return found, nil
}

func listAllFiles(storeDir string) (map[string]fileSizes, error) {
	streams, err := streamNames(storeDir)
	if err != nil {
		return nil, err
	}
	files := map[string]fileSizes{}
	for _, stream := range streams {
		if files[stream], err = listFiles(storeDir, stream); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// prepare returns a *DamageError if a file has shrunk since an orderly stop. Otherwise it readies the files for NATS.
func (v inventory) prepare(storeDir string, files map[string]fileSizes) error {
	if !v.Stopped {
		return v.removeIndexes(storeDir)
	}
	if err := v.checkShrunk(storeDir, files); err != nil {
		return err
	}
	v.Stopped, v.Files = false, nil
	return v.save(storeDir)
}

// checkShrunk returns a *DamageError if a file has shrunk since an orderly stop.
func (v inventory) checkShrunk(storeDir string, files map[string]fileSizes) error {
	hasRun := !v.Stopped // A release that keeps no inventory may also have run since.
	for stream, sizes := range files {
		hasRun = hasRun || sizes.largerThan(v.Streams[stream]) != ""
	}
	for stream, sizes := range v.Streams {
		if name := sizes.largerThan(files[stream]); name != "" && !hasRun {
			path := filepath.Join(messagesDir(storeDir, stream), name)
			return &DamageError{Reason: path + " has shrunk or vanished since px stopped"}
		}
	}
	return nil
}

// removeIndexes makes NATS rebuild its indexes from the message files after a crash. When NATS loads an index, it forgets
// the files that have only deleted messages, but leaves them on disk. When it then replays its Raft log, it appends to
// those files as if they were new, and the replica keeps messages that the other replicas delete.
func (v inventory) removeIndexes(storeDir string) error {
	for stream := range v.Streams {
		if err := os.Remove(filepath.Join(messagesDir(storeDir, stream), indexFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// verifyUntouched returns a *DamageError if a stream that is unchanged since an orderly stop has a wrong checksum. It must
// run before NATS opens the stream with its index: NATS then uses a record's sequence without verifying the record, and
// one flipped bit there makes it allocate memory without end. After a crash, NATS has no index and verifies first.
func (c *Check) verifyUntouched(
	ctx context.Context, storeDir string, saved inventory, files map[string]fileSizes,
) (intact map[string]verifiedStream, err error) {
	v := verifier{storeDir: storeDir}
	defer func() { err = errors.Join(err, v.close()) }()
	verified := loadVerified(storeDir)
	defer verified.save(storeDir)
	intact = map[string]verifiedStream{}
	for stream, sizes := range files {
		if !saved.Stopped || !maps.Equal(sizes, saved.Streams[stream]) {
			continue
		}
		intact[stream] = verified.retain(stream, sizes)
		for name, file := range intact[stream] {
			if !file.maySkip(storeDir, stream, name) {
				if file, err = v.checkIntact(ctx, stream, name, file); err != nil {
					return nil, err
				}
			}
			intact[stream][name] = file
			c.done.Add(sizes[name])
		}
	}
	return intact, nil
}

func totalSize(files map[string]fileSizes) (total int64) {
	for _, sizes := range files {
		for _, size := range sizes {
			total += size
		}
	}
	return total
}

// readStreams fills in counts, and returns the streams whose index lists messages that cannot be read.
//
// A clustered replica answers reads only after it has joined its group, and may then become the leader. A standalone
// server refuses replicated streams. Each replica's messages are therefore linked into an unreplicated stream.
func (c *Check) readStreams(
	ctx context.Context, storeDir string, files map[string]fileSizes, intact map[string]verifiedStream, counts machine.Counts,
) (unreadable map[string]bool, err error) {
	scratch, err := startScratch(storeDir, func(reason string) { // Name the file, and not its link.
		c.OnDamage(strings.ReplaceAll(reason, filepath.Join(storeDir, scratchSubdirectory), storeDir))
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, scratch.close()) }()
	bytes := map[string]int64{}
	for stream, sizes := range files {
		for _, size := range sizes {
			bytes[stream] += size
		}
	}
	unreadable = map[string]bool{}
	for stream := range files {
		state, err := scratch.openLinked(ctx, storeDir, stream, files[stream])
		if err != nil {
			return nil, fmt.Errorf("stream %s: %w", stream, err)
		}
		if intact[stream].covers(ctx, scratch, stream, state) {
			counts[stream] = countOf(state)
			continue
		}
		if intact[stream] != nil { // The stream is read a second time.
			c.total.Add(bytes[stream])
		}
		before := c.done.Load()
		read, err := scratch.readAll(ctx, stream, func(read uint64) {
			c.done.Store(before + int64(float64(bytes[stream])*float64(read)/float64(max(state.Msgs, read, 1))))
		})
		if err != nil {
			return nil, fmt.Errorf("stream %s: %w", stream, err)
		}
		c.done.Store(before + bytes[stream])
		unreadable[stream] = read < state.Msgs
		state.Msgs = read
		counts[stream] = countOf(state)
	}
	return unreadable, nil
}

// openLinked opens a stream on links to the store's message files. It copies their index, because the store must not get
// the one that the scratchServer writes; see removeIndexes.
func (s *scratchServer) openLinked(ctx context.Context, storeDir, stream string, files fileSizes) (server.StreamState, error) {
	links := messagesDir(s.dir, stream)
	dir, err := filepath.Abs(messagesDir(storeDir, stream))
	if err = errors.Join(err, os.MkdirAll(links, 0o700)); err != nil {
		return server.StreamState{}, err
	}
	for name := range files {
		file, link := filepath.Join(dir, name), filepath.Join(links, name)
		if os.Link(file, link) == nil { // A symbolic link occupies a disk block, and takes ten times as long to remove.
			continue
		}
		if err := os.Symlink(file, link); err != nil {
			return server.StreamState{}, err
		}
	}
	if index, err := os.ReadFile(filepath.Join(dir, indexFile)); err == nil { // NATS can do without it.
		if err := os.WriteFile(filepath.Join(links, indexFile), index, 0o600); err != nil {
			return server.StreamState{}, err
		}
	}
	return s.open(ctx, stream)
}

// readAll returns the number of readable messages in a stream. NATS skips those with a wrong checksum.
func (s *scratchServer) readAll(ctx context.Context, stream string, progress func(read uint64)) (read uint64, err error) {
	replies, err := s.store.rooms.SubscribeSync(nats.NewInbox())
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, replies.Unsubscribe()) }()
	for last := uint64(0); ctx.Err() == nil; progress(read) {
		body, err := json.Marshal(server.JSApiMsgGetRequest{
			Seq: last + 1, NextFor: ">", Batch: checkMessages, MaxBytes: checkBytes, NoHeaders: true,
		})
		if err == nil {
			err = s.store.rooms.PublishRequest(fmt.Sprintf(server.JSDirectMsgGetT, stream), replies.Subject, body)
		}
		if err != nil {
			return 0, err
		}
		m, err := replies.NextMsg(checkTimeout)
		for ; err == nil && m.Header.Get("Status") == ""; read++ {
			m, err = replies.NextMsg(checkTimeout)
		}
		if err != nil || m.Header.Get("Status") == "404" {
			return read, err
		}
		if last, err = strconv.ParseUint(m.Header.Get(server.JSLastSequence), 10, 64); err != nil {
			return 0, fmt.Errorf("unexpected reply %v", m.Header)
		}
	}
	return 0, ctx.Err()
}

// findUnreadable returns a *DamageError if the disk cannot read one of the files.
func findUnreadable(ctx context.Context, storeDir string, files map[string]fileSizes) error {
	for stream, sizes := range files {
		for name := range sizes {
			if _, err := readMessageFile(storeDir, stream, name); ctx.Err() != nil || isDamage(err) {
				return err
			}
		}
	}
	return nil
}

// verifyFiles returns a *DamageError if a file of a stopped store has a wrong checksum. NATS must have opened the stream,
// which removes a record that a crash has torn.
func verifyFiles(ctx context.Context, storeDir, stream string, files fileSizes) (err error) {
	v := verifier{storeDir: storeDir}
	defer func() { err = errors.Join(err, v.close()) }()
	for name := range files {
		if _, err := v.checkIntact(ctx, stream, name, verifiedFile{}); err != nil {
			return err
		}
	}
	return nil
}
