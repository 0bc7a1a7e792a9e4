package sitepreview

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"positivity-exchange/client/web"
	"positivity-exchange/comms/server/allowlist"
	"positivity-exchange/resources/contain"
)

// A listed host may be slow or hostile, and its DNS records may point anywhere. This file limits what one fetch can cost,
// and where it can connect.

const (
	fetchTimeout   = 5 * time.Second // includes all redirects
	dialTimeout    = 2 * time.Second // for each address of a host
	maxRedirects   = 3
	maxHeaderBytes = 64 << 10
	maxPageBytes   = 2 << 20 // before and after decompression; YouTube has its tags after 690 KiB
	firstPageBytes = 32 << 10
)

// wikimediaHost matches the hosts of Wikipedia and its sister projects.
var wikimediaHost = regexp.MustCompile(
	`(?i)(^|\.)((wiki(books|data|functions|media|news|pedia|quote|source|versity|voyage)|wiktionary|mediawiki)\.org|w\.wiki)$`)

// result is the outcome of a fetch.
type result struct {
	preview  web.SitePreview // zero if the fetch has failed
	required web.Reach       // ReachPrivate if the link or any redirect has led to a listed private address
}

// fetch requests a link, and returns its preview. The result's field required is valid even after an error.
func (c *Cache) fetch(link web.SiteLink) (r result, err error) {
	defer contain.AsError(&err)
	ctx, cancel := context.WithTimeout(c.ctx, fetchTimeout)
	defer cancel()
	d := &dialer{Options: c.opts, ctx: ctx, hosts: c.hosts, reach: link.Reach}
	if err := c.checkLink(link.URL); err != nil {
		return r, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, link.URL, nil)
	if err != nil {
		return r, err
	}
	response, err := c.send(request, d)
	if d.foundPrivate.Load() {
		r.required = web.ReachPrivate
	}
	if failed, is := errors.AsType[*url.Error](err); is {
		return r, failed.Err // The URL is part of a message, and must not be logged.
	} else if err != nil {
		return r, err
	}
	defer response.Body.Close()
	page, err := readPage(response)
	if err != nil {
		return r, err
	}
	r.preview, err = page.preview()
	return r, err
}

// send sends a GET request without credentials, and follows the allowed redirects. It never uses a proxy, which would
// prevent it from checking the addresses.
func (c *Cache) send(request *http.Request, d *dialer) (*http.Response, error) {
	request.URL.RawQuery = escapeNonASCII(request.URL.RawQuery)
	request.Header = http.Header{"User-Agent": {c.userAgent(request.URL)}, "Accept": {"text/html"}, "Accept-Encoding": {"gzip"}}
	client := http.Client{
		Transport: &http.Transport{
			DialContext: d.dial, DisableKeepAlives: true,
			MaxResponseHeaderBytes: maxHeaderBytes, TLSHandshakeTimeout: fetchTimeout,
		},
		CheckRedirect: c.checkRedirect,
	}
	return client.Do(request)
}

// userAgent names the server only to Wikimedia, whose policy requires a contact. Other sites need not learn who reads them.
func (c *Cache) userAgent(target *url.URL) string {
	const product = "px-link-preview"
	if c.opts.Contact != "" && wikimediaHost.MatchString(target.Hostname()) {
		return product + " (" + c.opts.Contact + ")"
	}
	return product
}

// escapeNonASCII encodes a query as browsers do. Package url only does that for the path.
func escapeNonASCII(query string) string {
	var escaped strings.Builder
	for _, r := range query {
		if r > unicode.MaxASCII {
			escaped.WriteString(url.QueryEscape(string(r)))
		} else {
			escaped.WriteRune(r)
		}
	}
	return escaped.String()
}

func (c *Cache) checkRedirect(next *http.Request, earlier []*http.Request) error {
	if len(earlier) > maxRedirects {
		return errors.New("too many redirects")
	}
	// A site sends an anonymous visitor to its login page, whose preview would be the same for every link.
	status := next.Response.StatusCode
	isPermanent := status == http.StatusMovedPermanently || status == http.StatusPermanentRedirect
	if !isPermanent && path.Clean("/"+next.URL.Path) != path.Clean("/"+next.Response.Request.URL.Path) {
		return errors.New("the link redirects temporarily to another path, such as a login page")
	}
	if err := c.checkLink(next.URL.String()); err != nil {
		return fmt.Errorf("redirect to %s: %w", next.URL.Host, err)
	}
	next.Header.Set("User-Agent", c.userAgent(next.URL))
	next.Header.Del("Referer") // It would reveal a private URL to a public host.
	return nil
}

// readPage reads an HTML response in growing steps, until it has the tags that are meant for previews.
func readPage(response *http.Response) (metadata, error) {
	if response.StatusCode != http.StatusOK {
		return metadata{}, fmt.Errorf("the host returned HTTP %d", response.StatusCode)
	}
	mediaType, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	if mediaType != "text/html" && mediaType != "application/xhtml+xml" {
		return metadata{}, errors.New("the response is not HTML")
	}
	body := io.LimitReader(response.Body, maxPageBytes)
	if strings.EqualFold(response.Header.Get("Content-Encoding"), "gzip") {
		decompressed, err := gzip.NewReader(body)
		if err != nil {
			return metadata{}, err
		}
		body = io.LimitReader(decompressed, maxPageBytes)
	}
	var start bytes.Buffer
	for {
		_, err := io.CopyN(&start, body, int64(max(firstPageBytes, start.Len())))
		if start.Len() == 0 {
			return metadata{}, fmt.Errorf("the page is empty: %w", err)
		}
		page := readMetadata(decode(start.Bytes(), response.Header.Get("Content-Type")))
		hasTags := page.meta["og:title"] != "" && page.meta["og:description"] != ""
		if hasTags || err != nil { // A page that has stalled or was cut off may still have its title.
			return page, nil
		}
	}
}

// dialer makes the connections of one fetch.
type dialer struct {
	Options
	ctx          context.Context // of the fetch; http.Transport does not pass on a request's deadline
	hosts        allowlist.Hosts
	reach        web.Reach
	foundPrivate atomic.Bool // see result.required
}

// dial connects to the first allowed address of a host that responds. It dials exactly the address that it has checked,
// which defeats DNS rebinding.
func (d *dialer) dial(_ context.Context, network, hostPort string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return nil, err
	}
	addresses, err := d.Resolve(d.ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	err = fmt.Errorf("%s has only private addresses that --preview-host does not list", host)
	for _, address := range addresses {
		if !d.hosts.AllowsAddress(address) {
			continue
		}
		if !allowlist.IsPublic(address) {
			d.foundPrivate.Store(true)
			if d.reach != web.ReachPrivate {
				err = fmt.Errorf("%s has a private address, and the reader or author is not a full member", host)
				continue
			}
		}
		var conn net.Conn
		if conn, err = d.Dial(d.ctx, network, net.JoinHostPort(address.Unmap().String(), port)); err == nil {
			return conn, nil
		}
	}
	return nil, err
}
