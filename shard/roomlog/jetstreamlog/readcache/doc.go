// Package readcache holds the rooms of one JetStream stream on the local disk, indexed by room and sequence. NATS has no
// such index: to return a room's messages, it loads every 8 MB block between them. Start with cache.go.
//
// The caller adds the stream's messages in order. It never reports removals, because px stores a message's successor
// before it removes the message. The cache overwrites an item as soon as it has the successor.
//
// The package makes no requests and starts no goroutines. Any number of goroutines may read a Cache while none changes it.
//
// # Why not SQLite
//
// Every holder adds every message, in no order that a B-tree could use. Appending to one file costs far less, and deleted
// text has exactly one place, so erasing it needs no VACUUM.
package readcache
