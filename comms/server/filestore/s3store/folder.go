package s3store

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"positivity-exchange/comms/server/filestore"
)

// This file maps the calls of filestore.Folder to S3 requests.

// claimObject is not a valid room name, because some servers reject an object whose name is also a prefix of others.
const claimObject, maxClaim = "claim.txt", 256

// folder implements filestore.Folder.
type folder struct {
	bucket *Bucket
	prefix string
}

func (f folder) object(key filestore.Key) string { return f.prefix + key.Room + "/" + key.Hash }

// Put implements filestore.Store. content must be an io.Seeker at its start, because the checksums are sent first.
func (f folder) Put(ctx context.Context, key filestore.Key, size int64, content io.Reader) error {
	seeker, ok := content.(io.ReadSeeker)
	if !ok {
		return errors.New("cannot store a file in S3 whose content can be read only once")
	}
	return f.put(ctx, f.object(key), size, seeker)
}

func (f folder) put(ctx context.Context, object string, size int64, content io.ReadSeeker) error {
	md5Sum, shaSum := md5.New(), sha256.New()
	if _, err := io.CopyN(io.MultiWriter(md5Sum, shaSum), content, size); err != nil {
		return err
	}
	if _, err := content.Seek(0, io.SeekStart); err != nil {
		return err
	}
	r := f.bucket.begin(ctx)
	defer r.end()
	// Despite its name, the option only disables the chunked encoding, which not all servers support.
	options := minio.PutObjectOptions{DisableContentSha256: true, Progress: r}
	_, err := f.bucket.client.PutObject(r.ctx, f.bucket.name, object, content, size,
		base64.StdEncoding.EncodeToString(md5Sum.Sum(nil)), hex.EncodeToString(shaSum.Sum(nil)), options)
	return r.explain(err)
}

// Stat implements filestore.Store.
func (f folder) Stat(ctx context.Context, key filestore.Key) (filestore.Info, error) {
	r := f.bucket.begin(ctx)
	defer r.end()
	info, err := f.bucket.client.StatObject(r.ctx, f.bucket.name, f.object(key), minio.StatObjectOptions{})
	if status := minio.ToErrorResponse(err).StatusCode; status/100 == 4 { // Only the response to a GET includes the reason.
		var body io.ReadCloser
		body, info, _, err = f.bucket.client.GetObject(r.ctx, f.bucket.name, f.object(key), minio.GetObjectOptions{})
		if err == nil {
			body.Close()
		}
	}
	return filestore.Info{Size: info.Size, Uploaded: info.LastModified, Complete: err == nil}, r.explain(err)
}

// Open implements filestore.Store.
func (f folder) Open(ctx context.Context, key filestore.Key) (io.ReadSeekCloser, error) {
	info, err := f.Stat(ctx, key)
	if err != nil {
		return nil, err
	}
	d := &download{ctx: ctx, folder: f, object: f.object(key)}
	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(d, 0, info.Size), d}, nil
}

// download serves consecutive reads of an object from one response. It is not safe for concurrent use.
type download struct {
	ctx    context.Context
	folder folder
	object string

	request request
	body    io.ReadCloser // nil unless a response is open
	offset  int64         // of the next byte in body
}

func (d *download) ReadAt(p []byte, offset int64) (int, error) {
	if d.body != nil && offset == d.offset {
		if n, err := d.read(p); err == nil { // Otherwise the server may have closed the connection of a slow user.
			return n, nil
		}
	}
	d.Close()
	var options minio.GetObjectOptions
	if offset > 0 {
		if err := options.SetRange(offset, 0); err != nil {
			return 0, err
		}
	}
	r := d.folder.bucket.begin(d.ctx)
	body, _, _, err := d.folder.bucket.client.GetObject(r.ctx, d.folder.bucket.name, d.object, options)
	if err != nil {
		defer r.end()
		return 0, r.explain(err)
	}
	d.request, d.body, d.offset = r, body, offset
	return d.read(p)
}

func (d *download) read(p []byte) (int, error) {
	d.request.timer.Reset(stallTimeout)
	defer d.request.timer.Stop()
	n, err := io.ReadFull(d.body, p)
	d.offset += int64(n)
	return n, d.request.explain(err)
}

func (d *download) Close() error {
	if d.body != nil {
		d.body.Close()
		d.request.end()
		d.body = nil
	}
	return nil
}

// Delete implements filestore.Store.
func (f folder) Delete(ctx context.Context, key filestore.Key) error {
	r := f.bucket.begin(ctx)
	defer r.end()
	err := r.explain(f.bucket.client.RemoveObject(r.ctx, f.bucket.name, f.object(key), minio.RemoveObjectOptions{}))
	if errors.Is(err, filestore.ErrNotFound) {
		return nil
	}
	return err
}

// List implements filestore.Store.
func (f folder) List(ctx context.Context, room string) (keys []filestore.Key, err error) {
	if room != "" {
		room += "/"
	}
	err = f.walk(ctx, room, func(key filestore.Key, _ int64) { keys = append(keys, key) })
	slices.SortFunc(keys, filestore.Key.Compare) // rclone does not list by name.
	return keys, err
}

// Usage implements filestore.Store.
func (f folder) Usage(ctx context.Context) (u filestore.Usage, err error) {
	err = f.walk(ctx, "", func(_ filestore.Key, size int64) {
		u.Files++
		u.Bytes += size
	})
	return u, err
}

// walk visits the files whose names begin with prefix. It skips anything that Put has not created. A listing of the
// whole folder must include the claim, because a wrong URL can make every listing empty.
func (f folder) walk(ctx context.Context, prefix string, visit func(key filestore.Key, size int64)) error {
	hasClaim := false
	options := minio.ListObjectsOptions{Prefix: f.prefix + prefix, Recursive: true}
	err := f.bucket.list(ctx, options, func(object string, size int64) {
		hasClaim = hasClaim || object == f.prefix+claimObject
		room, hash, _ := strings.Cut(strings.TrimPrefix(object, f.prefix), "/")
		room = strings.ReplaceAll(room, " ", "+") // Direct conversations have a +, which some servers do not encode.
		if key := (filestore.Key{Room: room, Hash: hash}); key.Valid() {
			visit(key, size)
		}
	})
	if err != nil || hasClaim || prefix != "" {
		return err
	}
	if _, err := f.Claim(ctx); !errors.Is(err, filestore.ErrNotFound) {
		return cmp.Or(err, filestore.ErrListing)
	}
	return nil
}

// Claim implements filestore.Folder.
func (f folder) Claim(ctx context.Context) (string, error) {
	r := f.bucket.begin(ctx)
	defer r.end()
	body, _, header, err := f.bucket.client.GetObject(r.ctx, f.bucket.name, f.prefix+claimObject, minio.GetObjectOptions{})
	if err != nil {
		return "", r.explain(err)
	}
	now, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	f.bucket.clock.Store(now.Unix())
	claim, err := io.ReadAll(io.LimitReader(body, maxClaim))
	return string(claim), r.explain(cmp.Or(err, body.Close()))
}

// SetClaim implements filestore.Folder.
func (f folder) SetClaim(ctx context.Context, claim string) error {
	return f.put(ctx, f.prefix+claimObject, int64(len(claim)), strings.NewReader(claim))
}
