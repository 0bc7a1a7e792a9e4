package sitepreview

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/client/web"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeNetwork is a Cache whose resolver is a table, and whose connections are pipes to one HTTP server. It opens no socket.
type fakeNetwork struct {
	*Cache
	t     *testing.T
	conns chan net.Conn
	log   bytes.Buffer

	mu               sync.Mutex
	dns              map[string]string // addresses by host, separated by spaces
	resolved, dialed []string
	requests         []*http.Request
}

// withNetwork runs a test on virtual time. The server redirects to the parameter "to", and otherwise calls page.
func withNetwork(t *testing.T, page http.HandlerFunc, test func(n *fakeNetwork)) {
	t.Setenv("HTTP_PROXY", "http://proxy.test") // It must be ignored.
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNetwork{t: t, conns: make(chan net.Conn), dns: map[string]string{
			"public.test": "203.0.113.1", "other.test": "2001:db8::1", "unlisted.test": "203.0.113.9",
			"wiki.test": "10.1.0.5", "10.2.0.7": "10.2.0.7",
		}}
		hosts, err := ParseHosts(strings.Fields("public.test other.test wiki.test 10.1.0.0/16 10.2.0.7:8080"))
		if err != nil {
			t.Fatal(err)
		}
		logger := slog.New(slog.NewTextHandler(&n.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		n.Cache = New(hosts, logger, Options{Resolve: n.resolve, Dial: n.dial})
		defer n.Close()
		server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			n.mu.Lock()
			n.requests = append(n.requests, r)
			n.mu.Unlock()
			w.Header().Set("Content-Type", "text/html")
			w.Header().Set("Set-Cookie", "session=1")
			if to := r.FormValue("to"); to != "" {
				http.Redirect(w, r, to, http.StatusFound)
				return
			}
			page(w, r)
		})}
		defer server.Close()
		go func() {
			if err := server.Serve(pipeListener(n.conns)); !errors.Is(err, http.ErrServerClosed) {
				t.Error(err)
			}
		}()
		test(n)
	})
}

type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, isOpen := <-l; isOpen {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (n *fakeNetwork) resolve(_ context.Context, _, host string) (addresses []netip.Addr, _ error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.resolved = append(n.resolved, host)
	for address := range strings.FieldsSeq(n.dns[strings.ToLower(host)]) {
		addresses = append(addresses, netip.MustParseAddr(address))
	}
	return addresses, nil
}

func (n *fakeNetwork) dial(_ context.Context, _, address string) (net.Conn, error) {
	n.mu.Lock()
	n.dialed = append(n.dialed, address)
	n.mu.Unlock()
	if address == "203.0.113.2:80" {
		return nil, errors.New("connection refused")
	}
	near, far := net.Pipe()
	n.conns <- far
	return near, nil
}

// expect gets a link's preview, and checks its title and the addresses that were dialled for it.
func (n *fakeNetwork) expect(url string, reach web.Reach, title, dialed string) {
	n.t.Helper()
	n.dialed = nil
	link := web.SiteLink{URL: url, Reach: reach}
	got, err := n.Get(n.t.Context(), url, link) // Each URL has its own user, and so its own rate limit.
	synctest.Wait()
	if err != nil || got.Title != title || n.Cached(link) != got {
		n.t.Errorf("%.60s: got %q and %v, and %q is cached; want %q", url, got, err, n.Cached(link), title)
	}
	if got := strings.Join(n.dialed, " "); got != dialed {
		n.t.Errorf("%.60s: dialled %q, want %q", url, got, dialed)
	}
}

func titlePage(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<title>Hello</title>") }

const public, wiki = "203.0.113.1:80", "10.1.0.5:80"

// TestOnlyAllowedLinksAreRequested tries each URL as a link, and as the target of a redirect from a listed host.
func TestOnlyAllowedLinksAreRequested(t *testing.T) {
	for _, url := range []string{
		"http://unlisted.test/", "http://www.public.test/", "http://public.test.unlisted.test/", "http://public.test:22/",
		"http://public.test@unlisted.test/", "http://ada:pass@public.test/", "http://publİc.test/", "http://203.0.113.1/",
		"http://10.1.0.5/", "http://10.2.0.7/", "ftp://public.test/", "http://public.test/" + strings.Repeat("a", maxURLBytes),
		"http://public.test/?reset_token=1", "http://public.test/?a=1&code=2", "http://public.test/password-reset/1",
		"http://public.test/verify?t=1", "http://public.test/?%74oke%6E=1", "http://public.test/?a=%zz&user%5Btoken%5D=1",
		"http://public.test/?next=%2Fin%3Ftoken%3D1", "http://public.test/?next=%252Fin%253Fcode%253D1", "http://public.test/?to=%2Freset%2F1",
	} {
		redirect := func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, url, http.StatusFound) }
		withNetwork(t, redirect, func(n *fakeNetwork) {
			n.expect(url, web.ReachPrivate, "", "")
			n.expect("http://public.test/", web.ReachPrivate, "", public)
			if !slices.Equal(n.resolved, []string{"public.test"}) {
				n.t.Errorf("%.60s: resolved %q, want only the host that redirects", url, n.resolved)
			}
		})
	}
}

