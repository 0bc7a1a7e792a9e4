package httpapi

import (
	"context"
	"net"
	"net/http"
)

// ServeForwarded serves, in the background, a request that a gateway has received. It calls accept for the connection,
// which the caller has counted toward the limits. After Drain, it only returns false.
func (s *Server) ServeForwarded(accept func() net.Conn) bool {
	s.addOpenConns(1) // Count the request first, so that Drain cannot miss it.
	defer s.addOpenConns(-1)
	if s.draining.Load() {
		return false
	}
	s.http.Serve(&oneConnListener{forwardedConn{accept()}}) //nolint:errcheck // fails at the second Accept
	return true
}

// forwardedConn marks a connection from ServeForwarded.
type forwardedConn struct{ net.Conn }

// connKey is the context key of a request's connection.
type connKey struct{}

func withConn(ctx context.Context, nc net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, nc)
}

// isForwarded reports whether a request came through a gateway, which has checked its Host.
func isForwarded(req *http.Request) bool {
	_, is := req.Context().Value(connKey{}).(forwardedConn)
	return is
}

// oneConnListener accepts a single connection.
type oneConnListener struct{ next net.Conn }

func (l *oneConnListener) Close() error   { return nil }
func (l *oneConnListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l *oneConnListener) Accept() (net.Conn, error) {
	nc := l.next
	if nc == nil {
		return nil, net.ErrClosed
	}
	l.next = nil
	return nc, nil
}
