// Package simuser simulates users who chat through px's SDK while the cluster changes. What
// they do and observe goes into a checker.History, which verifies the cluster's guarantees.
// Read user_session.go first.
//
//	ada := &simuser.Person{Name: "ada", Connect: connect, History: history, Reads: true}
//	err := ada.Enter(ctx, "lobby")
//	ada.PostLoop(ctx, "lobby", simuser.Schedule{Every: time.Second}, rng) // until ctx is done
//	ada.Leave()
//
// It uses only the clock of package time and the random sources passed to it, so it also runs
// on a simulated clock.
//
// It is not meant for benchmarks. Package stress is the load generator for those: it drives
// thousands of sessions as cheaply as possible, but fails when a room moves.
package simuser
