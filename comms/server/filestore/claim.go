package filestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// A clone of a cluster knows the original's folder, and would delete the original's newer files as orphans. Deleting
// therefore requires the folder's claim: a random value that the owner keeps replacing, and records in its Placement first.
// The owner replaces it after each change of the files, so an older clone has an outdated value. A clone of an idle
// cluster still has the current one. A new process therefore appends a request to the claim, and leaves the value alone
// until a running original would have responded by replacing it. So does a process that has missed some time, because it
// may have been resumed from a snapshot of the host's memory.
//
// If the original is stopped, a clone looks like a reboot. A process that resumes a claim in a new place (another
// directory or boot) therefore postpones deletions, and lists the resumed value as a fork in later claims. An original
// that returns recognizes that value, and voids the claim for both. So does a snapshot that was taken at a reboot and
// starts later. A reboot, a rescheduled pod or a replacement postpones nothing while other machines keep serving. A
// clone that replaces the original's disk under the same device number, without a reboot, is not in a new place, and
// goes unnoticed.

const (
	// ClaimInterval is the time between two calls of KeepClaim.
	ClaimInterval = 15 * time.Second
	// claimProbation is how long a new process waits for another cluster to advance the claim.
	claimProbation = 4 * ClaimInterval
	// idleRenewal is how often the claim is replaced without another reason. Providers limit an object's versions.
	idleRenewal = 20 * time.Minute
	// A process starts a new probation after a pause between these limits. After a longer one, a running original has
	// replaced the claim anyway.
	minPause, maxPause = ClaimInterval * 3 / 2, 2 * idleRenewal
	// renewalRequest ends a claim whose owner is to replace it.
	renewalRequest = " ?"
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
	// ErrNoFolder means that the bucket responds, but has lost the cluster's folder or is another one. A retry does not help.
	ErrNoFolder = fmt.Errorf("%w: it lacks the object", ErrBucket)
	// ErrPossibleClone means that forkDelay has not passed.
	ErrPossibleClone = fmt.Errorf("%w for deletions until 12 hours after a reboot or a move of the whole cluster: "+
		"wait, or run px files claim if this is the production cluster", ErrBucket)
	errForked = fmt.Errorf("%w", ErrStaleClaim) // The other cluster has resumed a claim of this one.
)

// probation tracks whether a process may rely on the claim.
type probation struct {
	mu       sync.Mutex
	first    *sighting // nil before the first read
	lastRead time.Time // by Tiered.Clock
}

// sighting is the claim with which a probation began.
type sighting struct {
	claim     string
	requested time.Time // since when the claim is known to have a renewalRequest; zero before that
}

// observe records a read of the claim, and returns the sighting that began the current probation.
func (p *probation) observe(text string, now time.Time) sighting {
	p.mu.Lock()
	defer p.mu.Unlock()
	claim, _, _ := strings.Cut(text, " ")
	pause, isRequested := now.Sub(p.lastRead), strings.HasSuffix(text, renewalRequest)
	isUnanswered := p.first != nil && p.first.claim == claim && isRequested
	if p.first == nil || (pause > minPause && pause < maxPause && !isUnanswered) {
		p.first = &sighting{claim: claim}
	}
	if p.first.claim == claim && isRequested && p.first.requested.IsZero() {
		p.first.requested = time.Now()
	}
	p.lastRead = now
	return *p.first
}

// skip ends the probation, because any later claim is newer than this process.
func (p *probation) skip() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.first, p.lastRead = &sighting{}, time.Time{}
}

func (t *Tiered) now() time.Time {
	if t.Clock == nil {
		return time.Now().Round(0) // The monotonic clock stops during a suspension.
	}
	return t.Clock()
}

// readClaim returns the text of the claim in a view's folder. A process that has found the folder before knows that
// its URL is right.
func (t *Tiered) readClaim(ctx context.Context, v view) (string, error) {
	const restore = "restore the folder at the provider, or see Missing files in px help storage"
	claim, err := v.folder.Claim(ctx)
	if err == nil {
		t.foundFolder.Store(v.Folder)
	}
	switch {
	case !errors.Is(err, ErrNotFound):
		return claim, err
	case t.foundFolder.Load() == v.Folder:
		return "", fmt.Errorf("%w %s/claim.txt, which was there earlier, so it has been deleted: %s", ErrNoFolder, v.Folder, restore)
	}
	return "", fmt.Errorf("%w %s/claim.txt; if that was deleted, %s; if you have changed --s3-url, copy the folder from the "+
		"former URL", ErrNoFolder, v.Folder, restore)
}

// checkClaim returns the text of the claim in a view's folder and a newer view, if this process may delete files there.
func (t *Tiered) checkClaim(ctx context.Context, before view) (string, view, error) {
	text, err := t.readClaim(ctx, before)
	if err != nil {
		return "", before, err
	}
	v, err := t.view(ctx) // Only a placement that is read after the claim is sure to list it.
	if err != nil {
		return "", v, err
	}
	claim, forks, _ := strings.Cut(text, " ")
	isOwn := func(claim string) bool { return v.Claimant == t.Identity() && slices.Contains(v.Claims, claim) }
	isSettled := v.Written != "" && v.Written == before.Written && text != v.Written+renewalRequest
	if isOwn(claim) && isSettled && text != v.Written {
		t.watch.noteMissedWrite()
	}
	switch first := t.probation.observe(text, t.now()); {
	case v.folder == nil:
		err = ErrConflict
	case !isOwn(claim) && slices.ContainsFunc(strings.Fields(forks), isOwn):
		err = errForked
	case !isOwn(claim):
		err = ErrStaleClaim
	case claim != first.claim: // A process that is past its probation has replaced the claim.
	case first.requested.IsZero():
		if err = t.writeClaim(ctx, v, text+renewalRequest); err == nil {
			t.probation.observe(text+renewalRequest, t.now())
			err = ErrClaimPending
		}
	case time.Since(first.requested) < claimProbation:
		err = ErrClaimPending
	case !slices.Contains(v.Places, t.Place): // KeepClaim saves this.
		v.Forks, v.Forked = appendRecent(v.Forks, claim, keptForks), time.Now()
	}
	return text, v, err
}

