// Package sshd is the SSH gateway, for users who have not installed px. It runs the terminal client in this
// process for interactive sessions, and a few px commands for scripts. It provides no shell, file transfer or
// forwarding.
//
// An SSH client sends a username and offers public keys. The gateway asks a router for the account's keys and accepts
// one of those, or the first key if the name is unregistered. Once the client has proven that it has the private key,
// package gateway vouches for that key at every login to the cluster. The lookup only selects among the offered keys;
// the routers decide who owns the name.
//
// # Files
//
// Start with server.go.
//
//   - server.go: accepts connections and shuts down.
//   - auth_rules.go: the authentication rules, without I/O.
//   - auth_callbacks.go: applies those rules to an SSH handshake.
//   - session.go: handles SSH requests after authentication.
//   - hostkey.go: the host key that all gateways of a cluster share.
//   - lineterminal.go: echo and line editing for terminals in line mode.
package sshd
