package chatimport

import (
	"context"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// A batch is stored once it reaches one of these sizes. JetStream packs its records into far fewer than the 1,000
// messages that it allows in one append.
const (
	batchRecords = 900
	batchBytes   = 512 << 10
)

// batch numbers the records of one room, and stores them in atomic appends.
type batch struct {
	out     *transfer.Appender // nil in a dry run, which discards the records
	room    string
	info    roomlog.RoomInfo // before the first append
	exists  bool
	head    uint64
	records []roomlog.Record
	bytes   int
}

func (i *Import) newBatch(ctx context.Context, room string, out *transfer.Appender) (b *batch, err error) {
	b = &batch{out: out, room: room}
	b.head, b.info, b.exists, err = i.cluster.head(ctx, room)
	return b, err
}

// create adds the record that creates the room.
func (b *batch) create(r roomlog.Record) {
	r.Room, r.Kind = b.room, roomlog.KindCreated
	b.records, b.exists = append(b.records, r), true
}

// add adds the room's next record.
func (b *batch) add(r roomlog.Record) {
	b.head++
	r.Room, r.Seq = b.room, b.head
	b.records = append(b.records, r)
	b.bytes += len(r.Content)
}

// flushIfFull must be called only between groups of records that have to be stored together.
func (b *batch) flushIfFull(ctx context.Context) error {
	if len(b.records) < batchRecords && b.bytes < batchBytes {
		return nil
	}
	return b.flush(ctx)
}

func (b *batch) flush(ctx context.Context) error {
	records := b.records
	b.records, b.bytes = b.records[:0], 0
	if b.out == nil || len(records) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	return b.out.Append(ctx, membership.Partition(b.room), records)
}
