// Package jetstreamlog is the room log on NATS JetStream, for shards on many
// machines: what SQLite files in a shared directory are to one machine, streams
// replicated by Raft are to several.
//
// For a cluster named px there are a stream for the roll and a few for the
// records, to which the partitions are dealt out:
//
//	stream px-roll      subjects px-roll.<boot>: one entry per living process
//	stream px-records-K subjects px.<partition>.> of partitions K, K+8, K+16 ...
//
//	px.17._owner        the owner record, JSON; the newest alone is kept
//	px.17._taken        changes with an acquire from a holder that wrote; the newest alone is kept
//	px.17.<room>        the room's records, the creation first
//	px.17.<room>.topic  its description; the newest counts
//	px.17.<room>.facts  the facts about it, JSON; the newest counts
//	px.17.<room>.m.2.1234  record 1234, which was changed after it was stored, or stood in
//	                    one message with such a record; 2 is 1234/500
//	px.17.<room>.begins where the room begins since it was cut, in a header, and its creation
//	px.17._unerased     which changed records' former texts are still in the servers' files, and which rooms were cut
//
// Other programs may read the streams: nats stream view px-records-1. A message holds
// the records of one append and room, a line of JSON each; the headers Px-Seq and
// Px-Last have the first's and last's sequence, Px-Epoch the epoch.
//
// Only px may write: a room whose subject has a message without these headers cannot
// be read any more. Where others use the same NATS account, let px alone publish to
// px.> and px-roll.>.
//
// # An append
//
// Log.Append locks the partition's state, in which prepareWrite finds the stream
// sequence of the partition's newest message. It packs the records by room into
// messages, puts that sequence on them as their expectation, and publishes them. The
// answer has the stream sequence that the next write expects.
//
// # One writer
//
// Every write of a partition, the owner record's included, carries the stream
// sequence of the partition's newest message (Nats-Expected-Last-Subject-Sequence
// for the filter px.17.>, always that one string: while one write is in flight
// the leader refuses the next of the same string). A take-over is such a write,
// so it makes whatever the deposed owner sends afterwards stale, a copy that
// arrives late included. More than one message is an atomic batch (ADR-50), a
// single one a plain publish. NATS has such batches since 2.12.0, and since 2.12.1
// it accepts that of a take-over.
//
// A write without an answer is sent again under the same expectation: it enters
// once or not at all. If the partition then has a newer message that is not our own,
// the outcome cannot be known: ErrUnknown.
//
// # Reading
//
// Owner records, heads and the roll's end are read from a stream's leader, pages
// of a room from any replica: a page counts only if it is gap-free and reaches
// as far as the head that the leader named, otherwise another replica is asked.
// There is no index by sequence: a record is found by interpolation over
// next-by-subject, from the places where earlier pages ended. What a leader says of
// owner records counts only while it hears from a majority.
//
// # Erasing
//
// A changed record is stored a second time, under a subject of its own, and readers take
// that one. Erase then stores all records singly that stood in one message with it, and has
// the servers overwrite that message. Servers that replicate may also have it in their Raft
// log, which they shorten every few minutes. Streams of px's first release refuse it (DenyDelete).
// Of a closed room, Erase changes all records first.
//
// Cut only stores where a room begins. Erase then has the servers purge the older messages, one subject at a time. In a
// full stream Cut purges them itself, before it stores anything.
//
// # Goroutines
//
// The package starts none. Those of the NATS client run until Close.
//
// # What is lost when
//
// What is acknowledged is on a majority of the stream's replicas. NATS servers
// write it through to the disk every 2 minutes unless their configuration says
// sync_interval: always, so a power cut of a majority at once can lose an end
// that was acknowledged. The owner notices with its next append (ErrLostEnd), and
// readers are told (history_cut). Options.Sync "full" demands that every server syncs
// always, and looks at their monitoring ports.
package jetstreamlog
