// Package transfer exports all rooms of a log to a file and imports them into an
// empty log, for backups and for migration between SQLite and JetStream. It does not
// merge logs. Start with export.go and import.go. appender.go lets other importers add
// records to a used log.
//
// ExportFile counts the rooms and records and writes the header. For each partition it
// then reads every room up to its current head, merges the rooms and writes
// their lines. Import appends the records to the new log under their original epochs,
// reads each partition back, and compares its hash with the file's.
//
// An import runs one goroutine for heartbeats, and several that finish the partitions
// without rooms. All end before it returns.
//
// # File format
//
// The file is UTF-8 JSON Lines. The first key of each object gives its type:
//
//	{"px_export":2,"log":"3f…","partitions":271,"rooms":100,"records":200000}
//	{"room":"go","partition":17,"epoch":3,"description":"gophers","creator":"ada","created":1764021200000}
//	{"room":"tea","partition":17,"epoch":3,"description":"","first":1501,"facts":{"role.ada":"owner"}}
//	{"seq":1,"in":"go","epoch":3,"kind":1,"user":"ada","id":"x-1","time":1764021300000,"content":"hi"}
//	{"end":17,"rooms":1,"records":1,"sha256":"…"}
//	{"total":true,"rooms":100,"records":200000,"sha256":"…"}
//
// The header has the log's version, which is also the format version, its identity,
// the number of partitions, and the numbers of rooms and records when the export began.
// Those are estimates, because users keep posting. Partitions follow in ascending
// order, omitting those without rooms. Within a partition, lines are ordered by epoch,
// room and sequence, so that an import can store each epoch's records under that epoch.
//
// A room's line precedes its first record, and has the topic ("description") as of its
// last record in the file. It also has the creator, the creation time and, if it
// differs, the initial topic. Older versions ignore these three, and the hash excludes
// them. For a truncated room, the line also has the first sequence and the facts,
// because the records that set them may be gone.
//
// # Hashes
//
// The hashes do not depend on the file's encoding, so two logs are equal if their
// hashes are. Numbers are unsigned varints (time is signed), and strings are a length
// followed by the bytes:
//
//	room       SHA-256 over each record: seq, epoch, kind, user, id, time, content
//	partition  SHA-256 over each room by name: name, description, number of records, the room's 32 bytes
//	total      SHA-256 over each partition with rooms: its number, its 32 bytes
//
// # Damage
//
// An export writes a message by px in place of each lost record, and omits a partition
// whose rooms cannot be listed. The last line then has "incomplete":true. See salvage.go.
//
// # Resuming
//
// An export writes FILE.part and renames it at the end. When restarted, it keeps the
// complete partitions in that file, up to the first that has since changed in the log,
// so the result has everything that was stored when it restarted. It resumes in the
// same way if a room is truncated while being read.
//
// An import stores whole batches, and releases a partition only after verifying it.
// When restarted with the same file, it stores what is missing. Until it finishes, the
// log's version includes roomlog.Importing, so that no shard serves a partial import.
// AbortImport aborts an import and keeps what was loaded.
//
// # Epochs
//
// Records keep their epochs. The import leaves every partition, including those absent
// from the export, under a new epoch: see roomlog.NewEpoch.
package transfer
