package transfer

import (
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Limits for one page of a room. Every room of a partition holds one page in memory.
const (
	pageRecords = 128
	pageBytes   = 64 << 10
)

// errTruncated means that a room was truncated while it was being read.
var errTruncated = errors.New("retention removed records during the export: repeat the export")

// roomReader reads one room page by page, from its first record to head.
type roomReader struct {
	info        roomlog.RoomInfo
	creation    roomlog.Record   // the record that created the room; set by readCreations
	head        roomlog.Position // the last record to be read
	next        uint64           // sequence at which the next page begins
	page        []roomlog.Record // records read but not yet consumed
	hidesText   bool             // strip the text from records
	salvage     *salvage         // nil if damage is an error
	lacksEnd    bool             // the records after head are unreadable
	lineWritten bool             // the export line that describes the room was written
}

// fill reads the next page if page is empty and there are more records.
func (c *roomReader) fill(ctx context.Context, log roomlog.Log, partition int) error {
	if len(c.page) > 0 || c.next > c.head.Seq {
		return nil
	}
	if c.salvage != nil {
		return c.fillSalvaging(ctx, log, partition)
	}
	err := c.readPage(ctx, log, partition, pageRecords)
	c.hideText(c.page)
	return err
}

// readPage reads up to limit records into c.page. The error wraps roomlog.ErrDamaged if any of them is lost.
func (c *roomReader) readPage(ctx context.Context, log roomlog.Log, partition int, limit uint64) error {
	var page []roomlog.Record
	err := retryRefused(ctx, func() (err error) {
		page, err = log.Read(ctx, partition, c.info.Name, c.next, int(min(limit, c.head.Seq-c.next+1)), pageBytes)
		return err
	})
	if err != nil {
		return fmt.Errorf("room %s: %w", c.info.Name, err)
	}
	if len(page) == 0 {
		return fmt.Errorf("%w: room %s ends at record %d instead of record %d", roomlog.ErrDamaged, c.info.Name, c.next-1, c.head.Seq)
	}
	if page[0].Seq > c.next {
		_, info, err := headOf(ctx, log, partition, c.info.Name)
		if err != nil {
			return err
		}
		if info.First > c.next {
			return fmt.Errorf("room %s: %w", c.info.Name, errTruncated)
		}
	}
	for i, r := range page {
		if want := c.next + uint64(i); r.Seq != want {
			return &roomlog.GapError{Room: c.info.Name, From: want, To: max(r.Seq, want+1) - 1}
		}
		if !utf8.ValidString(r.User) || !utf8.ValidString(r.ID) || !utf8.ValidString(r.Content) {
			return fmt.Errorf("%w: in room %s, record %d is not UTF-8", roomlog.ErrDamaged, c.info.Name, r.Seq)
		}
	}
	c.page, c.next = page, c.next+uint64(len(page))
	return nil
}

// hideText strips the text from records if the room is closed.
func (c *roomReader) hideText(records []roomlog.Record) {
	if c.hidesText {
		for i := range records {
			records[i] = records[i].WithoutText()
		}
	}
}

// hideClosedRoomText makes closed rooms read as if they were erased, since the log may not have erased them yet.
func hideClosedRoomText(rooms []*roomReader) {
	for _, c := range rooms {
		if c.info.IsClosed() {
			c.hidesText, c.info.Description = true, ""
			c.info.Facts = roomlog.FactsAfterErase(c.info.Name, c.info.Facts)
		}
	}
}

// readCreations reads the creation records of rooms that are being exported.
func readCreations(ctx context.Context, log roomlog.Log, partition int, rooms []*roomReader) error {
	for _, c := range rooms {
		err := retryRefused(ctx, func() (err error) { c.creation, err = log.Creation(ctx, partition, c.info.Name); return err })
		if errors.Is(err, roomlog.ErrDamaged) {
			c.salvage.report(fmt.Sprintf("room %s lacks the record of its creation", c.info.Name))
		} else if err != nil && !c.lacksEnd {
			return fmt.Errorf("room %s: %w", c.info.Name, err)
		}
	}
	return nil
}

// epoch returns the epoch of the room's next line.
func (c *roomReader) epoch() uint64 {
	if len(c.page) > 0 {
		return c.page[0].Epoch
	}
	return c.head.Epoch // a room without records has the epoch of its creation
}

// line returns the line that introduces the room.
func (c *roomReader) line(partition int) roomLine {
	line := roomLine{Room: c.info.Name, Partition: partition, Epoch: c.epoch(), Description: c.info.Description, First: c.info.First}
	if line.First > 0 {
		line.Facts = c.info.Facts
	}
	if c.creation.User == "" {
		return line
	}
	line.Creator, line.Created = c.creation.User, c.creation.Time
	first := c.creation.Content
	if c.hidesText || c.creation.IsDeleted() {
		first = ""
	}
	if first != line.Description {
		line.FirstDescription = &first
	}
	return line
}

// done reports whether the room's description and all its records have been exported.
func (c *roomReader) done() bool { return c.lineWritten && len(c.page) == 0 && c.next > c.head.Seq }

// readersOf returns a reader for each of a partition's rooms, sorted by name, that reads up to the room's current
// head. The topic may not be consistent with that head; see consistentReadersOf.
func readersOf(ctx context.Context, log roomlog.Log, partition int) (all []*roomReader, err error) {
	for after := ""; ; {
		var rooms []roomlog.RoomInfo
		err = retryRefused(ctx, func() (err error) { rooms, err = log.Rooms(ctx, partition, after, 1000); return err })
		if err != nil {
			return nil, err
		}
		for _, info := range rooms {
			c := &roomReader{info: info, next: max(info.First, 1)}
			c.head, _, err = headOf(ctx, log, partition, info.Name)
			if errors.Is(err, roomlog.ErrDamaged) || errors.Is(err, roomlog.ErrNoRoom) {
				err = c.findReadableEnd(ctx, log, partition)
			}
			if err != nil {
				return nil, err
			}
			all = append(all, c)
		}
		if len(rooms) < 1000 {
			return all, nil
		}
		after = rooms[len(rooms)-1].Name
	}
}

// headOf calls log.Head with retries.
func headOf(ctx context.Context, log roomlog.Log, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	err = retryRefused(ctx, func() (err error) { at, info, err = log.Head(ctx, partition, room); return err })
	if err != nil {
		err = fmt.Errorf("room %s: %w", room, err)
	}
	return at, info, err
}

// consistentReadersOf is like readersOf, but each room's topic is consistent with its records up to the head. An import
// verifies both.
func consistentReadersOf(ctx context.Context, log roomlog.Log, partition int) ([]*roomReader, error) {
	all, err := readersOf(ctx, log, partition)
	for _, c := range all {
		if c.lacksEnd { // The room cannot change.
			continue
		}
		if err := c.alignTopicWithHead(ctx, log, partition); err != nil {
			return nil, err
		}
	}
	return all, err
}

// alignTopicWithHead makes the topic and closed state in c.info consistent with c.head, the last record to export. It
// may advance c.head to a later record that changes the topic or closes the room. This is needed because a room can
// change during the export, and Log.Head does not read the position and topic atomically.
func (c *roomReader) alignTopicWithHead(ctx context.Context, log roomlog.Log, partition int) error {
	_, info, err := headOf(ctx, log, partition, c.info.Name)
	if err != nil {
		return err
	}
	last, _, err := headOf(ctx, log, partition, c.info.Name)
	if err != nil {
		return err
	}
	// info is correct for c.head unless a record after c.head, up to last, changed the topic or closed the room. The
	// loop below looks for such a record, and corrects c.info if it finds one.
	between := &roomReader{info: info, head: last, next: c.head.Seq + 1}
	c.info, c.next = info, max(info.First, 1)
	if c.next > c.head.Seq+1 {
		return fmt.Errorf("room %s: %w", info.Name, errTruncated)
	}
	for {
		if err := between.fill(ctx, log, partition); err != nil || len(between.page) == 0 {
			return err
		}
		for _, r := range between.page {
			fact, _ := r.Fact()
			switch {
			case r.Kind == roomlog.KindTopic:
				c.info.Description = r.Content
			case fact.Key == comms.FactClosed:
				c.info.Facts = roomlog.WithFact(c.info.Facts, fact)
			default:
				continue
			}
			c.head = roomlog.Position{Seq: r.Seq, Epoch: r.Epoch}
		}
		between.page = nil
	}
}

// walkInExportOrder calls room for each room of a partition and record for each of its records,
// ordered by epoch, room and sequence.
func walkInExportOrder(ctx context.Context, log roomlog.Log, partition int, all []*roomReader, room func(roomLine) error, record func(*roomlog.Record) error) error {
	for {
		var epoch uint64
		left := false
		for _, c := range all {
			if err := c.fill(ctx, log, partition); err != nil {
				return err
			}
			if !c.done() && (!left || c.epoch() < epoch) {
				epoch, left = c.epoch(), true
			}
		}
		if !left {
			return nil
		}
		for _, c := range all {
			if c.done() || c.epoch() != epoch {
				continue
			}
			if !c.lineWritten {
				if err := room(c.line(partition)); err != nil {
					return err
				}
				c.lineWritten = true
			}
			for len(c.page) > 0 && c.page[0].Epoch == epoch {
				if err := record(&c.page[0]); err != nil {
					return err
				}
				c.page = c.page[1:]
				if err := c.fill(ctx, log, partition); err != nil {
					return err
				}
			}
		}
	}
}

// hashPartition reads a partition and hashes it.
func hashPartition(ctx context.Context, log roomlog.Log, partition int) (endLine, error) {
	ctx = roomlog.Strictly(ctx)
	all, err := consistentReadersOf(ctx, log, partition)
	if err != nil {
		return endLine{}, err
	}
	s := newPartitionSum()
	err = walkInExportOrder(ctx, log, partition, all,
		func(r roomLine) error { s.addRoom(r); return nil },
		func(r *roomlog.Record) error { s.addRecord(r); return nil })
	return s.endLine(partition), err
}
