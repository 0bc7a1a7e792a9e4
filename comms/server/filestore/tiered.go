package filestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"
)

// A file can be embedded, in S3, or on its way between the two. Tiered hides that from routers, shards and backups.

// ErrBucket is wrapped by all failures of S3. Their text has no secrets and no room names, so users may see it.
var ErrBucket = errors.New("cannot use the S3 bucket")

// ErrNoBucket means that this process lacks the configuration for S3.
var ErrNoBucket = fmt.Errorf("%w: --s3-url is not set", ErrBucket)

// ErrListing means that the bucket responds to listings, but omits objects that exist.
var ErrListing = fmt.Errorf("%w: its listings are incomplete; in --s3-url, the bucket's name must directly follow "+
	"the server's host name, and must not be part of it", ErrBucket)

// Bucket is an S3 bucket, in which each cluster has its own folder.
type Bucket interface {
	Folder(name string) Folder
	// Folders lists the names of the folders.
	Folders(ctx context.Context) ([]string, error)
}

// Folder is a Store in a Bucket. Its files are never incomplete.
type Folder interface {
	Store
	// Claim returns the value of the last SetClaim, or ErrNotFound.
	Claim(ctx context.Context) (string, error)
	SetClaim(ctx context.Context, claim string) error
}

// Tiered is the Store of a cluster. It reads the Placement for each call, so a move takes effect in all processes at once.
type Tiered struct {
	Embedded Embedded
	Identity func() string // of the cluster's storage
	Bucket   Bucket        // nil if none is configured; must be set before the first call
	Place    string        // differs in any copy of the storage, but usually survives a restart; set with Bucket
	// Clock returns the bucket's time at the last read of a claim. If it is nil, this host's clock is used.
	Clock func() time.Time

	probation   probation    // see claim.go
	watch       watch        // see watch.go
	bucketBytes atomic.Int64 // see MeasureBucket
	foundFolder atomic.Value // the name of the folder whose claim this process has read last
}

// view is a Placement with its stores.
type view struct {
	Placement
	revision uint64
	folder   Folder // nil if Placement has none
}

func (t *Tiered) view(ctx context.Context) (v view, err error) {
	v.Placement, v.revision, err = t.Embedded.Placement(ctx)
	if err != nil || v.Folder == "" {
		return v, err
	}
	if t.Bucket == nil {
		return v, ErrNoBucket
	}
	v.folder = t.Bucket.Folder(v.Folder)
	return v, nil
}

// Put implements Store.
func (t *Tiered) Put(ctx context.Context, key Key, size int64, content io.Reader) error {
	before, err := t.view(ctx)
	if err != nil {
		return err
	}
	if before.Target == TierS3 {
		err = t.putInFolder(ctx, before, key, size, content)
	} else {
		err = t.Embedded.Put(ctx, key, size, content)
	}
	if err != nil {
		return err
	}
	after, err := t.view(ctx)
	if err != nil || before.Target != TierS3 || (after.Target == TierS3 && after.Folder == before.Folder) {
		return err
	}
	// A move out of the folder has begun, and may give the folder up without having seen this file.
	stored, err := before.folder.Open(ctx, key)
	if errors.Is(err, ErrNotFound) { // The move has taken it.
		_, err = t.Stat(ctx, key)
		return err
	}
	if err != nil {
		return err
	}
	defer stored.Close()
	return t.Embedded.Put(ctx, key, size, stored)
}

func (t *Tiered) putInFolder(ctx context.Context, v view, key Key, size int64, content io.Reader) error {
	if info, err := t.Embedded.Stat(ctx, key); err == nil && info.Complete { // Stat returns the time of this copy.
		return t.Embedded.Put(ctx, key, size, content)
	}
	if _, err := t.readClaim(ctx, v); err != nil { // With a wrong --s3-url, no other node would find the file.
		return err
	}
	err := t.watch.record(ctx, Uploads, v.folder.Put(ctx, key, size, content))
	if err == nil {
		t.bucketBytes.Add(size)
		t.noteChange(ctx)
	}
	return err
}

// search calls look for each tier while it returns ErrNotFound. A move copies before it deletes, so looking at the
// embedded store first and last finds a file that moves in either direction.
func (t *Tiered) search(ctx context.Context, look func(Store) error) error {
	if err := look(t.Embedded); !errors.Is(err, ErrNotFound) {
		return err
	}
	v, err := t.view(ctx)
	if err != nil || v.revision == 0 {
		return cmp.Or(err, ErrNotFound)
	}
	if v.folder != nil {
		if err := look(v.folder); !errors.Is(err, ErrNotFound) {
			return err
		}
	}
	return look(t.Embedded)
}

