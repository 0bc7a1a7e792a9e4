package roomlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/comms"
)

// A write returns nil if it was stored, and otherwise ErrFenced, ErrRefused or ErrUnknown, wrapped with the cause.
var (
	// ErrFenced means that the writer's epoch is no longer current. Nothing was stored.
	ErrFenced = errors.New("fenced: the partition has another owner")
	// ErrRefused means that nothing was stored (disk full, busy, too large). The write may be retried.
	ErrRefused = errors.New("refused by the room log")
	// ErrUnknown means that the write may or may not have been stored. The owner must acquire the partition again and
	// read the room heads before it assigns sequences or replies.
	ErrUnknown = errors.New("the room log did not answer: outcome unknown")
	// ErrNoAnswer accompanies ErrRefused or ErrUnknown if storage was unreachable or timed out. It may recover later.
	ErrNoAnswer = errors.New("no answer in time")
	// ErrLostEnd accompanies ErrRefused if the log has lost acknowledged records, so that rooms end earlier than
	// their owner expects. The owner must acquire the partition again, to give new records a different epoch from the
	// lost ones, and reload its rooms.
	ErrLostEnd = errors.New("the room log has lost its end")

	// ErrDamaged means that a partition's data is unreadable until an operator repairs it. Retrying does not help.
	ErrDamaged = errors.New("what is stored is damaged")

	ErrConflict   = errors.New("the owner record has changed")      // Acquire lost the compare-and-set
	ErrNoRoom     = errors.New("no such room")                      // from Head, Read and ReadBack
	ErrRoomExists = errors.New("the room exists")                   // from Append of KindCreated
	ErrNameTaken  = errors.New("the name is taken by a newer boot") // from Beat: a newer process has the node name
)

// Kind is the type of a record. Readers keep and skip unknown kinds.
type Kind uint8

// Record kinds. The numbers are stored, so never change or reuse one.
const (
	KindCreated Kind = 0 // room creation, sequence 0; Content is the initial topic
	KindMessage Kind = 1
	KindTopic   Kind = 2 // Content is the new topic
	KindSet     Kind = 3 // sets a fact about the room; see SetContent
	KindName    Kind = 4 // changes an account; only in accounts.Room
	KindChanged Kind = 5 // edited or deleted message, or one with reactions; see Record.WithText
	KindAnswer  Kind = 6 // reply; Content is comms.JoinContent of the text and comms.Answer.Fields
)

// Storage format versions. A program refuses to open a log whose version it does not support.
const (
	VersionFirst  = 1 // no kinds after KindTopic, and no records with Own set
	VersionFacts  = 2 // all kinds and Own; the version of new logs
	VersionCuts   = 3 // rooms may be truncated; see AllowCuts
	NewestVersion = VersionCuts
)

// Record is one entry of a room.
type Record struct {
	Room    string
	Seq     uint64 // 1, 2, 3 ... within the room, across all kinds; creation is 0
	Epoch   uint64 // ownership epoch of the writer; set by Append
	Kind    Kind
	Own     bool   `json:",omitempty"` // the author was authenticated; requires VersionFacts
	User    string // author
	ID      string // client message id
	Time    int64  // partition owner's clock, Unix milliseconds
	Content string
}

// OnlySets reports whether Append applies the record's fact or description without storing the record.
func (r *Record) OnlySets() bool { return r.Seq == 0 && (r.Kind == KindSet || r.Kind == KindTopic) }

// RoomInfo is the state of a room, derived from its records.
type RoomInfo struct {
	Name        string
	Description string            // the current topic
	Facts       map[string]string // current value of each fact; nil if none; the caller may modify it
	First       uint64            // sequence of the oldest remaining record; 0 if never truncated
}

// Position identifies the newest record of a room.
type Position struct {
	Seq   uint64
	Epoch uint64
}

// Process identifies one run of a node. Several nodes may share one operating system process, as in px up.
type Process struct {
	Name   string    `json:"name"` // node name, stable across restarts
	Boot   string    `json:"boot"` // ID of this run; sorts by start time
	Role   string    `json:"role"` // "shard" or "router"
	Client string    `json:"client"`
	OS     OSProcess `json:"os"`
	Alone  bool      `json:"alone"` // the OS process runs only shards, so it may be killed

	// Version is the newest storage format that the node supports; 0 means VersionFirst.
	Version int `json:"version,omitempty"`
}

