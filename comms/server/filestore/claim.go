package filestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A clone of a cluster knows the original's folder, and would delete the original's newer files as orphans. Deleting
// therefore requires the folder's claim: a random value that the owner keeps replacing, and records in its Placement first.
// A clone's values soon become outdated. A fresh clone still has the current one, so a new process leaves the claim
// alone until a running original would have replaced it.
//
// If the original is stopped, a clone looks like a reboot. A process that resumes a claim in a new place (another
// directory or boot) therefore postpones deletions, and lists the resumed value as a fork in later claims. An original
// that returns recognizes that value, and voids the claim for both.

const (
	// ClaimInterval is the time between two calls of KeepClaim.
	ClaimInterval = 15 * time.Second
	// claimProbation is how long a new process waits for another cluster to advance the claim.
	claimProbation = 4 * ClaimInterval
	// keptClaims is how many earlier claims stay valid, because another node's write to the bucket may arrive late.
	keptClaims = 16
	// forkDelay is how long the original has to return. A server that reboots daily must still get to delete.
	forkDelay             = 12 * time.Hour
	keptForks, keptPlaces = 8, 16
	voidClaim             = "void"
)

var (
	// ErrStaleClaim means that the folder belongs to another cluster.
	ErrStaleClaim = errors.New("another cluster has claimed the files in the S3 bucket, so this one deletes none of them")
	// ErrClaimPending means that this process has started too recently to rely on the claim.
	ErrClaimPending = fmt.Errorf("%w yet: px is checking that no other cluster uses it", ErrBucket)
	// ErrNoFolder means that the bucket responds, but is not the cluster's. A retry does not help.
	ErrNoFolder = fmt.Errorf("%w: it lacks the object", ErrBucket)
	// ErrPossibleClone means that forkDelay has not passed.
	ErrPossibleClone = fmt.Errorf("%w for deletions until 12 hours after a reboot or a move of the whole cluster: "+
		"wait, or run px files claim if this is the production cluster", ErrBucket)
	errForked = fmt.Errorf("%w", ErrStaleClaim) // The other cluster has resumed a claim of this one.
)

// sighting is a claim that this process has read.
type sighting struct {
	claim string
	at    time.Time
}

func (v view) readClaim(ctx context.Context) (string, error) {
	claim, err := v.folder.Claim(ctx)
	if errors.Is(err, ErrNotFound) {
		return "", fmt.Errorf("%w %s/claim.txt, so --s3-url may be wrong", ErrNoFolder, v.Folder)
	}
	return claim, err
}

// checkClaim returns the claim of a view's folder and a newer view, if this process may delete files there.
func (t *Tiered) checkClaim(ctx context.Context, v view) (string, view, error) {
	claim, err := v.readClaim(ctx)
	if err == nil {
		v, err = t.view(ctx) // Only a placement that is read after the claim is sure to list it.
	}
	if err != nil {
		return "", v, err
	}
	claim, forks, _ := strings.Cut(claim, " ")
	isOwn := func(claim string) bool { return v.Claimant == t.Identity() && slices.Contains(v.Claims, claim) }
	t.firstClaim.CompareAndSwap(nil, &sighting{claim, time.Now()})
	switch first := t.firstClaim.Load(); {
	case v.folder == nil:
		err = ErrConflict
	case !isOwn(claim) && slices.ContainsFunc(strings.Fields(forks), isOwn):
		err = errForked
	case !isOwn(claim):
		err = ErrStaleClaim
	case claim == first.claim && time.Since(first.at) < claimProbation:
		err = ErrClaimPending
	case claim == first.claim && !slices.Contains(v.Places, t.Place): // KeepClaim saves this.
		v.Forks, v.Forked = appendRecent(v.Forks, claim, keptForks), time.Now()
	}
	return claim, v, err
}

