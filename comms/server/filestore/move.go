package filestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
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
	// moveSilence is how long after its last heartbeat a move counts as interrupted.
	moveSilence = 2 * ClaimInterval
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

// AnnounceMove keeps UnfinishedMove from reporting a move until end is called, or this process dies.
func (t *Tiered) AnnounceMove(ctx context.Context) (end func()) {
	beat := func(ctx context.Context, at time.Time) {
		t.Amend(ctx, func(p *Placement) { p.Moved = at }) //nolint:errcheck // the move reports storage errors
	}
	beat(ctx, time.Now())
	running, cancel := context.WithCancel(ctx)
	var beats sync.WaitGroup
	beats.Go(func() {
		for ctxtime.Sleep(running, moveSilence/3) == nil {
			beat(running, time.Now())
		}
	})
	return func() {
		cancel()
		beats.Wait()
		beat(ctx, time.Time{})
	}
}

// UnfinishedMove returns the target of a move that has stopped before its end, or "".
func (t *Tiered) UnfinishedMove(ctx context.Context) (Tier, error) {
	p, _, err := t.Embedded.Placement(ctx)
	if err != nil || p.Folder == "" || time.Since(p.Moved) < moveSilence {
		return "", err
	}
	if p.Target != TierS3 {
		return p.Target, nil
	}
	keys, err := t.Embedded.List(ctx, "")
	if slices.ContainsFunc(keys, func(key Key) bool { return !p.Accepts(key.ID()) && isComplete(ctx, t.Embedded, key) }) {
		return TierS3, nil
	}
	return "", err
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
		v.Placement, v.folder = v.withFolder(name, target), t.Bucket.Folder(name)
		if err := t.resetClaim(ctx, v); err != nil {
			return err
		}
		_, err := v.folder.List(ctx, "") // Only a folder with a claim shows whether listings work.
		return err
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

// Remaining lists the files that the source still has. It may omit some, so that a cluster can leave a bucket whose
// listings never work.
func (m *Move) Remaining(ctx context.Context) ([]Key, error) {
	keys, err := m.from.List(ctx, "")
	if errors.Is(err, ErrListing) {
		return keys, nil
	}
	return keys, err
}

// Arrived lists the complete files that the target has.
func (m *Move) Arrived(ctx context.Context) ([]Key, error) {
	keys, err := m.to.List(ctx, "")
	if err != nil || m.view.Target == TierS3 {
		return keys, err
	}
	return slices.DeleteFunc(keys, func(key Key) bool { return !isComplete(ctx, m.to, key) }), nil
}

func isComplete(ctx context.Context, store Store, key Key) bool {
	info, err := store.Stat(ctx, key)
	return err == nil && info.Complete
}

// HashOfCopy returns the SHA-256 of a file in the target. Its errors are those of Classify.
func (m *Move) HashOfCopy(ctx context.Context, key Key) (hash string, err error) {
	err = Classify(ctx, m.tiered, func() error {
		found, err := describe(ctx, io.Discard, m.to, key)
		hash = found.SHA256
		return err
	})
	return hash, err
}

// describe writes a stored file to w, and returns its size and hash.
func describe(ctx context.Context, w io.Writer, store Store, key Key) (comms.File, error) {
	content, err := store.Open(ctx, key)
	if err != nil {
		return comms.File{}, err
	}
	defer content.Close()
	hash := sha256.New()
	size, err := io.Copy(io.MultiWriter(w, hash), content)
	return comms.File{Size: size, SHA256: hex.EncodeToString(hash.Sum(nil))}, err
}

// Copy gives the target a verified copy of a file, and returns its size. file is from the file's message, or zero if there is
// none. IsFileFault is true for the error only if neither tier has an intact file.
func (m *Move) Copy(ctx context.Context, key Key, file comms.File) (int64, error) {
	verifyCopy := func() error { return CopyVerified(ctx, io.Discard, m.to, key, file) }
	if file.SHA256 != "" && verifyCopy() == nil {
		return file.Size, nil
	}
	spool, err := atomicfile.NewSpool(m.SpoolDir)
	if err != nil {
		return 0, err
	}
	defer spool.Close()
	var found comms.File
	err = Classify(ctx, m.tiered, func() (err error) {
		found, err = describe(ctx, io.NewOffsetWriter(spool, 0), m.from, key)
		if err == nil && file.SHA256 != "" && file.SHA256 != found.SHA256 {
			return ErrDamaged
		}
		return err
	})
	if IsFileFault(err) && file.SHA256 != "" { // The first request may have failed, or another move was faster.
		if copyErr := Classify(ctx, m.tiered, verifyCopy); !errors.Is(copyErr, ErrNotFound) {
			return file.Size, copyErr
		}
	}
	if err != nil {
		return 0, err
	}
	return found.Size, m.store(ctx, key, found, io.NewSectionReader(spool, 0, found.Size))
}

// store writes a file to the target, and reads it back.
func (m *Move) store(ctx context.Context, key Key, file comms.File, content io.Reader) error {
	if m.view.Target == TierEmbedded {
		if free, size := m.tiered.Embedded.FreeSpace(ctx); size > 0 && free < size/10+uint64(file.Size) {
			return errors.New("the files would leave less than 10% of a disk free: free some space")
		}
	}
	if err := m.to.Put(ctx, key, file.Size, content); err != nil {
		return err
	}
	err := CopyVerified(ctx, io.Discard, m.to, key, file)
	if errors.Is(err, ErrDamaged) {
		return errors.Join(errors.New("the copy of a file differs from the original"), m.deleteFrom(ctx, m.to, key))
	}
	if err != nil {
		return fmt.Errorf("cannot verify the copy of a file: %v", err) // Not wrapped, because the original is intact.
	}
	return nil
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

// Finish ends the cluster's use of the bucket after a move out of it. The caller must have found every message's file in
// the target, because a listing can omit files. The folder may still have the abandoned files.
func (m *Move) Finish(ctx context.Context, abandoned ...Key) error {
	if m.view.Target == TierS3 {
		return nil
	}
	left, err := m.Remaining(ctx)
	if err != nil || slices.ContainsFunc(left, func(key Key) bool { return !slices.Contains(abandoned, key) }) {
		return cmp.Or(err, errors.New("the bucket still has files"))
	}
	return m.tiered.update(ctx, func(v *view) error {
		err := m.checkDirection(*v)
		v.Placement = v.withFolder("", "")
		v.Restored = false
		return err
	})
}

// Reconnect makes a cluster without a folder read its files from the named one. The cluster does not get the claim, so it
// deletes nothing there. New uploads stay embedded until TakeClaim, because the claim's owner would delete them as orphans.
func (t *Tiered) Reconnect(ctx context.Context, name string) error {
	return t.update(ctx, func(v *view) error {
		if v.folder != nil {
			return fmt.Errorf("this cluster already uses the folder %s", v.Folder)
		}
		v.Placement = v.withFolder(name, "")
		return nil
	})
}
