// Package chattest provides a fake cluster for the tests of the clients: one Server that acts as both router and
// shard, on a loopback port or on in-memory pipes. It checks no permissions, and is not for production code. Read
// fake_server.go first.
package chattest