// appendRecent makes value the last of at most limit distinct values.
func appendRecent(values []string, value string, limit int) []string {
	values = slices.DeleteFunc(values, func(old string) bool { return old == value })
	return append(values[max(len(values)-limit+1, 0):], value)
}

// deleteFromFolder is the only function that deletes from a bucket.
func (t *Tiered) deleteFromFolder(ctx context.Context, v view, key Key) error {
	_, err := v.folder.Stat(ctx, key)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, now, err := t.checkClaim(ctx, v); err != nil || time.Since(now.Forked) < forkDelay {
		return cmp.Or(err, ErrPossibleClone)
	}
	return v.folder.Delete(ctx, key)
}

// KeepClaim advances the cluster's claim, unless another node has recently done so.
func (t *Tiered) KeepClaim(ctx context.Context) error {
	v, err := t.view(ctx)
	if err != nil {
		return err
	}
	if v.folder == nil {
		t.firstClaim.Store(&sighting{}) // Any later claim is newer than this process.
		return nil
	}
	claim, v, err := t.checkClaim(ctx, v)
	if errors.Is(err, errForked) {
		return errors.Join(err, v.folder.SetClaim(ctx, voidClaim))
	}
	if err != nil {
		return err
	}
	last := t.lastClaim.Load() // Each process advances the claim once, to record its place.
	if last != nil && last.claim != claim {
		t.lastClaim.Store(&sighting{claim, time.Now()})
		return nil
	}
	if last != nil && time.Since(last.at) < ClaimInterval/2 {
		return nil
	}
	next := rand.Text()
	v.Places = appendRecent(v.Places, t.Place, keptPlaces)
	v.Claims = append(v.Claims[max(len(v.Claims)-keptClaims, 0):], claim, next) // The write of next may fail.
	if err := t.Embedded.SetPlacement(ctx, v.Placement, v.revision); err != nil {
		return err
	}
	t.lastClaim.Store(&sighting{next, time.Now()})
	return v.folder.SetClaim(ctx, next+" "+strings.Join(v.Forks, " "))
}

// TakeClaim makes this cluster the owner of its folder. The former owner's claim becomes stale.
func (t *Tiered) TakeClaim(ctx context.Context) error {
	return t.update(ctx, func(v *view) error {
		if v.folder == nil {
			return errors.New("this cluster has no files in S3, so there is nothing to claim")
		}
		if _, err := v.readClaim(ctx); errors.Is(err, ErrNoFolder) { // Uploads would go to a mistyped prefix.
			return fmt.Errorf("%w; if the URL is right, create that object with any text, and try again", err)
		} else if err != nil {
			return err
		}
		return t.resetClaim(ctx, v)
	})
}

func (t *Tiered) resetClaim(ctx context.Context, v *view) error {
	v.Claimant, v.Claims = t.Identity(), []string{rand.Text()}
	v.Places, v.Forks, v.Forked = appendRecent(v.Places, t.Place, keptPlaces), nil, time.Time{}
	t.firstClaim.Store(&sighting{})
	return v.folder.SetClaim(ctx, v.Claims[0])
}

// update changes the placement, and starts again after a conflict.
func (t *Tiered) update(ctx context.Context, change func(*view) error) error {
	for {
		v, err := t.view(ctx)
		if err == nil {
			err = change(&v)
		}
		if err == nil {
			err = t.Embedded.SetPlacement(ctx, v.Placement, v.revision)
		}
		if !errors.Is(err, ErrConflict) {
			return err
		}
	}
}

// HandOver gives the placement to the storage to which the cluster is migrating.
func (t *Tiered) HandOver(ctx context.Context, to *Tiered) error {
	p, revision, err := t.Embedded.Placement(ctx)
	if err != nil || revision == 0 {
		return err
	}
	if p.Claimant == t.Identity() {
		p.Claimant = to.Identity()
	}
	if _, revision, err = to.Embedded.Placement(ctx); err != nil {
		return err
	}
	return to.Embedded.SetPlacement(ctx, p, revision)
}
