package webd

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client/web"
	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/cmd/internal/gateway/botapi"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/ctxtime"
)

const (
	routerWait    = 15 * time.Second // how long a post waits for a router, because most senders never retry
	retryInterval = 100 * time.Millisecond
	drainTimeout  = 5 * time.Second // how long a gateway that stops waits for the posts in flight
)

// forwarder passes px clients, webhooks and the HTTP API to a router, and all other requests to the bots' API or the
// web client. It authenticates nobody: the router treats a forwarded connection as a stranger's from the user's address.
type forwarder struct {
	pages    *web.Handler
	bots     *botapi.Handler
	ready    http.Handler
	cluster  gateway.Cluster
	origin   string     // logins are bound to this URL, so it must not come from a request
	oldURLs  []*url.URL // a request may select one of these instead
	errorLog *log.Logger

	stopping context.Context // ends clients and readers
	aborted  context.Context // ends posts

	mu     contain.Mutex // orders additions to active before drain
	active sync.WaitGroup
}

func (f *forwarder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	isPost := r.Method == http.MethodPost || r.Method == http.MethodPut
	switch path := r.URL.Path; {
	case botapi.Serves(r) && r.Method == http.MethodGet:
		f.serve(f.stopping, w, r, f.bots.ServeHTTP)
	case botapi.Serves(r):
		f.serve(f.aborted, w, r, f.bots.ServeHTTP)
	case isPost && !f.pages.HasRoute(r): // Integrations put the webhook's secret in paths of any form.
		f.serve(f.aborted, w, r, f.forwardRequest)
	case strings.HasPrefix(path, "/rooms/"), strings.HasPrefix(path, "/pages/"):
		f.serve(f.stopping, w, r, f.forwardRequest)
	case path == "/readyz":
		f.ready.ServeHTTP(w, r)
	case strings.HasPrefix(path, manualPath):
		serveManual(w, r)
	case path != wsconn.Path:
		f.pages.ServeHTTP(w, r)
	case len(r.Header.Values("Origin")) > 0: // A site could otherwise use its visitors' network access and addresses.
		http.Error(w, "web pages cannot connect here", http.StatusForbidden)
	case !isUpgrade(r):
		http.Error(w, "this path requires a WebSocket; a proxy must pass the Upgrade header", http.StatusUpgradeRequired)
	default:
		f.serve(f.stopping, w, r, f.forwardClient)
	}
}

// serve calls handle with a request whose context ends with until, and makes drain wait for it.
func (f *forwarder) serve(until context.Context, w http.ResponseWriter, r *http.Request, handle http.HandlerFunc) {
	if err := f.enter(); err != nil {
		writeUnavailable(w, err)
		return
	}
	defer f.active.Done()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(until, cancel)()
	handle(w, r.WithContext(ctx))
}

// enter counts a request as active, unless the gateway is stopping.
func (f *forwarder) enter() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.stopping.Err()
	if err == nil {
		f.active.Add(1)
	}
	return err
}

// drain waits for the forwarded requests. Call it after stopping has ended.
func (f *forwarder) drain() {
	f.mu.Lock()
	f.mu.Unlock() //nolint:staticcheck // no request is added after this point
	f.active.Wait()
}

func (f *forwarder) dial(r *http.Request, isHTTP bool) (router net.Conn, greeting []byte, err error) {
	origin := f.origin
	if old := urlWithHost(f.oldURLs, r.Host); old != nil {
		origin = old.String()
	}
	return f.cluster.Forward(r.Context(), comms.Forward{From: parseAddr(r.RemoteAddr).String(), URL: origin, HTTP: isHTTP})
}

// writeUnavailable responds to a request that no router has served. Only a router's own rejection is passed on, because
// other errors name internal addresses.
func writeUnavailable(w http.ResponseWriter, err error) {
	message := "no router is available; try again"
	if refusal, is := errors.AsType[*comms.Error](err); is {
		message = refusal.Message
	}
	w.Header().Set("Retry-After", "1")
	http.Error(w, message, http.StatusServiceUnavailable)
}

