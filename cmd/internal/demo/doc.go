// Package demo runs a cluster that is there to be attacked: shards as processes of their own, simulated people who talk
// in many rooms, and a host in #demo that kills, freezes, drains and adds shards when anybody says so there. The screen and
// the flags are not its job, and neither are the promises: package checker has those, as for the fault tests.
//
// "kill s2" walked through. The host's session reads it, parse makes it a command, and it waits for its turn. decide says
// what is to be done, or why not. The host has the crowd begin the pulse, and kills the process. It waits until the people
// have found all rooms where the table of the remaining shards has them, and until all their messages are acknowledged.
// Then a new session reads every room back, and the checker looks there for each acknowledged message. The figures make
// an outcome, and the host says its words.
//
// The pulse is how the pause of #demo is measured, where people say little. While a command is carried out, they send
// a message every 5 ms in a room of the same partition, which is stored, paused and moved together with #demo. The pause is
// the longest time that one of these has waited for its acknowledgement.
//
// A demo may run for days: every two minutes the host checks without a command, and the checker forgets what the check
// before has read back. Rooms keep what is said for an hour.
//
// Files: command.go, listener.go, rules.go, placement.go and words.go are pure. rooms.go has the rooms and what simulated people say,
// crowd.go those people, check.go the read-back. cluster.go starts processes, and place_unix.go sees to it that nothing
// is left of them. host.go takes commands and answers, fault.go carries them out, and demo.go begins and ends it all.
//
// Goroutines: Run has one for the talk and one that reads the host's events, and carries out commands itself, with one more
// for the pulse. Each person and each process has a reader. All have ended when Close returns.
package demo