// writeClaim stores the claim, and then records its text. A node that reads another text uses another bucket.
func (t *Tiered) writeClaim(ctx context.Context, v view, text string) error {
	if err := v.folder.SetClaim(ctx, text); err != nil {
		return err
	}
	return t.Amend(ctx, func(p *Placement) {
		p.Written = "" // Concurrent writes can arrive in any order.
		if len(p.Claims) > 0 && strings.HasPrefix(text, p.Claims[len(p.Claims)-1]) {
			p.Written = text
		}
	})
}

// noteChange makes a node replace the claim, and the routers measure the folder, after an upload or a deletion.
func (t *Tiered) noteChange(ctx context.Context) {
	if p, _, err := t.Embedded.Placement(ctx); err == nil && p.Changed {
		return
	}
	if t.Amend(ctx, func(p *Placement) { p.Changed = true }) != nil {
		t.watch.isRenewed.Store(false)
	}
}

// appendRecent makes value the last of at most limit distinct values.
func appendRecent(values []string, value string, limit int) []string {
	values = slices.DeleteFunc(values, func(old string) bool { return old == value })
	return append(values[max(len(values)-limit+1, 0):], value)
}

// deleteFromFolder is the only function that deletes from a bucket.
func (t *Tiered) deleteFromFolder(ctx context.Context, v view, key Key) error {
	if _, err := v.folder.Stat(ctx, key); errors.Is(err, ErrNotFound) { // An unreadable object must be deleted too.
		return nil
	}
	if _, now, err := t.checkClaim(ctx, v); err != nil || time.Since(now.Forked) < forkDelay {
		return cmp.Or(err, ErrPossibleClone)
	}
	err := t.watch.record(ctx, Deletions, v.folder.Delete(ctx, key))
	if err == nil {
		t.noteChange(ctx)
	}
	return err
}

// KeepClaim reads the cluster's claim, and advances it if there is a reason to.
func (t *Tiered) KeepClaim(ctx context.Context) error { return t.keepClaim(ctx, idleRenewal) }

func (t *Tiered) keepClaim(ctx context.Context, maxAge time.Duration) error {
	v, err := t.view(ctx)
	if err != nil {
		return err
	}
	if v.folder == nil {
		t.probation.skip()
		t.watch.forgetRefusals()
		return nil
	}
	text, v, err := t.checkClaim(ctx, v)
	if errors.Is(err, errForked) {
		return errors.Join(err, v.folder.SetClaim(ctx, voidClaim))
	}
	if err != nil {
		return err
	}
	isOutdated := v.Changed || v.Written == "" || time.Since(v.Renewed).Abs() >= maxAge
	isWanted := isOutdated || strings.HasSuffix(text, renewalRequest)
	if !isWanted && t.watch.isRenewed.Load() {
		return nil
	}
	claim, _, _ := strings.Cut(text, " ")
	next := rand.Text()
	v.Places = appendRecent(v.Places, t.Place, keptPlaces)
	v.Claims = append(v.Claims[max(len(v.Claims)-keptClaims, 0):], claim, next) // The write of next may fail.
	if v.Changed {
		v.Changes++
	}
	v.Renewed, v.Written, v.Changed = time.Now(), "", false
	err = t.Embedded.SetPlacement(ctx, v.Placement, v.revision)
	if err == nil {
		err = t.writeClaim(ctx, v, next+" "+strings.Join(v.Forks, " "))
	}
	t.watch.isRenewed.Store(err == nil) // The placement may have been stored despite an error.
	return err
}

// TakeClaim makes this cluster the owner of its folder. The former owner's claim becomes stale.
func (t *Tiered) TakeClaim(ctx context.Context) error {
	return t.update(ctx, func(v *view) error {
		if v.folder == nil {
			return errors.New("this cluster has no files in S3, so there is nothing to claim")
		}
		if _, err := t.readClaim(ctx, *v); errors.Is(err, ErrNoFolder) { // Uploads would go to a mistyped prefix.
			return fmt.Errorf("%w; if the URL is right, create that object with any text, and try again", err)
		} else if err != nil {
			return err
		}
		v.Target = cmp.Or(v.Target, TierS3) // See Reconnect.
		return t.resetClaim(ctx, v)
	})
}

func (t *Tiered) resetClaim(ctx context.Context, v *view) error {
	v.Claimant, v.Claims = t.Identity(), []string{rand.Text()}
	v.Places, v.Forks, v.Forked = appendRecent(v.Places, t.Place, keptPlaces), nil, time.Time{}
	v.Renewed, v.Written = time.Now(), v.Claims[0]
	t.probation.skip()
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
