package store

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// The files of a Raft group. TestRaftFilesHaveTheExpectedFormat fails if NATS changes them.
const (
	snapshotFormat = "snap.%d.%d" // the term and the index of the last entry that the snapshot replaces
	// voteFile has no checksum. It holds a little-endian term, followed by a server's ID if the replica has voted.
	voteFile           = "tav.idx"
	termSize, voteSize = 8, 8
)

// maxElections is more than any group holds: one election a second for 136 years.
const maxElections = 1 << 32

// groupsDir returns the directory in which a server with the given StoreDir has one directory per Raft group.
func groupsDir(storeDir string) string {
	return filepath.Join(storeDir, server.JetStreamStoreDir, server.DEFAULT_SYSTEM_ACCOUNT, "_js_")
}

// position is what a replica's Raft files had when px last looked. NATS syncs these files and never takes back a
// committed entry, so no crash leaves less. A write that a crash has torn was not yet committed.
type position struct {
	Term      uint64 `json:"term"`
	Committed uint64 `json:"committed"`
	// Logged is the newest entry. The leader may have committed it, but may also have made NATS remove it since.
	Logged uint64 `json:"logged"`
}

// positions is the content of positionsFile.
type positions struct {
	Groups map[string]position `json:"groups"`
}

// loadPositions returns no positions if the file is missing or, with an error, if it is unusable.
func loadPositions(storeDir string) (map[string]position, error) {
	var saved positions
	err := loadJSON(filepath.Join(storeDir, positionsFile), &saved)
	if err != nil {
		return nil, err
	}
	return saved.Groups, nil
}

// PositionRecorder records how far a store's Raft groups have come, so that Check can notice lost entries and votes.
// NATS truncates a damaged log and then votes as if it had never acknowledged the rest, which can elect a leader that
// lacks acknowledged messages. A PositionRecorder is not safe for concurrent use.
type PositionRecorder struct {
	store    *Store
	storeDir string
	saved    map[string]position

	checkedAt time.Time // when UpdateIfDue last made an unconditional update
	registry  string    // the Raft group of the heartbeat registry; empty if unknown
}

// NewPositionRecorder returns a PositionRecorder for a running store.
func NewPositionRecorder(s *Store) *PositionRecorder {
	storeDir := filepath.Join(s.opts.Dir, subdirectory)
	saved, _ := loadPositions(storeDir) // Check has reported the error.
	return &PositionRecorder{store: s, storeDir: storeDir, saved: saved}
}

// heartbeatsMaxAge is how long the recorded position of the heartbeat registry may be outdated.
const heartbeatsMaxAge = 10 * time.Second

// UpdateIfDue is like Update, but postpones the write if only heartbeats were added. They never stop, and each is
// replaced by the next, so an idle machine would flush the file all day for nothing.
func (r *PositionRecorder) UpdateIfDue() error {
	groups := r.store.raftGroups(roomsAccount, server.DEFAULT_SYSTEM_ACCOUNT)
	isDue := time.Since(r.checkedAt) >= heartbeatsMaxAge
	if isDue {
		r.checkedAt, r.registry = time.Now(), r.store.registryGroup()
	}
	for group, g := range groups {
		saved := r.saved[group]
		hasAdvanced := g.PIndex > saved.Logged || g.Committed > saved.Committed
		isDue = isDue || g.Term != saved.Term || g.PIndex < saved.Logged || (hasAdvanced && group != r.registry)
	}
	if !isDue && len(groups) == len(r.saved) {
		return nil
	}
	return r.update(groups)
}

// registryGroup returns the Raft group of the heartbeat registry, which is the only stream whose messages expire.
func (s *Store) registryGroup() string {
	account, err := s.server.JszAccount(&server.JSzOptions{Account: roomsAccount, Streams: true, Config: true, RaftGroups: true})
	if err != nil { // JetStream has stopped.
		return ""
	}
	for _, detail := range account.Streams {
		if detail.Config != nil && detail.Config.MaxAge != 0 {
			return detail.RaftGroup
		}
	}
	return ""
}

// Update records the current positions, if they have changed.
func (r *PositionRecorder) Update() error {
	return r.update(r.store.raftGroups(roomsAccount, server.DEFAULT_SYSTEM_ACCOUNT))
}

func (r *PositionRecorder) update(groups map[string]server.RaftzGroup) error {
	now := map[string]position{}
	for group, before := range r.saved {
		if _, err := os.Stat(filepath.Join(groupsDir(r.storeDir), group)); err == nil { // It may not have started yet.
			now[group] = before
		}
	}
	for group, g := range groups {
		before := r.saved[group]
		// After a restart, NATS has forgotten that the newest entries are committed.
		p := position{Term: before.Term, Committed: min(max(before.Committed, g.Committed), g.PIndex), Logged: g.PIndex}
		if p.Term < g.Term { // The file is the authority, because NATS does not write a term that it learns in a catch-up.
			term, err := readTerm(filepath.Join(groupsDir(r.storeDir), group, voteFile))
			if err == nil && term <= g.Term {
				p.Term = max(p.Term, term)
			}
		}
		now[group] = p
		if g.PIndex == 0 { // The group is new, or NATS has reset it.
			delete(now, group)
		}
	}
	if maps.Equal(now, r.saved) {
		return nil
	}
	err := saveJSON(r.storeDir, positionsFile, positions{Groups: now})
	if err == nil {
		r.saved = now
	}
	return err
}

