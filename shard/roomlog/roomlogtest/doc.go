// Package roomlogtest is the conformance suite for implementations of roomlog.Log, and is used only by tests. Most of
// it runs in one process. If several processes can share the log, it also starts real ones, and then suspends them,
// kills them and takes over their partitions. Start with roomlogtest.go.
//
// An implementation's test package calls Main from TestMain, and Test from a test. The suite starts the test binary
// again as a writer process, which Main detects.
//
// In testTakeovers, a writer appends as fast as it can and prints what was acknowledged. The test suspends or kills
// it at a random moment, acquires its partition and appends under the new epoch. A resumed writer must detect that it
// has lost the partition. Finally, the test compares the log's records with the writers' output.
//
// One goroutine reads the output of a bystander, a writer on another partition that takeovers must not disturb. The
// goroutine ends with that process.
package roomlogtest
