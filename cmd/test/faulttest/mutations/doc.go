// Command mutations verifies that the fault test can fail. It injects one bug at a time into a
// copy of the source, runs the fault test, and prints which invariant caught the bug and after
// how many seconds. An uncaught bug is a gap in the test and makes the command fail. The
// simulation in package sim runs as a second detector.
//
//	scripts/mutations               # all
//	scripts/mutations -only dedup   # those whose name contains "dedup"
//
// The source tree is never modified. A mutation is a list of exact replacements (list.go), and
// the modified files are passed to the go command as an overlay. A replacement whose text does
// not occur exactly once is an error. This package's tests apply every mutation and, in
// CI, compile it, which keeps the list up to date.
//
// The unmodified source runs first as a control, because a test that fails there proves nothing.
//
// To add a mutation, name the bug, the replacement and the nemeses that expose it. If no nemesis
// does, a nemesis is missing.
package main
