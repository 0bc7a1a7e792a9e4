package roomlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/comms"
)

// The four answers to a write are nil (it is stored), ErrFenced, ErrRefused and
// ErrUnknown; implementations wrap them with the cause.
var (
	// ErrFenced: the partition's epoch is not the writer's any more. Nothing was stored.
	ErrFenced = errors.New("fenced: the partition has another owner")
	// ErrRefused: nothing was stored (disk full, busy, too large). May be tried again.
	ErrRefused = errors.New("refused by the room log")
	// ErrUnknown: it may be stored or not. The owner acquires again and reads the
	// heads before it numbers or answers anything.
	ErrUnknown = errors.New("the room log did not answer: outcome unknown")
	// ErrNoAnswer, always with one of the two above: the log was not reached, or its
	// servers did not answer in time. They may do so later.
	ErrNoAnswer = errors.New("no answer in time")
	// ErrLostEnd, always with ErrRefused: the log has lost records that it had
	// acknowledged, so rooms end before what their owner knows. The owner acquires
	// again, so that new records have another epoch than the lost ones, and reads all.
	ErrLostEnd = errors.New("the room log has lost its end")

	// ErrDamaged: what is stored of a partition cannot be read until a person repairs
	// it. Trying again does not help.
	ErrDamaged = errors.New("what is stored is damaged")

	ErrConflict   = errors.New("the owner record has changed")      // Acquire: compare-and-set lost
	ErrNoRoom     = errors.New("no such room")                      // Head, Read, ReadBack
	ErrRoomExists = errors.New("the room exists")                   // Append of KindCreated
	ErrNameTaken  = errors.New("the name is taken by a newer boot") // Beat: another, newer boot has the name
)

// Kind says what a record is. Unknown kinds are kept and skipped.
type Kind uint8

// Kinds written today. Numbers are stored: append-only.
const (
	KindCreated Kind = 0 // creation, sequence 0; Content is the description
	KindMessage Kind = 1
	KindTopic   Kind = 2 // Content is the new description
	KindSet     Kind = 3 // Content is made by SetContent and sets a fact about the room
	KindName    Kind = 4 // the same about a person's name, in the room accounts.Room alone
	KindChanged Kind = 5 // edited or deleted message, or one with reactions; see Record.WithText
	KindAnswer  Kind = 6 // message that answers another; Content is made by comms.JoinContent, with comms.Answer.Fields
)

// Versions of what is stored. A log of a version that a program does not know refuses it.
const (
	VersionFirst  = 1 // has no records of newer kinds than KindTopic, and none that are Own
	VersionFacts  = 2 // may have them; that of new logs
	VersionCuts   = 3 // may have rooms without their oldest records: see AllowCuts
	NewestVersion = VersionCuts
)

// Record is one entry of a room.
type Record struct {
	Room    string
	Seq     uint64 // 1, 2, 3 ... within the room, whatever the kind; creation is 0
	Epoch   uint64 // of the ownership that wrote it; set by Append
	Kind    Kind
	Own     bool   `json:",omitempty"` // the author had shown the key of the name; only logs of VersionFacts have such records
	User    string // author
	ID      string // client message id
	Time    int64  // owner's clock, Unix milliseconds
	Content string
}

// OnlySets reports whether Append applies the record's fact or description without storing the record.
func (r *Record) OnlySets() bool { return r.Seq == 0 && (r.Kind == KindSet || r.Kind == KindTopic) }

// RoomInfo is what a room's records say about the room.
type RoomInfo struct {
	Name        string
	Description string            // of the newest topic record, else of the creation
	Facts       map[string]string // newest value of each key that KindSet records have set, without those taken away; nil if there are none. The caller may change the map
	First       uint64            // sequence of the oldest record that is left; 0: nothing was cut
}

// Position is the newest record of a room.
type Position struct {
	Seq   uint64
	Epoch uint64
}

// Process identifies one member process's life. Several members may share one
// operating system process (px up).
type Process struct {
	Name   string    `json:"name"` // stable name
	Boot   string    `json:"boot"` // sorts by start time
	Role   string    `json:"role"` // "shard" or "router"
	Client string    `json:"client"`
	OS     OSProcess `json:"os"`
	Alone  bool      `json:"alone"` // the operating system process runs shards alone: it may be ended by force

	// Newest version of what is stored that the process can use; 0 stands for VersionFirst.
	Version int `json:"version,omitempty"`
}

