// Package limits protects a server from running out of file descriptors, some of which a shard's storage needs, and
// from abuse by a single address. It does not limit message rates. Start with connections.go.
//
// ConnLimiter counts all connections that a process has accepted, and rejects new clients before they use up the
// descriptors reserved for storage. Clients are rejected at their Hello rather than earlier, because nodes and
// operators use the same listener and must still be admitted.
//
// PreLogin limits the number and lifetime of connections that have not logged in, which means sending Hello or, for a
// legacy client, joining a room. A server calls Enter for each new connection, and Leave after its login. If there
// are too many, the oldest is closed.
//
// The per-address limits are in per_address.go. Operators can exempt addresses that many users share.
package limits