// OSProcess identifies an operating system process, even after its PID is reused. Unknown fields are zero. Two values
// are comparable only if Kernel and PIDNS are known and equal.
type OSProcess struct {
	Kernel string `json:"kernel"` // boot id of the kernel
	PIDNS  string `json:"pidns"`  // PID namespace
	PID    int    `json:"pid"`
	Start  uint64 `json:"start"` // start time in clock ticks since the kernel's boot
}

// Entry is one node's entry in the heartbeat registry.
type Entry struct {
	Process
	Beat  uint64 `json:"beat"`            // changes with every heartbeat
	Wants []int  `json:"wants,omitempty"` // partitions whose live owner this node cannot reach
}

// Owner is a partition's owner record. An unused partition has the zero Owner, with epoch 0.
type Owner struct {
	Epoch    uint64
	Name     string // the owner's node name
	Boot     string // the owner's Process.Boot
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

// BlockedError reports that a write is blocked because another process was suspended inside a transaction on the
// partition. Reads are blocked too if that process was suspended while recovering or closing the file. It wraps
// ErrRefused.
type BlockedError struct {
	Partition int
	OS        OSProcess     // the process that holds the lock; zero if unknown
	For       time.Duration // how long OS has held the lock or, if OS is zero, how long it was unavailable
}

func (e *BlockedError) Error() string {
	if e.OS.PID == 0 {
		return fmt.Sprintf("partition %d: write lock held for %s by a process that is not known here", e.Partition, e.For)
	}
	return fmt.Sprintf("partition %d: write lock held by process %d for %s", e.Partition, e.OS.PID, e.For)
}

func (e *BlockedError) Unwrap() error { return ErrRefused }

// Log is one process's handle to storage. All methods are safe for concurrent use, but each partition is written by a
// single goroutine of its owner. No method waits indefinitely for another process.
type Log interface {
	// Identity returns the log's permanent ID. All nodes of a cluster must see the same one.
	Identity() string
	// Version returns the storage format version. New logs have VersionFacts.
	Version(ctx context.Context) (int, error)
	// SetVersion changes the storage format version. Programs that do not support it can no longer open the log, but
	// those that already have it open continue.
	SetVersion(ctx context.Context, version int) error

	// Register adds p to the heartbeat registry under its boot ID. It does not check for other entries with the same
	// node name: the caller does that with Entries, before and after.
	Register(ctx context.Context, p Process) error
	// Beat records a heartbeat for boot and sets its Entry.Wants. It returns the whole registry as read during the
	// call, or ErrNameTaken if the registry has a newer boot ID under the same node name.
	Beat(ctx context.Context, boot string, wants []int) ([]Entry, error)
	// Strike removes the entry of boot from the heartbeat registry.
	Strike(ctx context.Context, boot string) error
	// Entries reads the whole heartbeat registry. It skips damaged and foreign entries.
	Entries(ctx context.Context) ([]Entry, error)

	// Owner reads a partition's owner record (zero if never used). It does not
	// create anything.
	Owner(ctx context.Context, partition int) (Owner, error)
	// Acquire makes to the owner if the owner record still equals from in Epoch, Boot and Released, and returns
	// ErrConflict otherwise. The new epoch is the higher of to.Epoch, usually from NewEpoch, and from.Epoch+1. The
	// release fields of to are ignored. The write is synced to disk before Acquire returns. A *BlockedError
	// identifies a process that blocks it.
	Acquire(ctx context.Context, partition int, from, to Owner) (Owner, error)
	// Release gives the partition up if it is still held under epoch.
	Release(ctx context.Context, partition int, epoch uint64, r Release) error
	// Append atomically stores records if the partition is held under epoch. The caller assigns the sequences. A
	// KindCreated record creates its room. Records of KindCreated, KindSet, KindName and KindChanged are synced to
	// disk before Append returns, unless OnlyReact is true for them.
	//
	// A KindChanged record with an existing sequence replaces that record. Its other fields, including Epoch, must be
	// those of the replaced record, and the same call must add a new record to the room. The replacement is ignored
	// if Cut has already removed the original.
	//
	// To support importing truncated rooms, the first record may have any sequence in the call that creates the room.
	// KindSet and KindTopic records with sequence 0 are not stored, and only set their fact or the topic: see
	// Record.OnlySets.
	Append(ctx context.Context, partition int, epoch uint64, records []Record) error

	// Cut truncates a room by removing its records with sequences below before. It always keeps the newest record,
	// from which numbering continues, as well as the creation record, topic and facts. Removed records are no longer
	// readable, and the next Erase frees their space. Cut works in steps, so that appends wait about 20 ms at most,
	// and resumes if called again after an error. It fails if AllowCuts does.
	Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error
	// Erase overwrites the former text of replaced records on disk, so that it cannot be recovered. It also erases
	// closed rooms: Record.WithoutText and LastingFacts define what remains, their topics become empty, and
	// comms.FactClosed becomes ClosedErased. The partition owner calls it when idle, because it blocks appends, for
	// seconds in a large partition. It returns quickly if there is nothing to erase, and may be retried after any
	// error.
	Erase(ctx context.Context, partition int, epoch uint64) error
	// HasUnerased reports whether Erase would have something to do. No ownership is needed.
	HasUnerased(ctx context.Context, partition int) (bool, error)

	// Head returns a room's newest position, topic and facts, or ErrNoRoom.
	Head(ctx context.Context, partition int, room string) (Position, RoomInfo, error)
	// Creation returns the record that created a room. Its text is empty if it was erased.
	Creation(ctx context.Context, partition int, room string) (Record, error)
	// Read returns records with Seq >= from in ascending order, skipping any that Cut has removed. It returns at most
	// limit records and about maxBytes of content, but at least one record if any exists.
	Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]Record, error)
	// ReadBack returns the newest records with Seq < before, in ascending order.
	ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]Record, error)
	// Search finds the newest records of a room that contain a text. It returns promptly when ctx is cancelled.
	Search(ctx context.Context, partition int, room string, q Search) (Found, error)
	// Rooms lists rooms by name, beginning after the name `after`. No ownership is
	// needed; a partition never used has no rooms.
	Rooms(ctx context.Context, partition int, after string, limit int) ([]RoomInfo, error)

	// CloseIdle closes a partition's files and connections. The next use reopens them.
	CloseIdle(partition int)
	// Close waits for calls in progress and releases all resources.
	Close() error
}

