package roomlog

import "context"

// Owner is a partition's owner record. An unused partition has the zero Owner, with epoch 0.
type Owner struct {
	Epoch    uint64
	Name     string // the owner's node name
	Boot     string // ID of the owner's current run (Process.Boot)
	Addr     string // the owner's client address
	Released bool   // the owner gave up the partition and set the fields below
	NextName string // the shard that agreed to take over; may be empty
	NextAddr string
	Handover []byte // state for the next owner; opaque to the log, at most 256 KiB
}

// Release is the information that an owner leaves for its successor when it gives up a partition.
type Release struct {
	NextName string
	NextAddr string
	Handover []byte
}

// Log is one process's handle to storage. All methods are safe for concurrent use, but each partition is written by a
// single goroutine of its owner. No method waits indefinitely for another process.
type Log interface {
	Registry
	Owners
	Writer
	Reader

	// Identity returns the log's permanent ID. All nodes of a cluster must see the same one.
	Identity() string
	// Version returns the storage format version. A newly created log has Version4.
	Version(ctx context.Context) (int, error)
	// SetVersion changes the storage format version. Programs that do not support it can no longer open the log, but
	// those that already have it open continue.
	SetVersion(ctx context.Context, version int) error

	// CloseIdle closes a partition's files and connections. The next use reopens them.
	CloseIdle(partition int)
	// Close waits for calls in progress and releases all resources.
	Close() error
}

// Registry is the heartbeat registry of a Log, which lists the running nodes.
type Registry interface {
	// Register adds p to the heartbeat registry under its boot ID. It does not check for other entries with the same
	// node name: the caller does that with Entries, before and after.
	Register(ctx context.Context, p Process) error
	// Beat records a heartbeat for the node with the given boot ID, and stores wants as its Entry.Wants. It returns
	// the whole registry as read during the call, or ErrNameTaken if the registry has a newer boot ID under the same
	// node name.
	Beat(ctx context.Context, boot string, wants []int) ([]Entry, error)
	// Renew records a heartbeat without wants, and reads no other entry. It returns the registry's notice, a value
	// that changes with each Notify, or ErrNameTaken if the node's entry was removed.
	Renew(ctx context.Context, boot string) (notice uint64, err error)
	// Notify changes the registry's notice, which asks all nodes to read the registry.
	Notify(ctx context.Context) error
	// Deregister removes the node with the given boot ID from the heartbeat registry.
	Deregister(ctx context.Context, boot string) error
	// Entries reads the whole heartbeat registry. It skips entries that are damaged or that this process may not
	// read.
	Entries(ctx context.Context) ([]Entry, error)
	// Entry reads the entry of the node with the given boot ID. found is false if Entries would not return it.
	Entry(ctx context.Context, boot string) (e Entry, found bool, err error)
}

// Owners is the part of a Log that records which shard owns each partition.
type Owners interface {
	// Owner reads a partition's owner record (zero if never used). It does not
	// create anything.
	Owner(ctx context.Context, partition int) (Owner, error)
	// Acquire replaces the partition's owner record with the record "to" if it still equals "from" in Epoch, Boot and
	// Released, and returns ErrConflict otherwise. The new epoch is the higher of to.Epoch, usually from NewEpoch,
	// and from.Epoch+1. The release fields of "to" are ignored. The write is synced to disk before Acquire returns. A
	// *BlockedError identifies a process that blocks the write.
	Acquire(ctx context.Context, partition int, from, to Owner) (Owner, error)
	// Release gives the partition up if it is still held under epoch.
	Release(ctx context.Context, partition int, epoch uint64, r Release) error
}

// Writer is the part of a Log with which a partition's owner stores and removes records.
type Writer interface {
	// Append atomically stores records if the partition is held under epoch. The caller assigns the sequences. A
	// KindCreated record creates its room. The records are synced to disk before Append returns. With SyncNormal,
	// that applies only if Record.NeedsSync is true for one of them, and IsReactionOnly is false.
	//
	// A KindChanged record with an existing sequence replaces that record. Its other fields, including Epoch, must be
	// those of the replaced record, and the same call must add a new record to the room. Only a copy to a log that
	// no shard uses may add that record separately. The replacement is ignored if Cut has already removed the original.
	//
	// To support importing truncated rooms, the first record may have any sequence in the call that creates the room.
	// KindSet and KindTopic records with sequence 0 are not stored, and only set their fact or the topic: see
	// Record.IsStateOnly.
	//
	// Without records, Append only confirms that the partition is held under epoch. Unlike the result of Owner, that is
	// never outdated, and neither are the reads that follow.
	Append(ctx context.Context, partition int, epoch uint64, records []Record) error

	// Cut truncates a room by removing its records with sequences below before. It always keeps the newest record,
	// from which numbering continues, as well as the creation record, topic and facts. Removed records are no longer
	// readable, and the next Erase frees their space. Cut works in steps, so that appends wait about 20 ms at most,
	// and resumes if called again after an error. It fails if CheckCut does.
	Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error
	// Erase overwrites the former text of replaced records on disk, so that it cannot be recovered. It also erases
	// closed rooms: Record.WithoutText and FactsAfterErase define what remains, their topics become empty, and
	// comms.FactClosed becomes ClosedErased. A version of a message may stay for as long as Record.Retains is true.
	// The partition owner calls Erase when idle, because it blocks appends, for seconds in a large partition. It returns
	// quickly if there is nothing to erase, and may be retried after any error. With a Pacer, it may take hours, during
	// which Cut may be called.
	Erase(ctx context.Context, partition int, epoch uint64) error
	// HasUnerased reports whether the partition has deleted text or truncated records for Erase to remove from disk.
	// The caller need not own the partition.
	HasUnerased(ctx context.Context, partition int) (bool, error)
}

// Reader is the part of a Log that reads rooms and their records.
type Reader interface {
	// Head returns a room's newest position, topic and settings (facts), or ErrNoRoom.
	Head(ctx context.Context, partition int, room string) (Position, RoomInfo, error)
	// Creation returns the record that created a room. Its text is empty if it was erased.
	Creation(ctx context.Context, partition int, room string) (Record, error)
	// Read returns records with Seq >= from in ascending order, skipping any that Cut has removed. It returns at most
	// limit records and about maxBytes of content, but at least one record if any exists. If any other record is
	// unreadable, it returns a StandIn in its place, or an error that wraps ErrDamaged, as do the other methods. See Strictly.
	Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]Record, error)
	// ReadBack returns the newest records with Seq < before, in ascending order.
	ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]Record, error)
	// Rooms lists rooms by name, beginning after the name `after`. No ownership is
	// needed; a partition never used has no rooms.
	Rooms(ctx context.Context, partition int, after string, limit int) ([]RoomInfo, error)
}
