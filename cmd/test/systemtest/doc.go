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
//
// # Dependable tests
//
// A failed test is never retried, because it may have found a race in px. Run scripts/flakes on each new system test.
//   - A helper that starts servers or needs privileges calls testlevel.System(t).
//   - Wait for a condition with testwait.Until, never for a time. A wait fails after three minutes, except in soak
//     tests.
//   - Listen on port 0. If the address must be known beforehand, use testport, which is safe across processes.
//   - If a test requires a program, add it to .ci/install. Without it, skip the test with the error of exec.LookPath or
//     with "PROGRAM is not installed", which fails the CI run.
//   - Reduce an enumeration that takes a second of CPU time with testlevel.Size, and make a test that takes minutes a
//     soak test. Describe a test's environment variables in its comment.
//   - After a change of the input, a storage format or an area in .ci/extended.txt, run scripts/release-check extended.
//
// # Browser and input tests
//
// The browser tests use Chromium. One short scenario also runs in firefox-esr, and as a soak test in WebKit, which
// requires the Debian packages webkit2gtk-driver and xvfb. Other soak tests require gitea and restic.
//
// Only changePlace in client/web/static/place.js changes the page's room or thread. A new shortcut or navigating button
// requires a row in cmd/test/systemtest/web_place_test.go, which follows it with text: online, on a stalled link and
// offline.
//
// The tests agree to the page's confirmation dialog automatically, unless they set window.answersItself.
//
// The random user operates the web client over a bad link. For a new control, add an action to userActions in
// cmd/test/systemtest/random_user_actions_test.go.
//
// The careless user checks what Enter does in both clients. For a new way to change rooms or to name a message, add
// an episode to cmd/test/systemtest/careless_episodes_test.go.
//
//	PX_SYSTEM=1 PX_USER_SEEDS="$(seq 20)" go test ./cmd/test/systemtest -run TestCarelessUserInTerminal
//	PX_LONG=1 PX_USER_SEEDS="$(seq 6)" go test ./cmd/test/systemtest -run LongWebCarelessUser
//
// The differential tests (differential_test.go) check that the same keys have the same effect at any latency. A
// failing test prints the shortest sequence that it finds; add that, with its outcome, to
// TestKeysOverABadLinkInTerminal or TestLongKeysInAStallInPage. If a dialog's handler in the page depends on the
// server's response, it must call defers in type_ahead.js. Add steps that use its control to generatePageSteps.
//
//	PX_SYSTEM=1 PX_LONG=1 PX_USER_SEEDS="$(seq 20)" go test -v ./cmd/test/systemtest -run KeysAtRandom
//
// The tests of pending actions enumerate sequences of messages, changes and bans, with one fault at each position.
// .ci/run actions plays a sample; PX_SOAK=1 and -run SoakTriples play all triples. The rules are in
// client/state/pending/actions.go.
package systemtest
