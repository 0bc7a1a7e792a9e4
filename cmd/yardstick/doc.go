// Command yardstick benchmarks px, with its default settings, against two peers. NATS core delivers messages without
// storing them. JetStream, like px, syncs each message to disk first, so TMPDIR must be on a real disk. All get the same
// load from the same generator, alternately, on the same machine. Quote the ratios that it prints, because absolute
// times depend on the machine and its other load. The column "strangers" shows how many cores other programs used; if
// it is high, measure again. To load a running cluster, use px stress instead.
//
// Without a subcommand, yardstick compares px with both peers, and with another build of px if --against is set
// (compare_targets.go, which is the file to read first, and report.go). The subcommands measure what one profile on one
// server cannot show (scenario*.go).
//
// Each run starts fresh servers as separate processes (target_servers.go, process.go): px shards and a router with
// storage in a temporary directory, or NATS servers, which are further processes of this program (nats.go,
// jetstream.go). CPU time and memory are those of the shards; a separate router's are counted apart.
//
// This is a separate program so that px does not contain a NATS server.
package main
