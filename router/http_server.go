package router

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"strings"
	"time"

	"positivity-exchange/comms/server/redact"
	"positivity-exchange/router/internal/cond"
	"positivity-exchange/router/internal/webhook"
)

const (
	httpReadTimeout  = 10 * time.Second // time for sending a request; package webhook extends it for slow uploads
	httpDrainTimeout = 5 * time.Second  // how long DrainWebhooks waits for in-flight requests

	maxResponsesPerAddr = 50 // concurrent buffered responses per client address
)

// apiServer serves the webhook port: webhook posts, room streams and published pages.
type apiServer struct {
	http.Server
	router *Router

	mu        cond.Mutex
	open      int                // connections awaiting a response, plus one while the listener is open
	responses map[netip.Addr]int // responses counted by limitPerAddress
}

func newAPIServer(r *Router) *apiServer {
	rooms := webhookRooms{r, &deliveryIndexes{indexes: map[[2]string]*deliveryIndex{}}}
	posts := webhook.New(r.ctx, webhook.Options{Names: r.opts.Names, ReadNames: r.refreshAccounts, Rooms: rooms, Go: r.wg.Go, Logger: r.logger})
	mux := http.NewServeMux()
	mux.Handle("POST /", posts)
	mux.Handle("PUT /", posts)
	mux.HandleFunc("GET /rooms/{room}", r.readRoom)
	pages := r.limitPerAddress((&pageHandler{r, make(chan struct{}, maxPages)}).ServeHTTP)
	mux.HandleFunc("GET /pages/{room}", pages)
	mux.HandleFunc("GET /pages/{room}/{which}", pages)
	mux.HandleFunc("GET /pages/style.css", serveStyle)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Allow", "POST, PUT")
		http.Error(w, "nothing to read here: rooms are at /rooms/ROOM, and published ones at /pages/ROOM. Tools post to the address that px hook prints: curl -d TEXT ADDRESS", http.StatusMethodNotAllowed)
	})
	protocols := &http.Protocols{}
	protocols.SetHTTP1(true) // HTTP/1 only, because streams hijack their connections
	s := &apiServer{router: r, responses: map[netip.Addr]int{}}
	s.Handler, s.Protocols, s.ConnState = r.rejectCrossOrigin(withCleanPaths(mux)), protocols, s.trackConn
	s.ReadTimeout, s.MaxHeaderBytes = httpReadTimeout, 16<<10
	s.ErrorLog = redact.ErrorLog(r.logger)
	s.SetKeepAlivesEnabled(false) // a post could otherwise arrive just as shutdown closes its idle connection
	if r.opts.TLS != nil {
		s.TLSConfig = r.opts.TLS.Clone()
	}
	return s
}

// withCleanPaths serves a path such as //hook/SECRET, which results from a base URL that ends with a slash. ServeMux would
// redirect it, and most senders take a redirect for success. Pages keep the redirect, since their links are relative.
func withCleanPaths(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		clean := path.Clean("/" + req.URL.Path)
		if strings.HasSuffix(req.URL.Path, "/") && clean != "/" {
			clean += "/"
		}
		if clean != req.URL.Path && !strings.HasPrefix(clean, "/pages/") {
			req = req.Clone(req.Context())
			req.URL.Path, req.URL.RawPath = clean, ""
		}
		next.ServeHTTP(w, req)
	})
}

// start serves requests in the background until the listener is closed.
func (s *apiServer) start() {
	s.logExposure()
	s.addOpen(1)
	s.router.wg.Go(func() {
		defer s.addOpen(-1)
		serve := s.Serve
		if s.TLSConfig != nil {
			serve = func(ln net.Listener) error { return s.ServeTLS(ln, "", "") }
		}
		if err := serve(limitListener{s.router.opts.WebhookListener, s.router}); !errors.Is(err, net.ErrClosed) && !errors.Is(err, http.ErrServerClosed) {
			s.router.logger.Error("tools are not served any more", "err", err)
		}
	})
}

// logExposure tells the operator what the port serves without a token. It is often the only port that is open to the Internet.
func (s *apiServer) logExposure() {
	r := s.router
	addr := r.opts.WebhookListener.Addr()
	if r.opts.NoAnonymousRead {
		r.logger.Info("the webhook port serves published pages to anyone; posting and reading rooms require a token", "addr", addr.String())
		return
	}
	level := slog.LevelWarn
	if tcp, is := addr.(*net.TCPAddr); is && tcp.IP.IsLoopback() {
		level = slog.LevelInfo
	}
	r.logger.Log(r.ctx, level, "anyone who reaches the webhook port can read every public room without a token; --anonymous-read off prevents that", "addr", addr.String())
}

