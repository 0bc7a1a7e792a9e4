package httpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/idle"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/redact"
	"positivity-exchange/resources/contain"
	"positivity-exchange/router/internal/cond"
	"positivity-exchange/router/internal/relay"
	"positivity-exchange/router/internal/webhook"
)

const (
	readTimeout  = 10 * time.Second // time for sending a request; package webhook extends it for slow uploads
	drainTimeout = 5 * time.Second  // how long Drain waits for in-flight requests

	maxResponsesPerAddr = 50 // concurrent buffered responses per client address
)

// Options configures a Server. All fields except Listener, URL and TLS are required.
type Options struct {
	Listener      net.Listener // the Server closes it; nil: only forwarded requests are served
	URL           string       // public base URL of the port, without a trailing slash
	TLS           *tls.Config  // nil disables TLS
	AnonymousRead func() bool  // reports whether /rooms/ROOM serves public rooms without a token

	Names           *accounts.Directory
	RefreshAccounts func(context.Context)    // brings Names up to date
	Relay           func() *relay.Relay      // returns the relay; not called before a request needs it
	Topic           func(room string) string // returns a room's topic, or "" if it is unknown

	Limiter     *limits.ConnLimiter
	PreLogin    *limits.PreLogin // tracks connections that have not logged in; shared with the client port
	Pool        *fanout.Pool     // writes to the streams
	IdleWatcher *idle.Watcher    // watches idle streams
	Logger      *slog.Logger

	// Running counts the server's goroutines and connections. It must also count the relay's goroutines, because each
	// side starts goroutines of the other.
	Running *sync.WaitGroup
}

// Server serves the webhook port: webhook posts, room streams and published pages.
type Server struct {
	opts       Options
	ctx        context.Context // ends when the router shuts down
	http       http.Server
	dayIndexes dayIndexes // maps dates to records, for each published room
	draining   atomic.Bool

	mu        cond.Mutex
	open      int                // number of connections awaiting a response, plus one while the listener is open
	responses map[netip.Addr]int // number of responses in progress, by client address

	readersMu contain.Mutex
	readers   map[*streamReader]struct{}
}

// New creates a Server that works until ctx ends. Nothing runs until Start is called.
func New(ctx context.Context, opts Options) *Server {
	s := &Server{opts: opts, ctx: ctx, responses: map[netip.Addr]int{}, readers: map[*streamReader]struct{}{}}
	rooms := webhookRooms{s, &deliveryIndexes{indexes: map[[2]string]*deliveryIndex{}}}
	posts := webhook.New(ctx, webhook.Options{Names: opts.Names, ReadNames: opts.RefreshAccounts, Rooms: rooms, Go: opts.Running.Go, Logger: opts.Logger})
	mux := http.NewServeMux()
	mux.Handle("POST /", posts)
	mux.Handle("PUT /", posts)
	mux.HandleFunc("GET /rooms/{room}", s.readRoom)
	pages := s.limitPerAddress((&pageHandler{s, make(chan struct{}, maxPages)}).ServeHTTP)
	mux.HandleFunc("GET /pages/{room}", pages)
	mux.HandleFunc("GET /pages/{room}/{which}", pages)
	mux.HandleFunc("GET /pages/style.css", serveStyle)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Allow", "POST, PUT")
		http.Error(w, "nothing to read here: rooms are at /rooms/ROOM, and published ones at /pages/ROOM. To post, use the URL that px webhook create prints: curl -d TEXT URL", http.StatusMethodNotAllowed)
	})
	protocols := &http.Protocols{}
	protocols.SetHTTP1(true) // HTTP/1 only, because streams hijack their connections
	s.http.Handler = contain.Handler(s.rejectCrossOrigin(withCleanPaths(mux)))
	s.http.Protocols, s.http.ConnState = protocols, s.trackConn
	s.http.ReadTimeout, s.http.MaxHeaderBytes = readTimeout, 16<<10
	s.http.ConnContext = withConn
	s.http.ErrorLog = redact.ErrorLog(s.opts.Logger)
	// With keep-alive, a webhook request could arrive on an idle connection just as shutdown closes it.
	s.http.SetKeepAlivesEnabled(false)
	if s.opts.TLS != nil {
		s.http.TLSConfig = s.opts.TLS.Clone()
	}
	return s
}

// withCleanPaths serves a path such as //hook/SECRET, which results from a base URL that ends with a slash. ServeMux
// would redirect it, and most webhook senders treat a redirect as success. Requests for web pages are still redirected,
// because their links are relative.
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

// Start serves requests in the background until the listener is closed.
func (s *Server) Start() {
	if s.opts.Listener == nil {
		return
	}
	s.logExposure()
	s.addOpenConns(1)
	s.opts.Running.Go(func() {
		defer s.addOpenConns(-1)
		serve := s.http.Serve
		if s.http.TLSConfig != nil {
			serve = func(ln net.Listener) error { return s.http.ServeTLS(ln, "", "") }
		}
		if err := serve(limitListener{s.opts.Listener, s}); !errors.Is(err, net.ErrClosed) && !errors.Is(err, http.ErrServerClosed) {
			s.opts.Logger.Error("the webhook listener failed", "err", err)
		}
	})
}

// Close closes the listener and all connections except streams.
func (s *Server) Close() error { return s.http.Close() }

