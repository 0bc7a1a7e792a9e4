package transfer

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

// This file tells which cluster an export belongs to. No ID does that: an import creates storage with a new ID, a
// restore may change the secret, and unrelated clusters may share one. Records keep their epochs, however, and an epoch
// is the millisecond in which a shard acquired a partition. Two histories that share an epoch have a common origin.

// Contents describes an export.
type Contents struct {
	Newest  time.Time // the time of its newest record
	Records uint64
	Damaged bool // the export ended with an IncompleteError
	IsUsed  bool // it has an account or a message; see showsUse
	// Origin is the ID of the first record of accounts.Room, which is never truncated. It is empty if there is none.
	Origin   string
	Modified time.Time // the file's modification time; zero if the file cannot be opened

	storage string
	marks   map[historyMark]bool
	ends    map[string]roomEnd // by room
}

// roomEnd is the position of a room's last record.
type roomEnd struct {
	partition int
	roomlog.Position
	mark  historyMark
	first uint64 // the sequence of the room's oldest record
}

// historyMark is a moment in the history of a partition.
type historyMark struct {
	partition int
	at        uint64 // Unix milliseconds
}

// minTimeEpoch separates epochs that are times from those of the first release, which counted from 1 in every cluster.
const minTimeEpoch = 1e11

func markOf(partition int, r *roomlog.Record) historyMark {
	if r.Epoch < minTimeEpoch {
		return historyMark{partition, uint64(r.Time)}
	}
	return historyMark{partition, r.Epoch}
}

// StorageID returns the roomlog.Log.Identity of an export's source. It reads only the header, which may have any version.
// The result is empty if r does not begin with a header.
func StorageID(r io.Reader) string {
	line, err := newImportReader(r).next()
	if h, ok := line.(*header); ok && err == nil {
		return h.Log
	}
	return ""
}

// ReadContents reads the whole export at path. If that is truncated or invalid, it returns an error, and describes the
// part that precedes the error.
func ReadContents(path string, partitions int) (Contents, error) {
	f, err := os.Open(path)
	if err != nil {
		return Contents{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Contents{}, err
	}
	in := newImportReader(f)
	h, err := in.readHeader(partitions)
	c := Contents{
		Newest: time.UnixMilli(0), Modified: info.ModTime(),
		storage: h.Log, marks: map[historyMark]bool{}, ends: map[string]roomEnd{},
	}
	for partition := 0; err == nil; {
		var line any
		line, err = in.next()
		switch line := line.(type) {
		case *roomLine:
			partition = line.Partition
		case *recordLine:
			c.add(partition, line.record())
		case *totalLine:
			c.Damaged = line.Incomplete
			return c, nil
		}
	}
	return c, err
}

func (c *Contents) add(partition int, r *roomlog.Record) {
	c.Records++
	c.Newest = time.UnixMilli(max(c.Newest.UnixMilli(), r.Time))
	c.marks[markOf(partition, r)] = true
	first := cmp.Or(c.ends[r.Room].first, r.Seq)
	c.ends[r.Room] = roomEnd{partition, roomlog.Position{Seq: r.Seq, Epoch: r.Epoch}, markOf(partition, r), first}
	c.IsUsed = c.IsUsed || showsUse(r)
	if r.Room == accounts.Room && r.Seq == 1 {
		c.Origin = r.ID
	}
}

// showsUse reports whether a record is an account's or a room's, and not one of the settings that a new server stores.
func showsUse(r *roomlog.Record) bool {
	entry, _ := r.Name()
	return r.Room != accounts.Room || comms.CheckUserName(entry.Key) == nil
}

// IsUsed returns Contents.IsUsed for a cluster's storage. Unreadable storage counts as used.
func IsUsed(ctx context.Context, log roomlog.Log, partitions int) bool {
	for partition := range partitions {
		rooms, err := readersOf(ctx, log, partition)
		if err != nil {
			return true
		}
		for _, room := range rooms {
			for r, err := range roomlog.EachRecord(ctx, log, partition, room.info.Name, room.next) {
				if err != nil || showsUse(r) {
					return true
				}
			}
		}
	}
	return false
}

// IsContainedIn reports whether a cluster is known to have had all records of the export. That is false after the
// restore of an older export.
func (c Contents) IsContainedIn(ctx context.Context, log roomlog.Log) bool {
	for room, end := range c.ends {
		page, err := log.Read(roomlog.Strictly(ctx), end.partition, room, end.Seq, 1, pageBytes)
		if err != nil || len(page) == 0 {
			return false
		}
		if hasExpired := page[0].Seq > end.Seq; !hasExpired && page[0].Epoch != end.Epoch {
			return false
		}
	}
	return true
}

// Storage returns the StorageID of the export.
func (c Contents) Storage() string { return c.storage }

// Written returns how many records the rooms have ever had, including expired ones.
func (c Contents) Written() (records uint64) {
	for _, end := range c.ends {
		records += end.Seq
	}
	return records
}

// Continues reports whether c has the history of an intact export, and more. That makes c newer, whatever the dates are.
func (c Contents) Continues(other Contents) bool {
	for room, end := range other.ends {
		own := c.ends[room]
		isKnown := c.marks[end.mark] || own.first > end.Seq
		if own.Seq < end.Seq || !isKnown {
			return false
		}
	}
	return !other.Damaged && c.Written() > other.Written()
}

// IsRelated reports whether two exports are from one cluster, which may have been restored or migrated in between.
func (c Contents) IsRelated(other Contents) bool {
	for mark := range c.marks {
		if other.marks[mark] {
			return true
		}
	}
	return c.storage == other.storage
}

// IsRelatedToLog is like IsRelated, for a cluster's storage. It reads at most two records of each room, and skips
// damaged ones.
func (c Contents) IsRelatedToLog(ctx context.Context, log roomlog.Log, partitions int) (bool, error) {
	for partition := range partitions {
		rooms, err := readersOf(ctx, log, partition)
		if err != nil && !errors.Is(err, roomlog.ErrDamaged) {
			return false, err
		}
		for _, room := range rooms {
			for _, seq := range []uint64{room.next, max(room.next, room.head.Seq)} {
				var page []roomlog.Record
				err := retryRefused(ctx, func() (err error) {
					page, err = log.Read(ctx, partition, room.info.Name, seq, 1, pageBytes)
					return err
				})
				if err != nil && !errors.Is(err, roomlog.ErrDamaged) && !room.lacksEnd {
					return false, err
				}
				if len(page) > 0 && c.marks[markOf(partition, &page[0])] {
					return true, nil
				}
			}
		}
	}
	return c.storage == log.Identity(), nil
}
