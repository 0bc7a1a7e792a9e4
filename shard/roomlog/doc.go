// Package roomlog defines the storage contract. A log stores the records of all rooms, the owner record of every
// partition, and the heartbeat registry, which lists the running nodes. The owner record decides which shard owns a
// partition; gossip only decides which one should. Start with the Log interface in roomlog.go.
//
// A shard acquires a partition with Log.Acquire, which begins a new epoch. It assigns sequences to incoming messages
// and passes them to Log.Append with that epoch, which stores all or none of them. If the owner record has a
// different epoch by then, Append returns ErrFenced and the shard has lost the partition. If Append succeeds, the
// shard acknowledges the messages to their senders.
//
// The implementations are in subpackages: sqlitelog uses files on one host, jetstreamlog uses NATS streams, and
// memlog keeps everything in memory for tests. All must pass the suite in roomlogtest. Package transfer exports and
// imports logs, and package query reads accounts, the audit log and user data from them. This package starts no
// goroutines and does not deal with sessions or permissions.
package roomlog