// isPrivate reports whether the server is private. It refreshes the settings before it returns true, because the caller
// then rejects a request.
func (s *Server) isPrivate(ctx context.Context) bool {
	if s.opts.Names.Private() {
		s.opts.RefreshAccounts(ctx)
	}
	return s.opts.Names.Private()
}

// logExposure tells the operator what the port serves without a token. It is often the only port that is open to the
// Internet.
func (s *Server) logExposure() {
	if s.opts.Names.Private() {
		return
	}
	addr := s.opts.Listener.Addr()
	if !s.opts.AnonymousRead() {
		s.opts.Logger.Info("the webhook port serves published pages to anyone; all other requests to read or post require a token", "addr", addr.String())
		return
	}
	level := slog.LevelWarn
	if tcp, is := addr.(*net.TCPAddr); is && tcp.IP.IsLoopback() {
		level = slog.LevelInfo
	}
	s.opts.Logger.Log(s.ctx, level, "anyone who reaches the webhook port can read every public room without a token; "+
		"px config set anonymous-read off prevents that", "addr", addr.String())
}

// addOpenConns adjusts the count of open connections and wakes Drain.
func (s *Server) addOpenConns(by int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open += by
	s.mu.Broadcast()
}

// trackConn is the http.Server.ConnState callback.
func (s *Server) trackConn(nc net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.opts.Running.Add(1)
		s.addOpenConns(1)
	case http.StateHijacked:
		s.addOpenConns(-1)
	case http.StateClosed:
		s.addOpenConns(-1)
		s.releaseHTTPConn(nc)
	}
}

// releaseHTTPConn frees the connection-limit slot of a closed connection, and stops the router's shutdown from waiting
// for that connection. Code that hijacks a connection must call it after closing the connection.
func (s *Server) releaseHTTPConn(nc net.Conn) {
	if _, isForwarded := nc.(forwardedConn); !isForwarded {
		s.opts.Limiter.Free(nc.RemoteAddr())
	}
	s.opts.Running.Done()
}

// Drain stops accepting webhook requests and waits for those in flight, because most senders never retry. Call
// it during shutdown, while the shards still serve. http.Server.Shutdown is not used because it would drop a request
// that is still being read.
func (s *Server) Drain() {
	s.draining.Store(true)
	if s.opts.Listener != nil {
		s.opts.Listener.Close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	if !s.mu.Await(ctx, drainTimeout, func() bool { return s.open == 0 }) {
		s.opts.Logger.Warn("aborted webhook requests that did not finish in time")
	}
}

// limitListener accepts HTTP connections within the connection limits of the process.
type limitListener struct {
	net.Listener
	server *Server
}

func (l limitListener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil || l.server.opts.Limiter.Accept(nc, l.server.opts.PreLogin, true, l.server.opts.Logger) {
			return nc, err
		}
	}
}

// limitPerAddress rejects a request if its address has too many responses in progress. Clients that never read could
// otherwise exhaust the router's memory.
func (s *Server) limitPerAddress(answer http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		at, _ := netip.ParseAddrPort(req.RemoteAddr) // cannot fail: net/http has formatted the address
		from := s.opts.Limiter.CountedAddr(net.TCPAddrFromAddrPort(at))
		if !s.acquireResponseSlot(from) {
			w.Header().Set("Retry-After", "1")
			http.Error(w, "your IP address has too many requests in progress; finish reading their responses, then try again", http.StatusServiceUnavailable)
			return
		}
		defer s.releaseResponseSlot(from)
		answer(w, req)
	}
}

// acquireResponseSlot counts a response to an address, or returns false at the limit. The zero Addr is not limited.
func (s *Server) acquireResponseSlot(to netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if to.IsValid() && s.responses[to] >= maxResponsesPerAddr {
		return false
	}
	s.responses[to]++
	return true
}

// releaseResponseSlot undoes acquireResponseSlot.
func (s *Server) releaseResponseSlot(to netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.responses[to]--; s.responses[to] == 0 {
		delete(s.responses, to)
	}
}

// rejectCrossOrigin rejects the requests that a web page can make its visitors' browsers send: cross-origin posts,
// and reads through DNS rebinding.
func (s *Server) rejectCrossOrigin(next http.Handler) http.Handler {
	posts := http.NewCrossOriginProtection()
	posts.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "a web page cannot post here: cross-origin browser requests are rejected; post from a server or a script", http.StatusForbidden)
	}))
	guarded := posts.Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		reads := req.Method == http.MethodGet || req.Method == http.MethodHead
		if reads && req.TLS == nil && !isForwarded(req) && !s.isOurHost(req.Host) {
			http.Error(w, "this router is not configured for the host "+req.Host+": start it with --webhook-url http://"+req.Host, http.StatusForbidden)
			return
		}
		guarded.ServeHTTP(w, req)
	})
}

// isOurHost reports whether a request's Host can refer to this router. It prevents DNS rebinding, in which a site
// points its own name at the router to become same-origin with it. IP addresses and names without a dot cannot belong
// to a site on the Internet. With TLS, the certificate makes this check unnecessary.
func (s *Server) isOurHost(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	_, err := netip.ParseAddr(name)
	ours, urlErr := url.Parse(s.opts.URL)
	return err == nil || !strings.Contains(name, ".") || urlErr == nil && strings.EqualFold(name, ours.Hostname())
}