// OSProcess names an operating system process, even after its number is used again.
// Fields that are not known are zero. Two can be compared only if Kernel and PIDNS are
// equal and known.
type OSProcess struct {
	Kernel string `json:"kernel"` // boot id of the kernel
	PIDNS  string `json:"pidns"`  // PID namespace
	PID    int    `json:"pid"`
	Start  uint64 `json:"start"` // start time in clock ticks since the kernel's boot
}

// Entry is one process's line on the roll.
type Entry struct {
	Process
	Beat  uint64 `json:"beat"`            // changes with every heartbeat
	Wants []int  `json:"wants,omitempty"` // partitions whose living holder this process cannot reach
}

// Owner is a partition's owner record. That of a partition never used is the zero Owner
// (epoch 0).
type Owner struct {
	Epoch    uint64
	Name     string // stable name of the holder
	Boot     string // boot id of the holder
	Addr     string // client address of the holder
	Released bool   // given up; Next* and Handover are then set by the last holder
	NextName string // stable name of the shard that agreed to take it; may be empty
	NextAddr string
	Handover []byte // opaque to the log; of the epoch that released, at most 256 KiB
}

// Release says how a partition is given up.
type Release struct {
	NextName string
	NextAddr string
	Handover []byte
}

// BlockedError says that a write cannot go on, because a process was stopped inside its
// own transaction on the partition. Not even a read can, if that process was stopped
// while it recovered the file after a crash, or closed it. It wraps ErrRefused.
type BlockedError struct {
	Partition int
	OS        OSProcess     // the process that holds the lock; zero if it cannot be known
	For       time.Duration // how long the same process has been seen holding it; if OS is zero, how long the lock could not be had
}

func (e *BlockedError) Error() string {
	if e.OS.PID == 0 {
		return fmt.Sprintf("partition %d: write lock held for %s by a process that is not known here", e.Partition, e.For)
	}
	return fmt.Sprintf("partition %d: write lock held by process %d for %s", e.Partition, e.OS.PID, e.For)
}

func (e *BlockedError) Unwrap() error { return ErrRefused }

