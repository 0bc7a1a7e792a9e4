package chatimport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/resources/ctxtime"
)

const (
	slackFileHost    = "files.slack.com"
	downloadAttempts = 6
	downloadTimeout  = 30 * time.Minute
	maxRetryAfter    = 15 * time.Minute
	maxRedirects     = 5
)

// Downloader fetches the files that a Slack export links to, and keeps them in a directory. It contacts no other host.
type Downloader struct {
	// Access runs each use of the directory, for a caller that changes its permissions after opening it.
	Access func(use func() error) error

	cache   *os.Root
	client  *http.Client
	missing map[string]missingFile // by file ID, so that no file is requested twice
}

// NewDownloader returns a Downloader that caches files in a directory. A nil transport selects the default.
func NewDownloader(cache *os.Root, transport http.RoundTripper) *Downloader {
	client := &http.Client{Transport: transport, Timeout: downloadTimeout}
	client.CheckRedirect = func(req *http.Request, earlier []*http.Request) error {
		if !isSlackFile(req.URL) {
			return fileForeign
		}
		if len(earlier) > maxRedirects {
			return fileUnobtainable
		}
		return nil
	}
	return &Downloader{Access: func(use func() error) error { return use() }, cache: cache, client: client, missing: map[string]missingFile{}}
}

func isSlackFile(u *url.URL) bool {
	return u.Scheme == "https" && u.Host == slackFileHost && u.User == nil
}

// get returns the content of a file of at most limit bytes.
func (d *Downloader) get(ctx context.Context, f source.File, limit int64) ([]byte, error) {
	if reason, ok := d.missing[f.ID]; ok {
		return nil, reason
	}
	name := recordID("slack-", f.ID)
	var content []byte
	err := d.Access(func() (err error) {
		content, err = readAtMost(func() (io.ReadCloser, error) { return d.cache.Open(name) }, f.Size, limit)
		return err
	})
	if _, isWrong := errors.AsType[missingFile](err); !isWrong && !errors.Is(err, fs.ErrNotExist) {
		return content, err
	}
	content, err = d.download(ctx, f, limit)
	if reason, ok := errors.AsType[missingFile](err); ok {
		d.missing[f.ID] = reason
		return nil, reason
	}
	if err != nil {
		return nil, err
	}
	return content, d.Access(func() error {
		if err := d.cache.WriteFile(name+".part", content, 0o600); err != nil {
			return err
		}
		return d.cache.Rename(name+".part", name)
	})
}

// urlInError matches whatever may hold a URL, and so the export's token, in an error of package http.
var urlInError = regexp.MustCompile(`"[^"]*[/?][^"]*"|\S*xox\S*`)

// download requests a file, and retries while the failure may be temporary.
func (d *Downloader) download(ctx context.Context, f source.File, limit int64) ([]byte, error) {
	u, err := url.Parse(f.URL)
	if err != nil || !isSlackFile(u) {
		return nil, fileForeign
	}
	for attempt := 1; ; attempt++ {
		wait := time.Second << (attempt - 1)
		content, err := readAtMost(func() (io.ReadCloser, error) { return d.request(ctx, f, &wait) }, f.Size, limit)
		if _, isFinal := errors.AsType[missingFile](err); isFinal || err == nil {
			return content, err
		}
		if attempt == downloadAttempts || wait > maxRetryAfter {
			return nil, fmt.Errorf("cannot download from %s: %s; run the command again to resume", slackFileHost, urlInError.ReplaceAllString(err.Error(), "URL"))
		}
		if err := ctxtime.Sleep(ctx, wait); err != nil {
			return nil, err
		}
	}
}

// request returns the body of a successful response. It sets wait if the server asks for a delay.
func (d *Downloader) request(ctx context.Context, f source.File, wait *time.Duration) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, f.URL, nil)
	if err != nil {
		return nil, fileForeign
	}
	resp, err := d.client.Do(req)
	if err != nil {
		return nil, err
	}
	isPage := f.Size == 0 && strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html") // No size would expose a sign-in page.
	if resp.StatusCode == http.StatusOK && !isPage {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusTooManyRequests && resp.StatusCode != http.StatusRequestTimeout && resp.StatusCode < 500 {
		return nil, fileUnobtainable
	}
	after := resp.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(after, 10, 31); err == nil {
		*wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(after); err == nil {
		*wait = time.Until(at)
	}
	return nil, fmt.Errorf("HTTP status %d", resp.StatusCode)
}
