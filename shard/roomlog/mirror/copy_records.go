package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
)

// Limits for one page, which is read and appended at once. Every changed room of a partition holds one in memory.
const (
	pageRecords = 128
	pageBytes   = 64 << 10
)

// roomCursor reads the records of a room that the target lacks.
type roomCursor struct {
	name   string
	head   roomlog.Position // the last record to copy in this pass
	closed bool

	created bool             // the target has the room
	next    uint64           // sequence of the next record to append
	page    []roomlog.Record // records from next on, read but not appended
}

// epoch returns the epoch of the cursor's next append. ok is false if there is none.
func (c *roomCursor) epoch() (epoch uint64, ok bool) {
	if len(c.page) > 0 {
		return c.page[0].Epoch, true
	}
	return c.head.Epoch, !c.created && c.head.Seq == 0
}

// copyRecords appends the records that the target lacks, up to the rooms' heads, one epoch after the other.
func (p *partitionCopy) copyRecords(ctx context.Context, rooms []*roomCursor) error {
	for _, c := range rooms {
		if err := p.seek(ctx, c); err != nil {
			return fmt.Errorf("room %s: %w", c.name, err)
		}
	}
	for {
		var epochs []uint64
		for _, c := range rooms {
			if epoch, ok := c.epoch(); ok {
				epochs = append(epochs, epoch)
			}
		}
		if len(epochs) == 0 {
			return nil
		}
		oldest := slices.Min(epochs)
		for _, c := range rooms {
			for epoch, ok := c.epoch(); ok && epoch == oldest; epoch, ok = c.epoch() {
				if err := p.copyPage(ctx, c, epoch); err != nil {
					return fmt.Errorf("room %s: %w", c.name, err)
				}
			}
		}
	}
}

// seek moves the cursor to the end of the target's room.
func (p *partitionCopy) seek(ctx context.Context, c *roomCursor) error {
	at, info, err := p.to.Head(ctx, p.id, c.name)
	if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
		return err
	}
	if at.Seq > c.head.Seq {
		return fmt.Errorf("%w: the room ends at record %d in the target, but at record %d in the source", ErrDiverged, at.Seq, c.head.Seq)
	}
	c.created, c.next = err == nil, at.Seq+1
	if p.rooms[c.name] == nil { // An earlier run has copied these records.
		p.rooms[c.name] = newRoomSum()
		p.steps.Add(c.next - max(info.First, 1))
	}
	return p.fill(ctx, c)
}

// fill reads the cursor's next page, unless it has one.
func (p *partitionCopy) fill(ctx context.Context, c *roomCursor) error {
	if len(c.page) > 0 || c.next > c.head.Seq {
		return nil
	}
	page, err := p.from.Read(ctx, p.id, c.name, c.next, pageRecords, pageBytes)
	if err != nil {
		return err
	}
	if len(page) == 0 {
		return fmt.Errorf("cannot copy the room: the source storage has lost records %d to %d", c.next, c.head.Seq)
	}
	// The page ends up empty if retention has removed everything up to the head. The next pass continues.
	page = slices.DeleteFunc(page, func(r roomlog.Record) bool { return r.Seq > c.head.Seq })
	if len(page) > 0 && c.created && page[0].Seq > c.next {
		page = placeholders(c.next, page[0])
	}
	for i := range page {
		page[i] = visible(page[i], c.closed)
	}
	c.page = page
	return nil
}

// placeholders returns a page of deleted messages, from the sequence from up to the record oldest. They stand in for
// records that retention removed before they were copied, since a log allows no gaps. verifyRoom removes them again.
func placeholders(from uint64, oldest roomlog.Record) (page []roomlog.Record) {
	for seq := from; seq < oldest.Seq && len(page) < pageRecords; seq++ {
		page = append(page, roomlog.Record{Room: oldest.Room, Seq: seq, Epoch: oldest.Epoch, Time: oldest.Time}.WithText(""))
	}
	return page
}

// copyPage appends those records of the cursor's page that have the given epoch. It creates the room if necessary.
func (p *partitionCopy) copyPage(ctx context.Context, c *roomCursor, epoch uint64) error {
	var batch []roomlog.Record
	if !c.created {
		creation, err := p.from.Creation(ctx, p.id, c.name)
		if err != nil {
			return err
		}
		if c.closed || creation.Kind != roomlog.KindCreated { // verifyCreation repeats a deletion of the first topic.
			creation.Kind, creation.Content = roomlog.KindCreated, ""
		}
		creation.Epoch = epoch
		batch = append(batch, creation)
	}
	n := 0
	for n < len(c.page) && c.page[n].Epoch == epoch {
		n++
	}
	if err := p.write(ctx, epoch, append(batch, c.page[:n]...)); err != nil {
		return err
	}
	failpoint.Hit("migration.inCopy")
	if c.created = true; n > 0 {
		c.next, c.page = c.page[n-1].Seq+1, c.page[n:]
	}
	p.steps.Add(uint64(n))
	return p.fill(ctx, c)
}
