// Package sqlitelog implements roomlog.Log with one SQLite file per partition,
// in a directory shared by the shards of a single host. For several hosts, use
// jetstreamlog. Start with log.go, then append.go.
//
//	cluster.json         the directory's identity, fingerprint, version and cluster
//	inventory/017        an empty file: partition 17 must have a database; see inventory.go
//	partitions/017.db    owner record, rooms and records of partition 17
//	partitions.mounted   exists if partitions/ is a separate disk
//	roll/<boot>.json     heartbeat registry: one entry per node, written only by that node
//
// Other programs may read the files:
//
//	sqlite3 -readonly partitions/017.db 'SELECT r.name, key & 0xFFFFFFFFFF AS seq,
//	    user, content FROM records JOIN rooms r ON r.id = key >> 40'
//
// Never open them by other means inside a process that runs a shard: closing
// any descriptor of the -shm file drops the process's POSIX locks.
//
// # Appends and locks
//
// Log.Append takes the partition file's write lock, checks the epoch in the owner
// record, inserts the records and commits, all in one short transaction. No lock is
// held between appends, because a suspended process keeps its locks. If a process is
// suspended inside a transaction, or while it holds one of SQLite's other exclusive
// locks, then on Linux BlockedError identifies it and End can kill it.
//
// One goroutine checkpoints changed files and closes idle ones until Close.
//
// # Durability
//
// By default, every append is synced, survives a power failure, and leaves the write-ahead log within 10 seconds
// (checkpoint.go). With Sync "normal",
// each partition keeps at least everything up to its last checkpoint (one per second) or
// synced write. Only the newest transactions are lost, so there are no gaps. The
// directory's identity, new epochs and new rooms are always synced. Cut, Release and the
// heartbeat registry never are: retention repeats a Cut, and no node survives a power failure.
//
// # Damage
//
// Each record has checksums (checksum.go), and each read checks for gaps (damage.go). Readers get stand-ins for damaged
// records (stand_ins.go). The health check reads all records once a day, and corrects the tables of rooms and settings,
// which have no checksums (verify_settings.go). repair.go rebuilds a damaged file.
//
// # Erasure
//
// SQLite overwrites the old text of changed and truncated records (secure_delete),
// except for copies left behind when it moved records between pages. Erase deletes the
// text of closed rooms and then removes those copies with VACUUM. Space freed by Cut
// is reused; if most of a file is free, Erase shrinks it.
//
// # Hosts and copies
//
// Only one host may use a directory, whatever the file system, because SQLite indexes
// the newest records in shared memory. Open rejects known network file systems, and a
// registry with a live node on another host. Containers on one host count as one host.
//
// A copy of the directory is a separate cluster: copy_detection.go gives it a new identity.
// repeated_copy.go makes a copy on top of an earlier copy complete.
package sqlitelog