// Log is one process's access to the room log. All methods are safe for
// concurrent use; writes of one partition come from its owner's one committer.
// Every call returns soon: it never waits without bound for another process.
type Log interface {
	// Identity names this log for ever; members of a cluster must agree on it.
	Identity() string
	// Version returns the version of what is stored. New logs have VersionFacts.
	Version(ctx context.Context) (int, error)
	// SetVersion changes it. From then on no program can open the log that does not know
	// the version; those that have it open go on.
	SetVersion(ctx context.Context, version int) error

	// Register puts p on the roll under its boot id. It does not look at other
	// boots of the name: the caller decides with Entries, before and after.
	Register(ctx context.Context, p Process) error
	// Beat renews the entry of boot and states what it wants. ErrNameTaken if
	// the roll has a newer boot under the same stable name. It returns the roll
	// as it read it for that: Entries, of a moment within the call.
	Beat(ctx context.Context, boot string, wants []int) ([]Entry, error)
	// Strike removes the entry of boot.
	Strike(ctx context.Context, boot string) error
	// Entries reads the whole roll. Damaged or foreign entries are skipped.
	Entries(ctx context.Context) ([]Entry, error)

	// Owner reads a partition's owner record (zero if never used). It does not
	// create anything.
	Owner(ctx context.Context, partition int) (Owner, error)
	// Acquire makes `to` the holder under to.Epoch, mostly of NewEpoch, or from.Epoch+1
	// if that is higher, if the record still equals `from` in Epoch, Boot and Released;
	// ErrConflict otherwise. The write is synced to disk before it returns. The release
	// fields of `to` are ignored. A *BlockedError names the process in the way.
	Acquire(ctx context.Context, partition int, from, to Owner) (Owner, error)
	// Release gives the partition up if it is still held under epoch.
	Release(ctx context.Context, partition int, epoch uint64, r Release) error
	// Append stores all records in one transaction, or none, if the partition
	// is held under epoch. The caller numbers; KindCreated makes its room. Records of
	// KindCreated, KindSet, KindName and KindChanged are synced to disk before it returns, unless
	// they OnlyReact.
	//
	// A KindChanged record whose sequence the room has already replaces that record. Its other
	// fields, Epoch included, are those of the record that it replaces. There must be a new
	// record of the room in the same call. If the room was cut since, and the replaced record removed, it is ignored.
	//
	// An import has rooms that were cut: their first records may have any number in the call that
	// makes the room. KindSet and KindTopic records with sequence 0 are not stored, and only set their fact or the
	// description: see Record.OnlySets.
	Append(ctx context.Context, partition int, epoch uint64, records []Record) error

	// Cut removes the records of a room whose sequences are lower than before, but never the newest
	// one, whose number the room goes on from. The creation, the description and the facts stay. It
	// works in steps, so that appends wait for some 20 ms at most. After an error it may be called
	// again, and goes on. Nothing finds the records from then on. Erase, which is due then, gives
	// their space back. While AllowCuts refuses, so does it.
	Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error
	// Erase overwrites in the files what replaced records said, so that nobody finds it there
	// any more. The same happens to closed rooms: Record.WithoutText and LastingFacts say what stays of their
	// records, their descriptions are empty, and comms.FactClosed is ClosedErased then. The
	// partition's owner calls it in a quiet moment: appends wait meanwhile, for seconds if the
	// partition is large. If there is nothing to erase, it returns soon. It may be called again
	// after any error.
	Erase(ctx context.Context, partition int, epoch uint64) error
	// HasUnerased reports whether Erase would have something to do. No ownership is needed.
	HasUnerased(ctx context.Context, partition int) (bool, error)

	// Head returns the newest position of a room, its description and its facts. ErrNoRoom.
	Head(ctx context.Context, partition int, room string) (Position, RoomInfo, error)
	// Creation returns the record that made a room. Its text is empty if that was erased.
	Creation(ctx context.Context, partition int, room string) (Record, error)
	// Read returns records with Seq >= from in ascending order, beginning with the first one that is
	// left if the room was cut; at most limit of them and about maxBytes of content (at least one record if there is one).
	Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]Record, error)
	// ReadBack returns the newest records with Seq < before, in ascending order.
	ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]Record, error)
	// Search finds the newest records of a room that have a text. When ctx ends, it does so
	// soon, too.
	Search(ctx context.Context, partition int, room string, q Search) (Found, error)
	// Rooms lists rooms by name, beginning after the name `after`. No ownership is
	// needed; a partition never used has no rooms.
	Rooms(ctx context.Context, partition int, after string, limit int) ([]RoomInfo, error)

	// CloseIdle closes what the log keeps open for a partition (files, connections).
	// The next use opens it again.
	CloseIdle(partition int)
	// Close closes everything. It waits for calls under way.
	Close() error
}

// FileUser is implemented by logs that keep files open for each partition in use.
type FileUser interface {
	// FilesOfPartition is how many file descriptors one takes.
	FilesOfPartition() int
}

// FilesOfPartition returns how many file descriptors a partition in use takes.
func FilesOfPartition(log Log) int {
	if l, ok := log.(FileUser); ok {
		return l.FilesOfPartition()
	}
	return 0
}

// Forcer is implemented by logs that can end a process stopped inside its
// transaction. The caller has made sure that every member in that process is
// gone and that it runs shards alone.
type Forcer interface {
	// End ends the process that b names, if it still is that process and still
	// holds the lock, and returns once the lock is free.
	End(ctx context.Context, b *BlockedError) error
}

// Checker is implemented by logs that can find out whether a shard could serve from them.
type Checker interface {
	// CheckWritable tries quickly what a shard needs, without changing what is stored. Its
	// error names the cause and what to do. A full log is no error: shards wait for space.
	CheckWritable(ctx context.Context) error
}

// Health is what a log can tell of its store.
type Health struct {
	Faults          []comms.Fault // what keeps rooms from taking messages, or soon will
	Stuck           bool          // no room that has messages can be written to; if none has any, none can take a first one
	MissingReplicas int           // copies of the rooms that do not answer
	DiskFree        uint64        // bytes free on the disk that has the rooms
	DiskSize        uint64        // bytes of that disk; 0: neither is known
}

// Inspector is implemented by logs that can find out while they are in use what is wrong
// with their store.
type Inspector interface {
	// Inspect is called every few seconds. It changes nothing that is stored.
	Inspect(ctx context.Context) Health
}