// forwardClient copies bytes between a WebSocket and a router, until either closes. The router enforces the protocol's
// limits and timeouts.
func (f *forwarder) forwardClient(w http.ResponseWriter, r *http.Request) {
	router, greeting, err := f.dial(r, false)
	if err != nil {
		writeUnavailable(w, err)
		return
	}
	defer router.Close()
	user, err := wsconn.Accept(w, r, connOf(r))
	if err != nil {
		return
	}
	var upstream sync.WaitGroup
	defer upstream.Wait()
	closeBoth := func() {
		user.Close()
		router.Close()
	}
	defer closeBoth()
	defer context.AfterFunc(f.stopping, closeBoth)()
	upstream.Go(func() {
		defer contain.Recover(closeBoth)
		// If the router has stopped reading, its last events may still explain why.
		if readFailed := pump(router, user); readFailed {
			router.Close()
		}
	})
	if _, err := user.Write(greeting); err == nil {
		pump(user, router)
	}
}

// pump copies until either side fails. Its buffer grows only on a busy connection.
func pump(to net.Conn, from io.Reader) (readFailed bool) {
	for buf := make([]byte, 1<<10); ; {
		n, readErr := from.Read(buf)
		if n > 0 {
			to.SetWriteDeadline(time.Now().Add(comms.WriteTimeout))
			if _, err := to.Write(buf[:n]); err != nil {
				return false
			}
			to.SetWriteDeadline(time.Time{}) // TLS and the WebSocket also write by themselves.
		}
		if readErr != nil {
			return true
		}
		if n == len(buf) && n < 32<<10 {
			buf = make([]byte, 2*n)
		}
	}
}

// awaitRouter is dial for an HTTP request. A post waits for a router that is restarting.
func (f *forwarder) awaitRouter(r *http.Request) (net.Conn, error) {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	for began := time.Now(); ; {
		router, _, err := f.dial(r, true)
		refusal, refused := errors.AsType[*comms.Error](err)
		isFinal := err == nil || isRead || refused && !comms.Retryable(refusal.Code)
		if isFinal || time.Since(began) > routerWait || ctxtime.Sleep(r.Context(), retryInterval) != nil {
			return router, err
		}
	}
}

// forwardRequest passes a request to a router's HTTP API.
func (f *forwarder) forwardRequest(w http.ResponseWriter, r *http.Request) {
	router, err := f.awaitRouter(r)
	if err != nil {
		writeUnavailable(w, err)
		return
	}
	defer router.Close()
	// Uploads and streams may outlast the gateway's time limits. The router's limits apply until it responds.
	markLoggedIn(r)
	control := http.NewResponseController(w)
	control.SetReadDeadline(time.Time{})
	control.SetWriteDeadline(time.Time{})
	allowWrite := func() { control.SetWriteDeadline(time.Now().Add(requestTimeout)) }
	beginResponse := func() {
		allowWrite()
		w.Header().Set("Connection", "close") // A post could otherwise arrive just as shutdown closes the connection.
	}
	defer func() {
		// net/http would wait for the rest of an unfinished body without a deadline.
		control.SetReadDeadline(time.Now().Add(time.Second))
		r.Body.Close()
	}()
	proxy := httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host, p.Out.URL.RawQuery = "http", "router", r.URL.RawQuery
			p.Out.Header.Del("Cookie")
		},
		Transport: &http.Transport{
			DialContext:       func(context.Context, string, string) (net.Conn, error) { return router, nil },
			DisableKeepAlives: true, DisableCompression: true, ExpectContinueTimeout: headerTimeout,
		},
		ModifyResponse: func(response *http.Response) error {
			beginResponse()
			response.Body = notifyingBody{response.Body, allowWrite}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			beginResponse()
			writeUnavailable(w, err)
		},
		FlushInterval: -1, ErrorLog: f.errorLog,
	}
	forwarded := *r
	forwarded.Body = io.NopCloser(r.Body) // The proxy would close it before that deadline is set.
	proxy.ServeHTTP(w, &forwarded)
}

// notifyingBody calls onRead after each read.
type notifyingBody struct {
	io.ReadCloser
	onRead func()
}

func (b notifyingBody) Read(p []byte) (int, error) {
	defer b.onRead()
	return b.ReadCloser.Read(p)
}
