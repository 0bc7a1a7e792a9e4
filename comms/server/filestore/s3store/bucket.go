package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/textfile"
)

// This file turns an operator's settings into a client, and the client's errors into causes that a user may see.

// These limits end a request that makes no progress, before a client gives up on its router. An upload gets longer,
// because a server may only begin to store it after the last byte.
const stallTimeout, uploadStallTimeout = 8 * time.Second, 20 * time.Second

var (
	errStalled = errors.New("the server did not respond in time")

	// providerHost splits a host name into a bucket, which may be absent, and the endpoint of a provider that displays
	// a bucket's URL in this form. The longest endpoint wins, because one endpoint can end with another. A bucket's
	// name has at least three characters. For other hosts, only a request could show whether the first label is a bucket.
	providerHost = regexp.MustCompile(`^(?:(.{3,}?)\.)??(` + strings.Join([]string{
		`s3(?:[.-]dualstack)?(?:[.-][a-z]{2}(?:-[a-z]+)+-\d+)?\.amazonaws\.com(?:\.cn)?`,
		`s3\.[\w-]+\.(?:backblazeb2\.com|wasabisys\.com|scw\.cloud)`,
		`[0-9a-f]{32}(?:\.[a-z]+)?\.r2\.cloudflarestorage\.com`,
		`[a-z]+\d+\.(?:digitaloceanspaces|your-objectstorage)\.com`,
		`storage\.googleapis\.com`,
		`(?:s3\.)?oss-[\w-]+\.aliyuncs\.com`,
		`(?:s3\.)?[a-z]+-[\w-]+\.oss(?:-accesspoint|-object-process|-data-acc)?\.aliyuncs\.com`, // with the region first
	}, "|") + `)$`)
	folderName = regexp.MustCompile(`^\d{8}-[a-z0-9]{12}$`) // see filestore.Tiered.BeginMove
	regionName = regexp.MustCompile(`^[\w-]{1,40}$`)
)

// Config selects a bucket.
type Config struct {
	URL                  string // https://HOST/BUCKET[/PREFIX]
	Region               string // empty: the one in an AWS host name, or else us-east-1
	AccessKey, SecretKey string
	SecretKeyFile        string // replaces SecretKey

	Transport http.RoundTripper // nil: the network
}

// Bucket implements filestore.Bucket.
type Bucket struct {
	client               *minio.Core
	name, prefix, region string
	clock                atomic.Int64 // see Clock; Unix seconds
}

// New validates the configuration. It does not use the network.
func New(c Config) (*Bucket, error) {
	// The error omits the URL, which may include a password.
	errURL := errors.New("--s3-url must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without credentials")
	u, err := url.Parse(c.URL)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.User != nil || u.RawQuery+u.Fragment != "" {
		return nil, errURL
	}
	provider := providerHost.FindStringSubmatch(u.Host)
	if provider != nil {
		u.Host, u.Path = provider[2], path.Join(provider[1], u.Path)
	}
	name, prefix, _ := strings.Cut(strings.TrimPrefix(path.Clean("/"+u.Path), "/"), "/")
	hostMayHaveBucket := provider == nil && net.ParseIP(u.Hostname()) == nil
	if label, rest, ok := strings.Cut(u.Host, "."); ok && name == "" && hostMayHaveBucket {
		return nil, fmt.Errorf("%w; if %s is the bucket, use %s://%s/%[2]s", errURL, label, u.Scheme, rest)
	}
	if err := s3utils.CheckValidBucketName(name); err != nil {
		return nil, fmt.Errorf("%w: %w", errURL, err)
	}
	if c.SecretKeyFile != "" {
		text, err := textfile.Read(c.SecretKeyFile)
		if err != nil {
			return nil, fmt.Errorf("cannot read --s3-secret-key-file: %w", err)
		}
		c.SecretKey = string(text)
	}
	accessKey, secretKey := strings.TrimSpace(c.AccessKey), strings.TrimSpace(c.SecretKey)
	if accessKey == "" || secretKey == "" {
		return nil, errors.New("--s3-url requires credentials: set PX_S3_ACCESS_KEY, and PX_S3_SECRET_KEY or --s3-secret-key-file")
	}
	region := cmp.Or(c.Region, s3utils.GetRegionFromURL(*u), "us-east-1")
	client, err := minio.NewCore(u.Host, &minio.Options{
		Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Secure: u.Scheme == "https", MaxRetries: 3,
		Region: region, Transport: c.Transport,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errURL, err)
	}
	client.SetS3EnableDualstack(strings.Contains(u.Host, ".dualstack.")) // A firewall may allow only the configured host.
	return &Bucket{client: client, name: name, prefix: prefix, region: region}, nil
}

