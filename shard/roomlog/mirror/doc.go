// Package mirror copies a log that is in use into another, so that a cluster can change its storage with only a short
// pause. Package transfer does the same through a file, for a cluster that may be down meanwhile. Start with mirror.go.
//
// The shards write through a Tracker, which notes the rooms and records that change. Each Mirror.Pass handles what was
// noted since the previous one, partition by partition:
//
//  1. It appends the missing records, in the order of their epochs (copy_records.go).
//  2. It reads back every block of records that is new or has changed, and compares it with the source. This also finds
//     the records that edits, deletions and reactions have replaced, and copies them again (verify_room.go).
//  3. It truncates the rooms as retention has truncated the source, and corrects their topics and settings.
//
// The pass then copies new files, and reads them back too (copy_files.go).
//
// When passes have become short, the caller stops the shards and calls Mirror.Finish, which has little left to do.
//
// # Resuming
//
// The package stores no state of its own. After a restart, the first pass compares everything that the target has with
// the source. Records cannot be removed from the end of a room, so if the source has lost records that were already
// copied, as in a power failure, Pass returns ErrDiverged and the caller must start over with an empty target.
//
// # Other processes
//
// A Tracker sees only the writes of its own process. A pass therefore takes every partition that another process has
// owned last, which fences that process, and compares the whole partition.
//
// # Hashes
//
// Finish returns a hash of the target as it was read back. Hash computes the same from any log, without relying on a
// Tracker. Unlike the hash of an export, it covers room settings and creation records, and can be updated block by
// block. It excludes the text of closed rooms, which each log erases in its own time.
//
// Pass and Finish use several goroutines, which end before they return.
package mirror
