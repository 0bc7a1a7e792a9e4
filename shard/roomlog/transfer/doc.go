// Package transfer copies all rooms from one room log to another through a file,
// either way: SQLite to JetStream, JetStream to SQLite, or a copy to keep.
//
// An export walked through: ExportFile counts rooms and records and writes the header.
// For each partition it reads every room up to its present head, merges them (walk) and
// writes their lines. Import reads the lines, appends the records to the new log under
// their old epochs, reads each partition back, and compares its hash with the file's.
//
// Goroutines: one renews the import's entry on the roll, and some end the partitions without
// rooms. They end with the import.
//
// # The file
//
// JSON lines, UTF-8, one object each, told apart by their first key:
//
//	{"px_export":2,"log":"3f…","partitions":271,"rooms":100,"records":200000}
//	{"room":"go","partition":17,"epoch":3,"description":"gophers","creator":"ada","created":1764021200000}
//	{"room":"tea","partition":17,"epoch":3,"description":"","first":1501,"facts":{"role.ada":"owner"}}
//	{"seq":1,"in":"go","epoch":3,"kind":1,"user":"ada","id":"x-1","time":1764021300000,"content":"hi"}
//	{"end":17,"rooms":1,"records":1,"sha256":"…"}
//	{"total":true,"rooms":100,"records":200000,"sha256":"…"}
//
// The first line names the version of the log, which is that of the format, the log's
// identity, the cluster's number of partitions, and the rooms and records when the export began (an
// estimate: people go on talking). Partitions follow in ascending order, those without
// rooms left out; within a partition lines are ordered by epoch, then room, then
// sequence, so that a reader can store each epoch's records under that epoch. A room's
// line comes before its first record and has the description as of its last one in the
// file. It also has the creator, the time of creation and, if it differs, the first description.
// Earlier versions ignore these three, and the hash leaves them out. If the room was cut, the line has
// the number of its first record, and its facts, since the records that have set them may be gone.
//
// # The hash
//
// It does not depend on the file's bytes, so two logs are equal if their hashes
// are. Numbers are unsigned varints (time a signed one), strings their length
// and their bytes:
//
//	room      SHA-256 over each record: seq, epoch, kind, user, id, time, content
//	partition SHA-256 over each room by name: name, description, number of records, the room's 32 bytes
//	total     SHA-256 over each partition with rooms: its number, its 32 bytes
//
// # Going on after an interruption
//
// An export writes FILE.part and renames it at the end. Started again it keeps the
// partitions that are whole in it, up to the first that has changed in the log since.
// So the file has all that was stored when the second start began. If a room is cut while
// it is read, the export goes on in the same way. An import stores
// whole batches, and releases a partition only after reading it back and comparing it.
// Started again with the same file it stores what is missing. Until it has ended, the log's version
// has roomlog.Importing, so that nobody serves half of the rooms. EndWithoutRest ends it as it is.
//
// # Epochs
//
// Records keep theirs. The import leaves all partitions, also those that the export has
// nothing of, under an epoch of their own: see roomlog.NewEpoch.
package transfer
