// Package jetstreamlog implements roomlog.Log on NATS JetStream, for shards on
// several hosts. It does not run NATS servers; a single host can use sqlitelog
// instead. Start with log.go, then append.go and reader.go.
//
// A cluster named px has one stream for the heartbeat registry, and a few record
// streams over which the partitions are distributed:
//
//	stream px-roll         subjects px-roll.<boot>: one entry per node; px-roll._notice: see Log.Notify
//	stream px-records-K    subjects px.<partition>.> of partitions K, K+8, K+16 ...
//
//	px.17._owner           the owner record, as JSON; only the newest is kept
//	px.17._taken           written by a takeover from an owner that has appended, and by an append
//	                       without records; only the newest is kept
//	px.17.<room>           the room's records in packs, starting with the creation
//	px.17.<room>.topic     the topic; the newest message is current
//	px.17.<room>.facts     the facts, as JSON; the newest message is current
//	px.17.<room>.reads     read positions, which override those in an older .facts; see read_positions.go
//	px.17.<room>.m.2.1234  record 1234 as a single record, because it or another
//	                       record of its pack was changed; 2 is 1234/500
//	px.17.<room>.begins    truncation marker: the first sequence, in a header, and the creation record
//	px.17._wrote           ends a write that would end outside the narrow fence; only the newest is kept
//	px.17._unerased        changed records whose old text is still on disk, and truncated rooms
//
// In a long stream, a subject that keeps only its newest message may have older ones: see rollups.go.
//
// Other programs may read the streams: nats stream view px-records-1. A pack is a
// message with the records of one append for one room, one JSON line each. The
// headers Px-Seq and Px-Last give the first and last sequence, and Px-Epoch the epoch.
//
// Only px may write: a message without these headers makes its room unreadable. If
// the NATS account is shared, allow only px to publish to px.> and px-roll.>.
//
// # Appending
//
// Log.Append locks the partition's state, and prepareWrite finds the stream sequence
// of the partition's newest message. Append groups the records into packs and
// publishes them with that sequence as their expectation: the server stores them only
// if it is still the newest. The reply has the sequence for the next write to expect.
//
// # Fencing
//
// Every write to a partition, including the owner record, carries such an expectation
// (Nats-Expected-Last-Subject-Sequence for the filter px.17.> or, from storage version 4,
// px.17.*: see fence.go). All writers use the filter that the owner record
// selects, because the leader rejects a write only while another with the same
// filter is in flight. A takeover is such a write too, so it makes everything that the
// former owner sends afterwards stale, including delayed copies. A write of several
// messages is an atomic batch (ADR-50), and a single message is a plain publish. NATS
// has supported batches since 2.12.0, and the batch used for takeovers since 2.12.1.
//
// A write that gets no reply is resent with the same expectation, so it is stored at
// most once. If the partition then has a newer message, the writer looks for its own.
// If that cannot be determined, the result is ErrUnknown.
//
// # Reading
//
// Owner records, heads and the registry's last sequence are read from a stream's
// leader. History pages are read from any replica, and accepted only if they have no
// gaps and reach as far as the head that the leader reported; otherwise the read is
// retried. There is no index by record sequence, so a record is found by interpolation
// search with next-by-subject requests, starting from where earlier pages ended. Owner
// records are trusted only while the leader hears from a majority (see also suspensions.go).
// Frequent polls use a rejected publish instead of a read, which reaches fewer servers (poll.go).
//
// Those requests load every block that a room spans. Shards and bulk jobs therefore read
// from a cache that follows the stream (cache_reads.go, cache_follower.go), and use the
// streams only as a fallback. With embedded servers, only a stream's holders, the machines
// with a replica, cache it (cache_placement.go). Other processes send their queries to
// $PX.READ.1.<server> (cache_remote.go, cache_service.go). Appends and owner records never
// use a cache.
//
// # Erasing
//
// A changed record is stored again as a single record, under its own subject, which
// readers prefer. Erase then stores the other records of its pack as single records
// too, and makes the servers overwrite the pack. Replicated servers may also have the
// pack in their Raft log, which they compact every few minutes. Streams created by
// px's first release forbid erasure (DenyDelete). For a closed room, Erase first
// deletes every message. Versions that the current text merely extends stay
// (erase_versions.go), and the caller sets the pace (erase_deleted_text.go).
//
// Cut only stores a truncation marker. Erase then purges the older messages, one
// subject at a time. In a full stream, Cut purges them itself before storing anything.
//
// # Disk space
//
// Embedded servers report their free space (disk_reports.go), and messages and files
// are rejected before a disk is full (disk_space.go).
//
// # Goroutines
//
// Log.CacheReads starts one goroutine per stream, and a holder one for each query of another
// process. They and the NATS client's run until Close.
//
// # Durability
//
// An acknowledged write is on a majority of the stream's replicas. NATS servers sync
// to disk every 2 minutes unless configured with sync_interval: always, so a
// simultaneous power failure of a majority can lose the newest acknowledged writes.
// The owner detects that on its next append (ErrLostTail), and clients receive
// history_cut. Unless Options.Sync is "normal", px therefore verifies that setting on
// the servers' monitoring ports. Without it, px creates no streams, and reports a fault
// for existing ones.
package jetstreamlog
