// Package systemtest tests the px binary from the outside: every command with real processes, the client in a real
// terminal, killed nodes, power cuts and full disks. It contains only tests. Tests of the internals of package main are
// in cmd/px.
//
// TestMain builds px once. Test files are named for the command or feature that they cover. The general helpers are in:
//
//   - main_test.go: the binary, and the selection of tests.
//   - process_test.go: starts and stops servers.
//   - command_test.go: runs commands to completion.
//   - sdk_test.go: connects clients through the SDK.
//   - wait_test.go: waits for conditions.
//   - net_test.go: free ports, raw connections and HTTP requests.
//   - shared_cluster_test.go: a cluster that many tests use concurrently.
//   - scripted_cluster_test.go: a private cluster for tests that run many commands.
//   - fake_server_test.go: a fake router and shard.
//   - terminal_test.go: the client in tmux.
package systemtest
