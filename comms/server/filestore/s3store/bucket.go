package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"positivity-exchange/comms/server/filestore"
)

// This file turns an operator's settings into a client, and the client's errors into causes that a user may see.

// These limits end a request that makes no progress, before a client gives up on its router. An upload gets longer,
// because a server may only begin to store it after the last byte.
const stallTimeout, uploadStallTimeout = 8 * time.Second, 20 * time.Second

var errStalled = errors.New("the server did not respond in time")

// Config selects a bucket.
type Config struct {
	URL                  string // https://HOST/BUCKET[/PREFIX]
	Region               string // empty: the one in an AWS host name, or else us-east-1
	AccessKey, SecretKey string
	SecretKeyFile        string // replaces SecretKey
}

// Bucket implements filestore.Bucket.
type Bucket struct {
	client       *minio.Core
	name, prefix string
}

// New validates the configuration. It does not use the network.
func New(c Config) (*Bucket, error) {
	// The error omits the URL, which may include a password.
	errURL := errors.New("--s3-url must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without credentials")
	u, err := url.Parse(c.URL)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.User != nil || u.RawQuery+u.Fragment != "" {
		return nil, errURL
	}
	name, prefix, _ := strings.Cut(strings.TrimPrefix(path.Clean(u.Path), "/"), "/")
	if err := s3utils.CheckValidBucketName(name); err != nil {
		return nil, fmt.Errorf("%w: %w", errURL, err)
	}
	if c.SecretKeyFile != "" {
		text, err := os.ReadFile(c.SecretKeyFile)
		if err != nil {
			return nil, fmt.Errorf("cannot read --s3-secret-key-file: %w", err)
		}
		c.SecretKey = string(text)
	}
	accessKey, secretKey := strings.TrimSpace(c.AccessKey), strings.TrimSpace(c.SecretKey)
	if accessKey == "" || secretKey == "" {
		return nil, errors.New("--s3-url requires credentials: set PX_S3_ACCESS_KEY, and PX_S3_SECRET_KEY or --s3-secret-key-file")
	}
	client, err := minio.NewCore(u.Host, &minio.Options{
		Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Secure: u.Scheme == "https", MaxRetries: 3,
		Region: cmp.Or(c.Region, s3utils.GetRegionFromURL(*u), "us-east-1"),
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errURL, err)
	}
	return &Bucket{client: client, name: name, prefix: prefix}, nil
}

// Folder implements filestore.Bucket.
func (b *Bucket) Folder(name string) filestore.Folder {
	return folder{client: b.client, bucket: b.name, prefix: path.Join(b.prefix, name) + "/"}
}

// request is a call that is cancelled after stallTimeout without progress.
type request struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
}

func begin(ctx context.Context) request {
	ctx, cancel := context.WithCancelCause(ctx)
	return request{ctx, cancel, time.AfterFunc(stallTimeout, func() { cancel(errStalled) })}
}

// Read notes progress. The client calls it for each part of an upload.
func (r request) Read(p []byte) (int, error) {
	r.timer.Reset(uploadStallTimeout)
	return len(p), nil
}

func (r request) end() {
	r.timer.Stop()
	r.cancel(nil)
}

// explain converts an error of the client. It drops URLs and the server's own text, which can name a private room.
func (r request) explain(err error) error {
	response := minio.ToErrorResponse(err)
	switch {
	case err == nil:
		return nil
	case response.Code == minio.NoSuchKey:
		return filestore.ErrNotFound
	case response.Code != "":
		return fmt.Errorf("%w: the server responded with %s (HTTP %d)", filestore.ErrBucket, response.Code, response.StatusCode)
	case r.ctx.Err() != nil:
		err = errStalled
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	cause, _, _ := strings.Cut(err.Error(), " http")
	return fmt.Errorf("%w: %s", filestore.ErrBucket, cause)
}
