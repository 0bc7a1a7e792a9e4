// Package gateway is the SSH gateway, for users who have not installed px. It runs the terminal client in this
// process for interactive sessions, and a few px commands for scripts. It provides no shell, file transfer or
// forwarding.
//
// An SSH client sends a username and offers public keys. The gateway asks a router for the account's keys and accepts
// one of those, or the first key if the name is unregistered. Once the client has proven that it has the private key,
// the gateway vouches for that key at every login to the cluster (comms.Keys.Vouch). The routers still decide who
// owns the name, as for any other client; the gateway's lookup only selects among the offered keys.
//
// # Files
//
// Start with gateway.go.
//
//   - gateway.go: accepts connections and shuts down.
//   - identity.go: the authentication rules, without I/O.
//   - login.go: applies those rules to an SSH handshake.
//   - session.go: handles SSH requests after authentication.
//   - sessionlimit.go: limits concurrent sessions.
//   - hostkey.go: the host key that all gateways of a cluster share.
//   - lineterminal.go: echo and line editing for terminals in line mode.
package gateway
