// Package tlsconn adds optional TLS to protocol connections. With a nil *tls.Config, its functions leave connections
// unencrypted. Start with server_handshake.go and client_handshake.go.
//
// Serve is the accept loop. Accept and Client perform the server and client handshakes, with a timeout. Certificate
// and Authorities reload their files when those change. Error explains a configuration problem in one sentence.
//
// TLS authenticates only the server. Clients have no certificates, and authenticate with tickets; see package comms.
package tlsconn