// Clock returns the server's time at the last read of a claim. Unlike a host's clock, no snapshot can have stopped it.
func (b *Bucket) Clock() time.Time { return time.Unix(b.clock.Load(), 0) }

// Folders implements filestore.Bucket.
func (b *Bucket) Folders(ctx context.Context) (names []string, err error) {
	options := minio.ListObjectsOptions{Prefix: strings.TrimPrefix(b.prefix+"/", "/")}
	err = b.list(ctx, options, func(object string, _ int64) {
		if name, _, ok := strings.Cut(strings.TrimPrefix(object, options.Prefix), "/"); ok && folderName.MatchString(name) {
			names = append(names, name)
		}
	})
	slices.Sort(names)
	return slices.Compact(names), err
}

func (b *Bucket) list(ctx context.Context, options minio.ListObjectsOptions, visit func(object string, size int64)) error {
	r := b.begin(ctx)
	defer r.end()
	for object := range b.client.ListObjectsIter(r.ctx, b.name, options) {
		if object.Err != nil {
			object.Err = r.explain(object.Err)
			if errors.Is(object.Err, filestore.ErrNotFound) { // The server has mistaken the listing for a download.
				return filestore.ErrListing
			}
			return object.Err
		}
		r.timer.Reset(stallTimeout)
		visit(object.Key, object.Size)
	}
	return r.explain(r.ctx.Err()) // A cancelled listing can end without an error.
}

// Folder implements filestore.Bucket.
func (b *Bucket) Folder(name string) filestore.Folder {
	return folder{bucket: b, prefix: path.Join(b.prefix, name) + "/"}
}

// request is a call that is cancelled after stallTimeout without progress.
type request struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	region string
}

func (b *Bucket) begin(ctx context.Context) request {
	ctx, cancel := context.WithCancelCause(ctx)
	return request{ctx, cancel, time.AfterFunc(stallTimeout, func() { cancel(errStalled) }), b.region}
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
// Only S3's own XML error means that an object is missing: the client also reports NoSuchKey for a proxy's 404.
func (r request) explain(err error) error {
	response := minio.ToErrorResponse(err)
	isFromS3 := response.XMLName.Local == "Error"
	mayBeRegion := response.StatusCode == http.StatusBadRequest || response.StatusCode/100 == 3
	switch {
	case err == nil:
		return nil
	case response.Code == minio.NoSuchKey && isFromS3:
		return filestore.ErrNotFound
	case response.StatusCode == http.StatusNotFound && !isFromS3:
		return fmt.Errorf("%w: the response (HTTP 404) is not from S3, but perhaps from a proxy", filestore.ErrBucket)
	case mayBeRegion && response.Region != r.region && regionName.MatchString(response.Region):
		return fmt.Errorf("%w: its region is not %s: set --s3-region %s", filestore.ErrBucket, r.region, response.Region)
	case response.Code == minio.AuthorizationHeaderMalformed || response.Code == minio.InvalidRegion:
		return fmt.Errorf("%w: the server responded with %s, so its region may not be %s: set --s3-region",
			filestore.ErrBucket, response.Code, r.region)
	case response.Code != "" && response.StatusCode == 0: // The client has made this code up.
		return fmt.Errorf("%w: the response is not valid S3, but perhaps a web page", filestore.ErrBucket)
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
