package filestore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/resources/checksum"
)

// All processes of a cluster must agree on where its files are. The embedded store records that, and not the room log: a
// restored export must not know the folder of the cluster that it came from.

// Tier is a place for files.
type Tier string

// The tiers.
const (
	TierEmbedded Tier = "embedded"
	TierS3       Tier = "s3"
)

// Placement is where a cluster's files are. The zero value means that all are embedded.
type Placement struct {
	Folder   string   `json:"folder"`             // the cluster's folder in the bucket; empty if all files are embedded
	Target   Tier     `json:"target,omitempty"`   // where new uploads go
	Turns    int      `json:"turns,omitempty"`    // how often Target has changed
	Settled  Tier     `json:"settled,omitempty"`  // equals Target once no move in the other direction can still delete a file
	Claimant string   `json:"claimant,omitempty"` // the identity of the storage that has claimed the folder
	Claims   []string `json:"claims,omitempty"`   // the values that this cluster may have written as the folder's claim

	Places []string  `json:"places,omitempty"` // the Tiered.Place of the processes that have recently advanced the claim
	Forks  []string  `json:"forks,omitempty"`  // the claims that were resumed in a new place
	Forked time.Time `json:"forked,omitzero"`  // when that last happened

	// Release 0.10.0 drops the remaining fields whenever it writes the placement.
	Renewed time.Time `json:"renewed,omitzero"`  // when the claim was last advanced
	Written string    `json:"written,omitempty"` // the text that the folder's claim must have; empty if that is uncertain
	Changed bool      `json:"changed,omitempty"` // the folder's files have changed since Renewed
	Changes int       `json:"changes,omitempty"` // how many renewals have found Changed set

	Moved    time.Time `json:"moved,omitzero"`     // the last heartbeat of a running move
	Restored bool      `json:"restored,omitempty"` // the rooms are from an export, so a lost folder is another cluster's
	Complete bool      `json:"complete,omitempty"` // an inventory has found all files without a folder
	Accepted []string  `json:"accepted,omitempty"` // the sorted Key.ID of the files whose loss the operator has accepted

	// Lost has the Key.ID of up to maxLost files that were found missing or damaged. Release 0.13.0 drops it.
	Lost []string `json:"lost,omitempty"`
}

const maxLost = 100

// Accepts reports whether the operator has accepted the loss with this ID.
func (p Placement) Accepts(id string) bool {
	_, found := slices.BinarySearch(p.Accepted, id)
	return found
}

// AddLost notes a missing or damaged file, unless its loss is accepted.
func (p *Placement) AddLost(key Key) {
	if id := key.ID(); len(p.Lost) < maxLost && !p.Accepts(id) && !slices.Contains(p.Lost, id) {
		p.Lost = append(p.Lost, id)
	}
}

// withFolder returns a placement for another folder, or for none. It keeps only what does not depend on the folder.
func (p Placement) withFolder(name string, target Tier) Placement {
	return Placement{Folder: name, Target: target, Settled: target, Moved: p.Moved, Restored: p.Restored, Accepted: p.Accepted, Lost: p.Lost}
}

// Amend changes the placement, and starts again after a conflict. It requires no bucket.
func (t *Tiered) Amend(ctx context.Context, change func(*Placement)) error {
	for {
		p, revision, err := t.Embedded.Placement(ctx)
		if err == nil {
			change(&p)
			err = t.Embedded.SetPlacement(ctx, p, revision)
		}
		if !errors.Is(err, ErrConflict) || ctx.Err() != nil {
			return err
		}
	}
}

// AmendLosses is Amend for a change of Lost or Accepted. It writes nothing if both stay the same.
func (t *Tiered) AmendLosses(ctx context.Context, change func(*Placement)) error {
	before, _, err := t.Embedded.Placement(ctx)
	after := Placement{Lost: slices.Clone(before.Lost), Accepted: slices.Clone(before.Accepted)}
	change(&after)
	if err != nil || slices.Equal(after.Lost, before.Lost) && slices.Equal(after.Accepted, before.Accepted) {
		return err
	}
	return t.Amend(ctx, change)
}

// ErrConflict means that another process has changed the Placement.
var ErrConflict = errors.New("another process has changed the location of the files; try again")

// Embedded is the Store in a cluster's own storage.
type Embedded interface {
	Store
	// Evict is like Delete for a file that lives on elsewhere, and whose bytes need not be overwritten.
	Evict(ctx context.Context, key Key) error
	// FreeSpace returns Usage.DiskFree and Usage.DiskSize without measuring the files.
	FreeSpace(ctx context.Context) (free, size uint64)
	// Placement returns the current placement and its revision, which is 0 if none was ever set.
	Placement(ctx context.Context) (p Placement, revision uint64, err error)
	// SetPlacement durably replaces a revision, or returns ErrConflict.
	SetPlacement(ctx context.Context, p Placement, revision uint64) error
}

// A Dir has a file for each of the newest revisions. Only one process can create the next, so none holds a lock.
const (
	placementDir, placementSuffix = ".placement", ".json"
	keptRevisions                 = 8 // A program that copies the directory must find one of those that it has listed.
)

func (d Dir) placementPath(revision uint64) string {
	return filepath.Join(d.Path, placementDir, fmt.Sprint(revision, placementSuffix))
}

// revisions returns the stored revisions in ascending order.
func (d Dir) revisions() (all []uint64, err error) {
	entries, err := os.ReadDir(filepath.Join(d.Path, placementDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if revision, err := strconv.ParseUint(strings.TrimSuffix(entry.Name(), placementSuffix), 10, 64); err == nil {
			all = append(all, revision)
		}
	}
	slices.Sort(all)
	return all, err
}

// Placement implements Embedded.
func (d Dir) Placement(context.Context) (p Placement, revision uint64, err error) {
	all, err := d.revisions()
	if err != nil || len(all) == 0 {
		return p, 0, err
	}
	revision = slices.Max(all)
	data, err := os.ReadFile(d.placementPath(revision))
	if err == nil && (checksum.VerifyJSON(data) != nil || json.Unmarshal(data, &p) != nil) {
		err = fmt.Errorf("%s is damaged: delete it, and follow the advice of px status", d.placementPath(revision))
	}
	return p, revision, err
}

// SetPlacement implements Embedded.
func (d Dir) SetPlacement(_ context.Context, p Placement, revision uint64) error {
	dir := filepath.Join(d.Path, placementDir)
	data, err := json.Marshal(p)
	if err := errors.Join(err, os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	temp, err := atomicfile.WriteTemp(dir, "new-*", string(checksum.AddToJSON(data)))
	if err != nil {
		return err
	}
	defer os.Remove(temp)
	linkErr := os.Link(temp, d.placementPath(revision+1))
	all, err := d.revisions()
	isOvertaken := len(all) > 0 && slices.Max(all) > revision+1
	if errors.Is(linkErr, fs.ErrExist) || isOvertaken {
		return ErrConflict
	}
	for _, old := range all[:max(len(all)-keptRevisions, 0)] {
		err = errors.Join(err, removeIfPresent(d.placementPath(old)))
	}
	return errors.Join(linkErr, err, atomicfile.SyncDir(dir), atomicfile.SyncDir(d.Path), atomicfile.SyncDir(filepath.Dir(d.Path)))
}