// FileUser is implemented by logs that keep files open for each partition in use.
type FileUser interface {
	// FilesOfPartition returns the number of file descriptors per open partition.
	FilesOfPartition() int
}

// FilesOfPartition returns the number of file descriptors that log needs per open partition.
func FilesOfPartition(log Log) int {
	if l, ok := log.(FileUser); ok {
		return l.FilesOfPartition()
	}
	return 0
}

// Forcer is implemented by logs that can kill a process that is suspended inside a transaction. The caller must first
// ensure that the process runs only shards, and that all of them are considered dead.
type Forcer interface {
	// End kills the process identified by b, if it is still the same process and still holds the lock. It returns
	// once the lock is free.
	End(ctx context.Context, b *BlockedError) error
}

// Checker is implemented by logs that can check whether a shard could use them.
type Checker interface {
	// CheckWritable quickly tests the operations that a shard needs, without changing stored data. Its error names
	// the cause and the fix. A full log is not an error, because shards wait for space.
	CheckWritable(ctx context.Context) error
}

// Health describes the condition of a log's underlying store.
type Health struct {
	Faults          []comms.Fault // problems that prevent writes, or soon will
	Stuck           bool          // no room with messages is writable or, if there are none, no room at all
	MissingReplicas int           // replicas that do not respond
	DiskFree        uint64        // free bytes on the data disk
	DiskSize        uint64        // size of the data disk in bytes; 0 if both figures are unknown
}

// Inspector is implemented by logs that can diagnose their store while in use.
type Inspector interface {
	// Inspect returns the store's health without changing stored data. It is called every few seconds.
	Inspect(ctx context.Context) Health
}
