// Command px is the whole of Positivity Exchange: shards, routers, the client, and
// the tools of operators and scripts. It holds flags, wiring, signals, exit codes
// and what commands print. The work is done elsewhere: cmd/internal/app runs members
// of a cluster, client/tui the screen, client the connections of all commands.
//
// A command walked through, px send: main turns signals into the end of a context
// and calls flagsFirst, so that flags may follow arguments. The command-line
// library parses them. checkFlags refuses values that can never be right, before
// anything is opened. The command's Action connects through a router and runs. Its
// error comes back to main, which prints it and chooses the exit code: 0 done,
// 1 failed, 2 a wrong command line, 130 interrupted.
//
// Files: serve.go, up.go and demo.go have the commands that run a cluster, client.go and plain.go the chat client,
// send.go, tail.go, direct.go and search.go scripts' commands, change.go edit and delete, react.go reactions, private.go
// what these do in private rooms, operate.go the commands that ask a running cluster (rooms, create, where, status,
// drain), top.go its live view, again.go the command that it shows beside a drained shard, people.go, devices.go and
// room.go names and rights, door.go, arrivals.go and raid.go who comes in and who is
// put out, audit.go what operators have done, hook.go what lets tools speak, ssh.go and visitor.go people who come over
// ssh, secret.go and secretmembers.go the cluster's new secret, transfer.go export and import, stress.go the load, manual.go
// the manual pages. operator.go speaks to shards with the cluster's secret.
//
// Goroutines: main's reads signals until the process ends. A command waits for those
// that it starts, but for reads of a terminal, which nothing can end.
package main