func TestOrdinaryLinksAreRequestedAsByABrowser(t *testing.T) {
	for path, want := range map[string]string{
		"/wiki/Reset":       "/wiki/Reset",
		"/docs/verify/":     "/docs/verify/",
		"/ü?q=Grüße&a=b%20": "/%C3%BC?q=Gr%C3%BC%C3%9Fe&a=b%20",
	} {
		withNetwork(t, titlePage, func(n *fakeNetwork) {
			n.expect("http://public.test"+path, web.ReachPublic, "Hello", public)
			if len(n.requests) != 1 || n.requests[0].RequestURI != want {
				n.t.Errorf("%s: got the requests %v, want one for %s", path, n.requests, want)
			}
		})
	}
}

func TestRedirectsAreLimitedAndCarryNoCredentials(t *testing.T) {
	withNetwork(t, titlePage, func(n *fakeNetwork) {
		n.expect("http://PUBLIC.test:80/watch?v=1", web.ReachPublic, "Hello", public)
		n.expect("http://wiki.test/?to=http://other.test/", web.ReachPrivate, "Hello", wiki+" [2001:db8::1]:80")
		fourTimes := strings.Join(slices.Repeat([]string{public}, 4), " ")
		n.expect("http://public.test/?to=/?to=/?to=/", web.ReachPublic, "Hello", fourTimes)
		n.expect("http://public.test/?to=/?to=/?to=/?to=/", web.ReachPublic, "", fourTimes)
		for _, r := range n.requests {
			if sent := r.Header.Get("Cookie") + r.Header.Get("Authorization") + r.Referer(); sent != "" {
				n.t.Errorf("the request for %s has %q", r.URL, sent)
			}
		}
	})
}

func TestAddressRules(t *testing.T) {
	for _, c := range []struct{ addresses, forGuest, forMember string }{
		{"203.0.113.1", public, public},
		{"203.0.113.2 203.0.113.1", "203.0.113.2:80 " + public, "203.0.113.2:80 " + public},
		{"10.1.0.5", "", wiki},
		{"::ffff:10.1.0.5", "", wiki},
		{"10.9.0.1 203.0.113.1", public, public},
		{"10.9.0.1 127.0.0.1 ::1 0.0.0.0 169.254.0.1 192.168.0.1 100.64.0.1 fd00::1 fe80::1%eth0 ::ffff:127.0.0.1 2002:a01:5::", "", ""},
		{"", "", ""},
	} {
		for reach, dialed := range map[web.Reach]string{web.ReachPublic: c.forGuest, web.ReachPrivate: c.forMember} {
			withNetwork(t, titlePage, func(n *fakeNetwork) {
				n.dns["public.test"] = c.addresses
				title := "Hello"
				if dialed == "" {
					title = ""
				}
				n.expect("http://public.test/", reach, title, dialed)
			})
		}
	}
}

func TestAddressIsCheckedForEachConnection(t *testing.T) {
	var network *fakeNetwork
	rebind := func(w http.ResponseWriter, r *http.Request) {
		network.mu.Lock()
		network.dns["public.test"] = "10.9.0.1"
		network.mu.Unlock()
		http.Redirect(w, r, "/next", http.StatusFound)
	}
	withNetwork(t, rebind, func(n *fakeNetwork) {
		network = n
		n.expect("http://public.test/", web.ReachPrivate, "", public)
	})
}

func TestPrivatePreviewsAreOnlyForMembers(t *testing.T) {
	for _, c := range []struct{ url, forGuest, forMember string }{
		{"http://wiki.test/", "", wiki},
		{"http://10.2.0.7:8080/", "", "10.2.0.7:8080"},
		{"http://public.test/?to=http://wiki.test/", public, public + " " + wiki},
		{"http://wiki.test/?to=http://public.test/", "", wiki + " " + public},
	} {
		withNetwork(t, titlePage, func(n *fakeNetwork) {
			n.expect(c.url, web.ReachPublic, "", c.forGuest)
			n.expect(c.url, web.ReachPublic, "", "")
			n.expect(c.url, web.ReachPrivate, "Hello", c.forMember)
			n.expect(c.url, web.ReachPublic, "", "")
		})
	}
}

func TestConcurrentReadersShareOneFetch(t *testing.T) {
	slowPage := func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Second)
		titlePage(w, r)
	}
	withNetwork(t, slowPage, func(n *fakeNetwork) {
		left, leave := context.WithCancel(n.t.Context())
		leave()
		if _, err := n.Get(left, "ada", web.SiteLink{URL: "http://public.test/"}); !errors.Is(err, context.Canceled) {
			n.t.Errorf("a reader who has left gets %v", err)
		}
		var readers sync.WaitGroup
		for i := range 100 {
			readers.Go(func() {
				reach := web.Reach(i % 2)
				for url, visible := range map[string]bool{"http://public.test/": true, "http://wiki.test/": reach == web.ReachPrivate} {
					got, err := n.Get(n.t.Context(), fmt.Sprint("user", i), web.SiteLink{URL: url, Reach: reach})
					if err != nil || visible != (got.Title == "Hello") {
						n.t.Errorf("%s with reach %d: got %q, %v", url, reach, got, err)
					}
				}
			})
		}
		readers.Wait()
		if len(n.requests) != 2 {
			n.t.Errorf("%d requests for 2 links", len(n.requests))
		}
	})
}

