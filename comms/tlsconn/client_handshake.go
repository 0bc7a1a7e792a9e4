package tlsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wsconn"
)

// Dial connects to host:port over TCP and then calls Client. If addr is a gateway's URL, it calls wsconn.Dial instead,
// and the URL's scheme decides whether TLS is used.
func Dial(ctx context.Context, addr string, config *tls.Config, others ...string) (net.Conn, error) {
	if wsconn.IsURL(addr) {
		nc, err := wsconn.Dial(ctx, addr, config)
		if _, isCertificate := errors.AsType[*tls.CertificateVerificationError](err); isCertificate {
			err = explainHandshakeError(addr, err)
		}
		return nc, err
	}
	d := net.Dialer{Timeout: comms.DialTimeout}
	nc, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return Client(ctx, nc, addr, config, others...)
}

// Client performs the client side of the TLS handshake on nc, a connection to addr, within comms.DialTimeout, and
// returns the connection to use. If config is nil, it returns nc. On error it closes nc. The server's certificate
// must be valid for config.ServerName (by default the host of addr) or for one of others.
func Client(ctx context.Context, nc net.Conn, addr string, config *tls.Config, others ...string) (net.Conn, error) {
	if config == nil {
		return nc, nil
	}
	if config.ServerName == "" {
		host, _, err := net.SplitHostPort(addr)
		if err != nil {
			return nil, errors.Join(err, nc.Close())
		}
		config = config.Clone()
		config.ServerName = host
	}
	if len(others) > 0 {
		config = acceptingAnyOfHosts(config, append([]string{config.ServerName}, others...))
	}
	stop := context.AfterFunc(ctx, func() { nc.Close() })
	w := &capturingConn{Conn: nc}
	c := &Conn{tls.Client(w, config), w}
	err := nc.SetDeadline(time.Now().Add(comms.DialTimeout))
	if err == nil {
		err = c.Handshake()
	}
	if err == nil {
		err = nc.SetDeadline(time.Time{})
	}
	if !stop() {
		err = ctx.Err() // Canceling ctx closes nc, so report the cancellation as the cause.
	}
	if err != nil {
		nc.Close()
		return nil, explainHandshakeError(addr, err)
	}
	return c, nil
}
