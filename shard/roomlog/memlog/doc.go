// Package memlog implements roomlog.Log in memory, for tests only. Simulated processes share a Store, each through
// its own Log, which a test can disconnect or make lose responses. It passes the same conformance suite as the
// durable logs. Start with memlog.go.
//
// Every method locks the Store with Log.lock, which fails if the Log is disconnected, and then reads or changes the
// maps. There are no goroutines.
package memlog
