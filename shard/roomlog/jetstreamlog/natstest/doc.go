// Package natstest runs NATS servers with JetStream, for tests only. Each server runs in its own process, a copy of
// the test binary, so that it can be suspended and killed like a real one.
//
// A test package must call Main first in its TestMain. Start and StartCluster make their caller a system test (see
// package testlevel). They reserve ports and start the test binary with the server's Config in its environment. In that
// process, Main runs the server instead of the tests and prints when it is ready. The server exits on Kill or Stop, or
// when the test process exits and thereby closes its standard input.
//
// The package starts no goroutines.
package natstest
