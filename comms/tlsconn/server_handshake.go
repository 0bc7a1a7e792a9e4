package tlsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"positivity-exchange/comms"
)

// Accept performs the server side of the TLS handshake within comms.FrameTimeout, and returns the connection to use.
// If config is nil, it returns nc. On error it closes nc. A client that does not use TLS receives an error that names
// the server's role, "router" or "shard".
func Accept(ctx context.Context, nc net.Conn, config *tls.Config, role string) (net.Conn, error) {
	if config == nil {
		return nc, nil
	}
	stop := context.AfterFunc(ctx, func() { nc.Close() })
	defer stop()
	w := &capturingConn{Conn: nc}
	c := &Conn{tls.Server(w, config), w}
	err := nc.SetDeadline(time.Now().Add(comms.FrameTimeout))
	if err == nil {
		err = c.Handshake()
	}
	if err == nil {
		err = nc.SetDeadline(time.Time{})
	}
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		return c, nil
	}
	if isPlaintext(w, err) {
		rejectPlaintext(nc, role)
	}
	nc.Close()
	return nil, fmt.Errorf("TLS handshake with %s: %w", nc.RemoteAddr(), err)
}

// isPlaintext reports whether the handshake failed because the client does not use TLS. Such a client either sends
// other data first or, like legacy clients, waits for the server's greeting.
func isPlaintext(w *capturingConn, err error) bool {
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return header.Conn != nil
	}
	return errors.Is(err, os.ErrDeadlineExceeded) && !w.received
}

// rejectPlaintext sends an explanatory error to a client that does not use TLS. It then drains the client's input,
// because closing a socket with unread data resets the connection, and the error could be lost.
func rejectPlaintext(nc net.Conn, role string) {
	nc.SetDeadline(time.Now().Add(time.Second))
	e := comms.Error{Code: comms.CodeTLS, Message: "the " + role + " requires TLS: use --tls or --tls-ca"}
	if _, err := nc.Write(comms.AppendEvent(nil, e)); err != nil {
		return
	}
	if half, ok := nc.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
		io.Copy(io.Discard, io.LimitReader(nc, comms.MaxCommandFrame)) //nolint:errcheck // the error event has already been sent
	}
}
