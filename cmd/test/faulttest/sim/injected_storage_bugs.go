package sim

import (
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// Defect names a bug that is injected into storage to test that a run detects it.
type Defect string

// The defects. A run with suitable faults detects each of them.
const (
	AckBeforeAppend Defect = "ack-before-append"  // appends are acknowledged before they are stored
	NoFence         Defect = "no-fence"           // appends by former owners are stored at the end of the room
	SameEpoch       Defect = "same-epoch"         // an acquisition issues no new epoch
	OffByOne        Defect = "read-off-by-one"    // reads begin one record too late
	NoMemory        Defect = "no-memory"          // a new owner does not recognize duplicates of earlier messages
	SwappedRooms    Defect = "swapped-rooms"      // reads return another room's contents
	Twice           Defect = "stored-twice"       // some appends are stored twice
	FalseRefusal    Defect = "refused-but-stored" // some appends are rejected but stored
	LostAppend      Defect = "lost-append"        // some appends are acknowledged but not stored
)

var allDefects = []Defect{AckBeforeAppend, NoFence, SameEpoch, OffByOne, NoMemory, SwappedRooms, Twice, FalseRefusal, LostAppend}

// open opens the store for a process, with the defect injected.
func (d Defect) open(c *cluster) roomlog.Log {
	l := c.store.Open()
	if d == "" {
		return l
	}
	return &defectiveLog{Log: l, cluster: c, defect: d}
}

// defectiveLog is a room log with a Defect.
type defectiveLog struct {
	*memlog.Log
	cluster *cluster
	defect  Defect
	appends int
}

func (l *defectiveLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	o, err := l.Log.Owner(ctx, partition)
	if l.defect == SameEpoch {
		o.Epoch = min(o.Epoch, 1)
	}
	return o, err
}

// trueOwner returns the stored owner record, which Owner may falsify.
func (l *defectiveLog) trueOwner(partition int) roomlog.Owner {
	o, _ := l.Log.Owner(context.Background(), partition) // On error, the zero owner record is good enough.
	return o
}

func (l *defectiveLog) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	if l.defect == SameEpoch && from.Epoch == 1 {
		from.Epoch = l.trueOwner(partition).Epoch
	}
	o, err := l.Log.Acquire(ctx, partition, from, to)
	if l.defect == SameEpoch {
		o.Epoch = min(o.Epoch, 1)
	}
	return o, err
}

func (l *defectiveLog) Release(ctx context.Context, partition int, epoch uint64, r roomlog.Release) error {
	if l.defect == SameEpoch {
		epoch = l.trueOwner(partition).Epoch
	}
	return l.Log.Release(ctx, partition, epoch, r)
}

func (l *defectiveLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	if len(records) == 0 {
		return l.Log.Append(ctx, partition, epoch, nil)
	}
	l.appends++
	now := l.appends%20 == 0
	if records[0].Kind == roomlog.KindCreated {
		return l.Log.Append(ctx, partition, l.trueOwner(partition).Epoch, records)
	}
	switch l.defect {
	case AckBeforeAppend:
		if o := l.trueOwner(partition); o.Epoch != epoch || o.Released {
			return roomlog.ErrFenced
		}
		l.cluster.delayedWrites.Go(func() {
			time.Sleep(20 * time.Millisecond)
			l.Log.Append(ctx, partition, epoch, records) //nolint:errcheck // ignoring the result is part of the injected defect
		})
		return nil
	case NoFence:
		err := l.Log.Append(ctx, partition, epoch, records)
		if errors.Is(err, roomlog.ErrFenced) {
			return l.Log.Append(ctx, partition, l.trueOwner(partition).Epoch, l.renumber(partition, records))
		}
		return err
	case SameEpoch:
		return l.Log.Append(ctx, partition, l.trueOwner(partition).Epoch, records)
	case Twice:
		err := l.Log.Append(ctx, partition, epoch, records)
		if err == nil && now {
			l.Log.Append(ctx, partition, epoch, l.renumber(partition, records)) //nolint:errcheck // ignoring the result is part of the injected defect
		}
		return err
	case FalseRefusal:
		err := l.Log.Append(ctx, partition, epoch, records)
		if err == nil && now {
			return roomlog.ErrRefused
		}
		return err
	case LostAppend:
		if now {
			return nil
		}
	}
	return l.Log.Append(ctx, partition, epoch, records)
}

// renumber numbers the records so that they follow those that are stored.
func (l *defectiveLog) renumber(partition int, records []roomlog.Record) []roomlog.Record {
	records = slices.Clone(records)
	next := map[string]uint64{}
	for i, r := range records {
		if next[r.Room] == 0 {
			at, _, _ := l.Head(context.Background(), partition, r.Room) // On error, numbering starts from zero.
			next[r.Room] = at.Seq
		}
		next[r.Room]++
		records[i].Seq = next[r.Room]
	}
	return records
}

func (l *defectiveLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if l.defect == NoMemory && limit == 1000 { // the limit with which a shard searches for duplicates
		return nil, nil
	}
	records, err := l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	if l.defect == OffByOne && len(records) > 1 {
		records = records[1:]
	}
	if l.defect == SwappedRooms {
		for i := range records { // Fabricate another room's content, because the partition may have no other room.
			records[i].Content = "from another room"
		}
	}
	if l.defect == SameEpoch {
		for i := range records {
			records[i].Epoch = 1
		}
	}
	return records, err
}

func (l *defectiveLog) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if l.defect == NoMemory {
		return nil, nil
	}
	return l.Log.ReadBack(ctx, partition, room, before, limit, maxBytes)
}
