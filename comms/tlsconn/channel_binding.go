package tlsconn

import (
	"crypto/tls"
	"net"

	"positivity-exchange/comms/wsconn"
)

// Binding returns the channel binding of a TLS connection, which only its two ends know, or nil for a plaintext
// connection. Clients sign it so that a login cannot be replayed on another connection. It fails for TLS 1.2 without
// Extended Master Secret, where a man in the middle can give two connections the same value.
//
// A connection to a gateway's URL is bound to that URL instead.
func Binding(nc net.Conn) ([]byte, error) {
	if c, ok := nc.(*wsconn.Conn); ok {
		return c.Binding(), nil
	}
	c, ok := nc.(interface{ ConnectionState() tls.ConnectionState })
	if !ok {
		return nil, nil
	}
	state := c.ConnectionState()
	return state.ExportKeyingMaterial("EXPORTER-positivity-exchange-login", nil, 32)
}