// Stat implements Store.
func (t *Tiered) Stat(ctx context.Context, key Key) (Info, error) {
	return t.StatWithin(ctx, key, time.Minute)
}

// StatWithin is like Stat, but limits the wait for the bucket.
func (t *Tiered) StatWithin(ctx context.Context, key Key, limit time.Duration) (info Info, err error) {
	var statErr error
	err = t.search(ctx, func(s Store) error {
		ctx := ctx
		if _, isFolder := s.(Folder); isFolder {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, limit)
			defer cancel()
		}
		if info, statErr = s.Stat(ctx, key); statErr == nil && !info.Complete {
			return ErrNotFound
		}
		return statErr
	})
	if errors.Is(err, ErrNotFound) {
		return info, statErr
	}
	return info, err
}

// Open implements Store.
func (t *Tiered) Open(ctx context.Context, key Key) (io.ReadSeekCloser, error) {
	open := func() (content io.ReadSeekCloser, err error) {
		err = t.search(ctx, func(s Store) (err error) {
			content, err = s.Open(ctx, key)
			return err
		})
		return content, err
	}
	content, err := open()
	if errors.Is(err, ErrNotFound) {
		err = cmp.Or(t.checkFolder(ctx), err)
	}
	record := func(err error) error { return t.watch.record(ctx, Downloads, err) }
	if err != nil {
		return nil, record(err)
	}
	return &followingReader{content, open, record}, nil
}

// checkFolder returns an error if the bucket lacks the cluster's folder, so that a wrong URL does not look like lost files.
func (t *Tiered) checkFolder(ctx context.Context) error {
	v, err := t.view(ctx)
	if v.folder != nil {
		_, err = t.readClaim(ctx, v)
	}
	return err
}

// followingReader continues in the other tier if its file moves during a download.
type followingReader struct {
	io.ReadSeekCloser
	open   func() (io.ReadSeekCloser, error)
	record func(error) error
}

func (r *followingReader) Read(p []byte) (int, error) {
	n, err := r.ReadSeekCloser.Read(p)
	if !errors.Is(err, ErrNotFound) {
		return n, r.record(err)
	}
	if n > 0 {
		return n, nil
	}
	offset, err := r.Seek(0, io.SeekCurrent)
	if err != nil {
		return 0, err
	}
	moved, err := r.open()
	if err != nil {
		return 0, err
	}
	r.Close()
	r.ReadSeekCloser = moved
	if _, err := moved.Seek(offset, io.SeekStart); err != nil {
		return 0, err
	}
	return moved.Read(p)
}

// Delete implements Store.
func (t *Tiered) Delete(ctx context.Context, key Key) error {
	embeddedErr := t.Embedded.Delete(ctx, key)
	v, err := t.view(ctx)
	if err == nil && v.folder != nil {
		err = t.deleteFromFolder(ctx, v, key)
	}
	return errors.Join(embeddedErr, err)
}

// List implements Store.
func (t *Tiered) List(ctx context.Context, room string) (keys []Key, err error) {
	err = t.search(ctx, func(s Store) error {
		found, err := s.List(ctx, room)
		keys = append(keys, found...)
		return cmp.Or(err, ErrNotFound)
	})
	if !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	slices.SortFunc(keys, Key.Compare)
	return slices.Compact(keys), nil
}

// Usage implements Store. For the bucket, it counts the last MeasureBucket and this process's uploads since then.
func (t *Tiered) Usage(ctx context.Context) (Usage, error) {
	p, _, err := t.Embedded.Placement(ctx)
	if err != nil {
		return Usage{}, err
	}
	u, err := t.Embedded.Usage(ctx)
	if p.Folder != "" {
		u.Bytes += t.bucketBytes.Load()
	}
	if p.Target == TierS3 {
		u.DiskFree, u.DiskSize = 0, 0
	}
	return u, err
}

// MeasureBucket lists the cluster's folder for Usage, and returns the number of its files.
func (t *Tiered) MeasureBucket(ctx context.Context) (files int, err error) {
	before := t.bucketBytes.Load()
	var u Usage
	v, err := t.view(ctx)
	if v.folder != nil {
		u, err = v.folder.Usage(ctx)
		err = t.watch.record(ctx, Listings, err)
	}
	if err == nil {
		t.bucketBytes.Add(u.Bytes - before)
	}
	return u.Files, err
}