// addOpen adjusts the count of open connections and wakes DrainWebhooks.
func (s *apiServer) addOpen(by int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open += by
	s.mu.Broadcast()
}

// trackConn is the http.Server.ConnState callback.
func (s *apiServer) trackConn(nc net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.router.wg.Add(1)
		s.addOpen(1)
	case http.StateHijacked:
		s.addOpen(-1)
	case http.StateClosed:
		s.addOpen(-1)
		s.router.releaseHTTPConn(nc)
	}
}

// releaseHTTPConn frees the slot of a closed connection, for which Run waits. Code that hijacks a connection must
// call it after closing that connection.
func (r *Router) releaseHTTPConn(nc net.Conn) {
	r.limiter.Free(nc.RemoteAddr())
	r.wg.Done()
}

// DrainWebhooks stops accepting webhook requests and waits for those in flight, because most senders never retry. Call
// it during shutdown, while the shards still serve. http.Server.Shutdown is not used because it would drop a request
// that is still being read.
func (r *Router) DrainWebhooks() {
	if r.api == nil {
		return
	}
	r.opts.WebhookListener.Close() //nolint:errcheck // it may be closed
	ctx, cancel := context.WithTimeout(context.Background(), httpDrainTimeout)
	defer cancel()
	if !r.api.mu.Await(ctx, httpDrainTimeout, func() bool { return r.api.open == 0 }) {
		r.logger.Warn("some requests of tools get no answer, since they take too long")
	}
}

// limitListener accepts HTTP connections within the connection limits of the process.
type limitListener struct {
	net.Listener
	router *Router
}

func (l limitListener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil || l.router.limiter.Accept(nc, l.router.lobby, true, l.router.logger) {
			return nc, err
		}
	}
}

// limitPerAddress rejects a request if its address has too many responses in progress. Clients that never read could
// otherwise exhaust the router's memory.
func (r *Router) limitPerAddress(answer http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		at, _ := netip.ParseAddrPort(req.RemoteAddr) //nolint:errcheck // the server has written it
		from := r.limiter.LimitedAddr(net.TCPAddrFromAddrPort(at))
		if !r.api.acquire(from) {
			w.Header().Set("Retry-After", "1")
			http.Error(w, "too many answers are on their way to your address; read them first", http.StatusServiceUnavailable)
			return
		}
		defer r.api.release(from)
		answer(w, req)
	}
}

// acquire counts a response to an address, or returns false at the limit. The zero Addr is not limited.
func (s *apiServer) acquire(to netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if to.IsValid() && s.responses[to] >= maxResponsesPerAddr {
		return false
	}
	s.responses[to]++
	return true
}

// release undoes acquire.
func (s *apiServer) release(to netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.responses[to]--; s.responses[to] == 0 {
		delete(s.responses, to)
	}
}

// rejectCrossOrigin rejects the requests that a web page can make its visitors' browsers send: cross-origin posts,
// and reads through DNS rebinding.
func (r *Router) rejectCrossOrigin(next http.Handler) http.Handler {
	posts := http.NewCrossOriginProtection()
	posts.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "a web page cannot post here", http.StatusForbidden)
	}))
	guarded := posts.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if reads := req.Method == http.MethodGet || req.Method == http.MethodHead; reads && req.TLS == nil && !r.isOurHost(req.Host) {
			http.Error(w, "this router does not know that it is "+req.Host+": start it with --hooks-url http://"+req.Host, http.StatusForbidden)
			return
		}
		guarded.ServeHTTP(w, req)
	})
}

// isOurHost reports whether a request's Host can refer to this router. It prevents DNS rebinding, in which a site
// points its own name at the router to become same-origin with it. IP addresses and names without a dot cannot belong
// to a site on the Internet. With TLS, the certificate makes this check unnecessary.
func (r *Router) isOurHost(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	_, err := netip.ParseAddr(name)
	ours, urlErr := url.Parse(r.opts.WebhookURL)
	return err == nil || !strings.Contains(name, ".") || urlErr == nil && strings.EqualFold(name, ours.Hostname())
}
