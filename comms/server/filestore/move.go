package filestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/resources/ctxtime"
)

// Files move between the tiers while the cluster runs, and the moving process can be killed at any point. It therefore
// keeps no state: whatever the source still has remains to be moved, and is deleted only after its copy was read back.

const (
	// Two moves in opposite directions could each delete one copy of a file. A move therefore deletes only within
	// releaseTimeout of having checked the direction, and waits for turnDelay after changing it.
	releaseTimeout, turnDelay = 45 * time.Second, time.Minute
)

var errTurned = errors.New("another px files move has changed the direction")

// Move moves a cluster's files to one tier. Its methods are safe for concurrent use.
type Move struct {
	// SpoolDir holds the files that are being copied; empty: the system's temporary directory.
	SpoolDir string

	tiered   *Tiered
	view     view
	from, to Store
}

// BeginMove sends all further uploads to a tier. It calls onWait before it waits for turnDelay. The result is nil if
// the files are to be embedded, and the cluster uses no bucket.
func (t *Tiered) BeginMove(ctx context.Context, target Tier, onWait func()) (*Move, error) {
	v, err := t.view(ctx)
	if err != nil || (v.folder == nil && target == TierEmbedded) {
		return nil, err
	}
	if err := t.update(ctx, func(v *view) error { return t.turn(ctx, v, target) }); err != nil {
		return nil, err
	}
	if v, err = t.view(ctx); err != nil || v.Target != target {
		return nil, cmp.Or(err, errTurned)
	}
	m := &Move{tiered: t, view: v, from: t.Embedded, to: v.folder}
	if target == TierEmbedded {
		m.from, m.to = m.to, m.from
	}
	if v.Settled == target {
		return m, nil
	}
	onWait()
	if err := ctxtime.Sleep(ctx, turnDelay); err != nil {
		return nil, err
	}
	return m, t.update(ctx, func(v *view) error {
		v.Settled = target
		return m.checkDirection(*v)
	})
}

// turn changes the target in a view. It creates a folder if there is none.
func (t *Tiered) turn(ctx context.Context, v *view, target Tier) error {
	if t.Bucket == nil {
		return ErrNoBucket
	}
	if v.folder == nil {
		name := time.Now().UTC().Format("20060102-") + strings.ToLower(rand.Text()[:12])
		v.Placement, v.folder = Placement{Folder: name, Target: target, Settled: target}, t.Bucket.Folder(name)
		return t.resetClaim(ctx, v)
	}
	if v.Target != target {
		v.Target, v.Settled = target, ""
		v.Turns++
	}
	if _, _, err := t.checkClaim(ctx, *v); !errors.Is(err, ErrClaimPending) {
		return err
	}
	return nil
}

func (m *Move) checkDirection(now view) error {
	if now.Folder != m.view.Folder || now.Turns != m.view.Turns {
		return errTurned
	}
	return nil
}

// Folder returns the name of the cluster's folder in the bucket.
func (m *Move) Folder() string { return m.view.Folder }

// Remaining lists the files that the source still has.
func (m *Move) Remaining(ctx context.Context) ([]Key, error) { return m.from.List(ctx, "") }

// Arrived lists the files that the target has.
func (m *Move) Arrived(ctx context.Context) ([]Key, error) { return m.to.List(ctx, "") }

// HashOfCopy returns the SHA-256 of a file in the target.
func (m *Move) HashOfCopy(ctx context.Context, key Key) (string, error) {
	content, err := m.to.Open(ctx, key)
	if err != nil {
		return "", err
	}
	defer content.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, content)
	return hex.EncodeToString(hash.Sum(nil)), err
}

// Copy gives the target a verified copy of a file, and returns its size. file is from the file's message, or zero if there is
// none. Copy returns ErrNotFound or ErrDamaged if the source has no intact file to copy.
func (m *Move) Copy(ctx context.Context, key Key, file comms.File) (int64, error) {
	if file.SHA256 != "" && CopyVerified(ctx, io.Discard, m.to, key, file) == nil {
		return file.Size, nil
	}
	original, err := m.from.Open(ctx, key)
	if err != nil {
		return 0, err
	}
	defer original.Close()
	spool, err := atomicfile.NewSpool(m.SpoolDir)
	if err != nil {
		return 0, err
	}
	defer spool.Close()
	hash := sha256.New()
	size, err := io.Copy(io.MultiWriter(spool, hash), original)
	if err != nil {
		return 0, err
	}
	found := comms.File{Size: size, SHA256: hex.EncodeToString(hash.Sum(nil))}
	if file.SHA256 != "" && file.SHA256 != found.SHA256 {
		return 0, ErrDamaged
	}
	if u, err := m.tiered.Usage(ctx); err != nil || (u.DiskSize > 0 && u.DiskFree < u.DiskSize/10+uint64(size)) {
		return 0, cmp.Or(err, errors.New("the files would leave less than 10% of a disk free: free some space"))
	}
	if err := m.to.Put(ctx, key, size, io.NewSectionReader(spool, 0, size)); err != nil {
		return 0, err
	}
	err = CopyVerified(ctx, io.Discard, m.to, key, found)
	if errors.Is(err, ErrDamaged) {
		err = errors.Join(errors.New("the copy of a file differs from the original"), m.deleteFrom(ctx, m.to, key))
	}
	return size, err
}

// Release deletes the original of a file after Copy.
func (m *Move) Release(ctx context.Context, key Key) error { return m.deleteFrom(ctx, m.from, key) }

// Discard deletes the copy of a file whose message was deleted.
func (m *Move) Discard(ctx context.Context, key Key) error { return m.deleteFrom(ctx, m.to, key) }

// deleteFrom waits for the claim if necessary.
func (m *Move) deleteFrom(ctx context.Context, store Store, key Key) error {
	for {
		err := m.tryDelete(ctx, store, key)
		if !errors.Is(err, ErrClaimPending) || ctxtime.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

func (m *Move) tryDelete(ctx context.Context, store Store, key Key) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	v, err := m.tiered.view(ctx)
	if err := cmp.Or(err, m.checkDirection(v), ctx.Err()); err != nil {
		return err
	}
	if _, isFolder := store.(Folder); isFolder {
		return m.tiered.deleteFromFolder(ctx, v, key)
	}
	if v.Target == TierS3 {
		return m.tiered.Embedded.Evict(ctx, key)
	}
	return store.Delete(ctx, key)
}

// Finish ends the cluster's use of the bucket after a move out of it.
func (m *Move) Finish(ctx context.Context) error {
	if m.view.Target == TierS3 {
		return nil
	}
	if left, err := m.Remaining(ctx); err != nil || len(left) > 0 {
		return cmp.Or(err, errors.New("the bucket still has files"))
	}
	return m.tiered.update(ctx, func(v *view) error {
		err := m.checkDirection(*v)
		v.Placement = Placement{}
		return err
	})
}
