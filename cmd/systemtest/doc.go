// Package systemtest tests the px binary from the outside: every command with real processes, the client in a real
// terminal, killed nodes, power cuts and full disks. It contains only tests. Tests of the internals of package main are
// in cmd/px.
//
// TestMain builds px once. Test files are named for the command or feature that they cover. The shared helpers are in:
//
//   - main_test.go: the binary, and the switch for long tests.
//   - process_test.go: starting px, and waiting for conditions.
//   - shared_test.go: a cluster that many tests use at the same time.
//   - scripted_test.go: a private cluster for tests that run many commands.
//   - fake_test.go: a fake server.
//   - terminal_test.go: the client in tmux.
package systemtest