func TestResultsAreCachedForALimitedTime(t *testing.T) {
	for title, lifetime := range map[string]time.Duration{"Hello": previewLifetime, "": failureLifetime} {
		page := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "<title>%s</title>", title) }
		withNetwork(t, page, func(n *fakeNetwork) {
			n.expect("http://public.test/", web.ReachPublic, title, public)
			time.Sleep(lifetime - time.Second)
			n.expect("http://public.test/", web.ReachPrivate, title, "")
			time.Sleep(2 * time.Second)
			n.expect("http://public.test/", web.ReachPublic, title, public)
		})
	}
}

func TestFetchesAreRateLimited(t *testing.T) {
	withNetwork(t, titlePage, func(n *fakeNetwork) {
		pages := 0
		expectAllowed := func(user string, want int) {
			got := 0
			for range 100 {
				pages++
				if _, err := n.Get(n.t.Context(), user, web.SiteLink{URL: fmt.Sprint("http://public.test/", pages)}); err == nil {
					got++
				}
			}
			if got != want {
				n.t.Errorf("%s could fetch %d pages, want %d", user, got, want)
			}
		}
		expectAllowed("ada", userLimit.Burst)
		expectAllowed("bob", gatewayLimit.Burst-userLimit.Burst)
		expectAllowed("eve", 0)
		n.expect("http://public.test/1", web.ReachPublic, "Hello", "")
		time.Sleep(userLimit.Every)
		expectAllowed("ada", 1)
		expectAllowed("eve", 3)
	})
}

func TestBadResponsesDoNoHarm(t *testing.T) {
	// endless writes until the gateway disconnects.
	endless := func(w io.Writer, start, repeated string) {
		_, err := io.WriteString(w, start)
		for chunk := strings.Repeat(repeated, 1000); err == nil; {
			_, err = io.WriteString(w, chunk)
		}
	}
	gzipped := func(w http.ResponseWriter) *gzip.Writer {
		w.Header().Set("Content-Encoding", "gzip")
		return gzip.NewWriter(w)
	}
	for name, c := range map[string]struct {
		page  http.HandlerFunc
		title string
		takes time.Duration
	}{
		"no response": {page: func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, takes: fetchTimeout},
		"slow body": {title: "Hello", takes: fetchTimeout, page: func(w http.ResponseWriter, r *http.Request) {
			titlePage(w, r)
			for http.NewResponseController(w).Flush() == nil {
				select {
				case <-r.Context().Done():
					return
				case <-time.After(time.Second):
					io.WriteString(w, " ")
				}
			}
		}},
		"endless body":  {title: "A", page: func(w http.ResponseWriter, _ *http.Request) { endless(w, "<title>A</title>", "<p>") }},
		"endless title": {page: func(w http.ResponseWriter, _ *http.Request) { endless(w, "<title>", "a") }},
		"compressed": {title: "A", page: func(w http.ResponseWriter, _ *http.Request) {
			compressor := gzipped(w)
			io.WriteString(compressor, "<title>A</title>")
			compressor.Close()
		}},
		"title beyond the limit, compressed": {page: func(w http.ResponseWriter, _ *http.Request) {
			compressor := gzipped(w)
			io.WriteString(compressor, strings.Repeat(" ", 10*maxPageBytes)+"<title>A</title>")
			compressor.Close()
		}},
		"endless empty gzip blocks": {page: func(w http.ResponseWriter, _ *http.Request) {
			gzipped(w).Write(nil)
			endless(w, "", "\x00\x00\x00\xff\xff")
		}},
		"not gzip": {page: func(w http.ResponseWriter, r *http.Request) {
			gzipped(w)
			titlePage(w, r)
		}},
		"large header": {page: func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("X-Large", strings.Repeat("a", 2*maxHeaderBytes))
			titlePage(w, r)
		}},
		"not HTML": {page: func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "video/mp4")
			endless(w, "<title>A</title>", "a")
		}},
		"not UTF-8": {title: "Привет", page: func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html; charset=windows-1251")
			io.WriteString(w, "<title>\xcf\xf0\xe8\xe2\xe5\xf2</title>")
		}},
		"error page": {page: func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(http.StatusNotFound)
			titlePage(w, r)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withNetwork(t, c.page, func(n *fakeNetwork) {
				start := time.Now()
				n.expect("http://public.test/confidential", web.ReachPublic, c.title, public)
				if took := time.Since(start); took != c.takes {
					n.t.Errorf("took %v, want %v", took, c.takes)
				}
				log := n.log.String()
				if strings.Contains(log, "host=public.test") != (c.title == "") || strings.Contains(log, "confidential") {
					n.t.Errorf("the log has %q, want only the host of a failure", log)
				}
			})
		})
	}
}
