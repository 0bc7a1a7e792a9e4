// Package demo runs a cluster for users to break. Shards are separate processes, simulated users post in many rooms,
// and a host bot in #demo kills, freezes, drains and adds shards on request. The package has no screen or flags, and
// leaves verification to package checker, as the fault tests do. Read demo.go first.
//
// When a user posts "kill s2", the host's session receives it, parse turns it into a command, and the command is
// queued. validateCommand validates it. The host starts the pulse and kills the process. It waits until the simulated
// users have found all rooms where the partition table of the remaining shards puts them, and until all their messages
// are acknowledged. A new session then reads every room back, and the checker looks for each acknowledged message. The
// host posts the resulting outcome.
//
// The pulse measures the pause of #demo, which has little traffic itself. While a command runs, the simulated users
// send a message every 5 ms to a room in the same partition, which is stored, paused and moved together with #demo.
// The pause is the longest time that one of these messages waited for its acknowledgement.
//
// A demo may run for days. Every two minutes the host runs a check without a command, and the checker forgets what
// the previous check read back. Rooms have a retention of one hour.
//
// command_parser.go, command_listener.go, command_validation.go, room_placement.go and bot_replies.go do no I/O.
// rooms.go defines the rooms and the simulated messages, simusers.go the simulated users, and verify_messages.go the
// read-back. cluster_processes.go starts processes, and workdir_unix.go ensures that they are cleaned up. host_bot.go
// receives commands and replies, and command_execution.go executes them.
//
// Run starts one goroutine for the traffic and one that reads the host's events. It executes commands itself, with
// one more goroutine for the pulse. Each simulated user and each process has a reader goroutine. All have exited when
// Close returns.
package demo