// readTerm returns the term in a vote file, or 0 if the file is missing. NATS replaces the file atomically, so a wrong
// size is damage.
func readTerm(path string) (uint64, error) {
	data, err := readFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 0, nil
	case err != nil:
		return 0, err
	case len(data) != termSize && len(data) != termSize+voteSize:
		return 0, &DamageError{Reason: fmt.Sprintf("the vote file %s has the impossible size %d", path, len(data))}
	}
	return binary.LittleEndian.Uint64(data), nil
}

// checkRaftFiles returns a *DamageError if a Raft group of a stopped store must not vote. It changes none of the files.
func checkRaftFiles(ctx context.Context, storeDir string, streams int) error {
	saved, failures := loadPositions(storeDir)
	entries, err := os.ReadDir(groupsDir(storeDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	groups := map[string]position{}
	for _, e := range entries {
		if e.IsDir() {
			groups[e.Name()] = saved[e.Name()]
		}
	}
	// A replica that moves to another machine takes both its stream and its group. The metadata group has no stream.
	if len(groups) < streams+1 {
		maps.Copy(groups, saved)
	}
	v := verifier{storeDir: storeDir}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		dir := filepath.Join(groupsDir(storeDir), group)
		err := cmp.Or(checkVote(filepath.Join(dir, voteFile), groups[group]), v.checkLog(ctx, dir, groups[group]))
		if isDamage(err) {
			return errors.Join(err, v.close())
		}
		failures = cmp.Or(failures, err)
	}
	return errors.Join(failures, v.close())
}

// checkVote returns a *DamageError if a vote file's term is implausible. With too low a term, a replica could vote twice
// in one election. The other replicas adopt a higher term, and can elect no leader once it overflows.
func checkVote(path string, known position) error {
	term, err := readTerm(path)
	if err != nil {
		return err
	}
	hasLeapt := known.Term > 0 && term-known.Term > maxElections
	switch {
	case term < known.Term:
		return &DamageError{Reason: fmt.Sprintf("the vote file %s has vanished, or has lost term %d", path, known.Term)}
	case hasLeapt, term > math.MaxUint64-maxElections:
		return &DamageError{Reason: fmt.Sprintf("the vote file %s has the impossible term %d", path, term)}
	}
	return nil
}

// checkLog returns a *DamageError if a recorded entry is neither in a group's snapshot nor readable in its log. NATS
// verifies the snapshot itself; see damageWarning.
func (v *verifier) checkLog(ctx context.Context, dir string, known position) error {
	snapshot, err := snapshotIndex(dir)
	if err != nil || snapshot >= max(known.Committed, known.Logged) {
		return err
	}
	log, err := v.inspectLog(ctx, dir)
	if err != nil {
		return err
	}
	hasGap := slices.ContainsFunc(log.Deleted, func(index uint64) bool { return index > snapshot })
	last := max(log.LastSeq, snapshot)
	isUnreadable := last < known.Logged && log.Lost != nil // NATS leaves no unreadable bytes when it removes entries.
	if hasGap || isUnreadable || log.FirstSeq > snapshot+1 || last < known.Committed {
		return &DamageError{Reason: fmt.Sprintf("the Raft log in %s has lost entries", dir)}
	}
	return nil
}

// snapshotIndex returns the index of the last entry that a group's newest snapshot replaces, or 0.
func snapshotIndex(dir string) (newest uint64, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, "snapshots"))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	for _, e := range entries {
		var term, index uint64
		_, err := fmt.Sscanf(e.Name(), snapshotFormat, &term, &index)
		if err == nil && e.Name() == fmt.Sprintf(snapshotFormat, term, index) { // A suffix marks an unfinished file.
			newest = max(newest, index)
		}
	}
	return newest, err
}

// inspectLog returns what NATS finds in a copy of a group's log, which has the format of a stream named after the group.
func (v *verifier) inspectLog(ctx context.Context, dir string) (server.StreamState, error) {
	group, source := filepath.Base(dir), filepath.Join(dir, "msgs")
	files, err := listBlocks(source)
	if err := cmp.Or(err, v.start()); err != nil {
		return server.StreamState{}, err
	}
	for name := range files {
		data, err := readFile(filepath.Join(source, name))
		if err == nil {
			err = v.scratch.put(group, name, data)
		}
		if err != nil {
			return server.StreamState{}, err
		}
	}
	return v.scratch.describe(ctx, group)
}
