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
	"positivity-exchange/router/hooks"
)

const (
	sentWithin  = 10 * time.Second // that a tool has for sending a request; package hooks extends it for slow uploads
	answeredAll = 5 * time.Second  // that FinishTools waits for answers

	maxAnswers = 50 // to one address at the same time, of those that take memory until they are read
)

// toolServer answers tools, which post into rooms and read them by HTTP.
type toolServer struct {
	http.Server
	router *Router

	mu      guard
	open    int                // connections without an answer, and one more while new ones are accepted
	answers map[netip.Addr]int // that fairly counts, by address
}

func newToolServer(r *Router) *toolServer {
	rooms := toolRooms{r, &deliveryIndexes{indexes: map[[2]string]*deliveryIndex{}}}
	posts := hooks.New(r.ctx, hooks.Options{Names: r.opts.Names, ReadNames: r.readNames, Rooms: rooms, Go: r.wg.Go, Logger: r.logger})
	mux := http.NewServeMux()
	mux.Handle("POST /", posts)
	mux.Handle("PUT /", posts)
	mux.HandleFunc("GET /rooms/{room}", r.readRoom)
	pages := r.fairly((&published{r, make(chan struct{}, maxPages)}).ServeHTTP)
	mux.HandleFunc("GET /pages/{room}", pages)
	mux.HandleFunc("GET /pages/{room}/{which}", pages)
	mux.HandleFunc("GET /pages/style.css", serveStyle)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Allow", "POST, PUT")
		http.Error(w, "nothing to read here: rooms are at /rooms/ROOM, and published ones at /pages/ROOM. Tools post to the address that px hook prints: curl -d TEXT ADDRESS", http.StatusMethodNotAllowed)
	})
	protocols := &http.Protocols{}
	protocols.SetHTTP1(true) // alone: a reader's connection is taken out of the server
	s := &toolServer{router: r, answers: map[netip.Addr]int{}}
	s.Handler, s.Protocols, s.ConnState = r.refusePages(withCleanPaths(mux)), protocols, s.follow
	s.ReadTimeout, s.MaxHeaderBytes = sentWithin, 16<<10
	s.ErrorLog = redact.ErrorLog(r.logger)
	s.SetKeepAlivesEnabled(false) // else a post could come just as its connection is closed at a stop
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

// start answers tools until the listener is closed.
func (s *toolServer) start() {
	s.logExposure()
	s.count(1)
	s.router.wg.Go(func() {
		defer s.count(-1)
		serve := s.Serve
		if s.TLSConfig != nil {
			serve = func(ln net.Listener) error { return s.ServeTLS(ln, "", "") }
		}
		if err := serve(toolListener{s.router.opts.Hooks, s.router}); !errors.Is(err, net.ErrClosed) && !errors.Is(err, http.ErrServerClosed) {
			s.router.logger.Error("tools are not served any more", "err", err)
		}
	})
}

// logExposure tells the operator what the port serves without a token. It is often the only port that is open to the Internet.
func (s *toolServer) logExposure() {
	r := s.router
	addr := r.opts.Hooks.Addr()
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

// count changes open.
func (s *toolServer) count(by int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open += by
	s.mu.change()
}

// follow notes what becomes of a connection.
func (s *toolServer) follow(nc net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.router.wg.Add(1)
		s.count(1)
	case http.StateHijacked:
		s.count(-1)
	case http.StateClosed:
		s.count(-1)
		s.router.toolGone(nc)
	}
}

// toolGone gives the place of a closed connection back, for whose end Run waits. Who takes a connection out of the
// server, by http.Hijacker, calls it in the end.
func (r *Router) toolGone(nc net.Conn) {
	r.places.Free(nc.RemoteAddr())
	r.wg.Done()
}

// FinishTools takes no more requests of tools, and waits until those that have come are answered: most tools never
// repeat one. Call it at a stop, while the shards still serve. http.Server.Shutdown would give no answer to a request
// that is still being read.
func (r *Router) FinishTools() {
	if r.tools == nil {
		return
	}
	r.opts.Hooks.Close() //nolint:errcheck // it may be closed
	ctx, cancel := context.WithTimeout(context.Background(), answeredAll)
	defer cancel()
	if !r.tools.mu.await(ctx, answeredAll, func() bool { return r.tools.open == 0 }) {
		r.logger.Warn("some requests of tools get no answer, since they take too long")
	}
}

// toolListener takes connections of tools as long as the process has places for them.
type toolListener struct {
	net.Listener
	router *Router
}

func (l toolListener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil || l.router.places.Accept(nc, l.router.lobby, true, l.router.logger) {
			return nc, err
		}
	}
}

// fairly answers with a function, unless somebody at the same address has yet to read too many answers: those who take
// none would use up the memory for all.
func (r *Router) fairly(answer http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		at, _ := netip.ParseAddrPort(req.RemoteAddr) //nolint:errcheck // the server has written it
		from := r.places.Source(net.TCPAddrFromAddrPort(at))
		if !r.tools.begin(from) {
			w.Header().Set("Retry-After", "1")
			http.Error(w, "too many answers are on their way to your address; read them first", http.StatusServiceUnavailable)
			return
		}
		defer r.tools.end(from)
		answer(w, req)
	}
}

// begin counts an answer to an address. It returns false if there are too many; the zero Addr has no limits.
func (s *toolServer) begin(to netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if to.IsValid() && s.answers[to] >= maxAnswers {
		return false
	}
	s.answers[to]++
	return true
}

// end takes begin back.
func (s *toolServer) end(to netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.answers[to]--; s.answers[to] == 0 {
		delete(s.answers, to)
	}
}

// refusePages refuses what web pages have their readers' browsers send.
func (r *Router) refusePages(next http.Handler) http.Handler {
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

// isOurHost tells whether a request's Host can be this router. A page could have its own name lead to the
// router's address, and would then be one of the router's to the browser. Names without a dot are nobody's
// on the Internet, and with TLS the certificate decides.
func (r *Router) isOurHost(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	_, err := netip.ParseAddr(name)
	ours, urlErr := url.Parse(r.opts.HooksURL)
	return err == nil || !strings.Contains(name, ".") || urlErr == nil && strings.EqualFold(name, ours.Hostname())
}
