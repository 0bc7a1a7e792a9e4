package transfer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// IncompleteError is returned by an export that has written everything readable, but could not read everything. The
// file can be imported.
type IncompleteError struct {
	Losses []string // one description for each gap, room or partition
}

func (e *IncompleteError) Error() string {
	return "the export is incomplete: " + strings.Join(e.Losses, "; ")
}

const (
	// maxGap limits the size of a gap. A larger one means that a sequence number is itself damaged.
	maxGap = 1 << 24
	// maxProbes is how many unreadable records in a row end the search for a room's last readable record.
	maxProbes = 1000
)

// salvage is the state of a roomReader that replaces lost records. Only an export has one.
type salvage struct {
	report func(loss string)

	gap      roomlog.GapError // the latest lost records; To is 0 if there are none
	reported bool             // gap has been reported
	previous roomlog.Record   // the last record returned

	// What an import of the records so far would result in.
	topic    *string           // nil if no record has set it
	facts    map[string]string // current values
	factSeqs map[string]uint64 // by key: the last record that set it
}

// fillSalvaging is like fill, but returns stand-ins for unreadable records.
func (c *roomReader) fillSalvaging(ctx context.Context, log roomlog.Log, partition int) error {
	s := c.salvage
	if c.next > s.gap.To {
		err := c.readPage(ctx, log, partition, pageRecords)
		if errors.Is(err, roomlog.ErrDamaged) { // The damage may be further on in the page.
			err = c.readBeforeDamage(ctx, log, partition, err)
		}
		if errors.Is(err, roomlog.ErrDamaged) {
			err = c.extendGap(err)
		} else if err == nil {
			s.reportGap()
		}
		if err != nil {
			return err
		}
	}
	for ; c.next <= s.gap.To && len(c.page) < pageRecords; c.next++ {
		c.page = append(c.page, c.standIn(c.next, roomlog.KindMessage, roomlog.LostText))
	}
	c.hideText(c.page)
	for i := range c.page {
		s.observe(&c.page[i])
	}
	if c.next > c.head.Seq {
		s.reportGap()
		c.page = append(c.page, c.corrections()...)
	}
	return nil
}

// readBeforeDamage reads the records before those that made a whole page fail with err, or else just one.
func (c *roomReader) readBeforeDamage(ctx context.Context, log roomlog.Log, partition int, err error) error {
	if gap, ok := errors.AsType[*roomlog.GapError](err); ok && gap.From > c.next {
		if c.readPage(ctx, log, partition, min(gap.From-c.next, pageRecords)) == nil {
			return nil
		}
	}
	return c.readPage(ctx, log, partition, 1)
}

// extendGap marks the next record as lost, together with any others that the error of its read names.
func (c *roomReader) extendGap(cause error) error {
	s, to := c.salvage, c.next
	if gap, ok := errors.AsType[*roomlog.GapError](cause); ok && gap.From <= c.next {
		to = min(max(gap.To, c.next), c.head.Seq)
	}
	if s.gap.To == 0 || s.reported {
		s.gap, s.reported = roomlog.GapError{Room: c.info.Name, From: c.next}, false
	}
	if s.gap.To = to; to-s.gap.From > maxGap {
		return cause
	}
	return nil
}

func (s *salvage) reportGap() {
	if s.gap.To > 0 && !s.reported {
		s.reported = true
		s.report(s.gap.Describe())
	}
}

// standIn returns a record by px that follows the previous one.
func (c *roomReader) standIn(seq uint64, kind roomlog.Kind, content string) roomlog.Record {
	previous := c.salvage.previous
	previous.Room, previous.Time = c.info.Name, max(previous.Time, c.creation.Time)
	r := roomlog.StandIn(seq, &previous)
	r.Kind, r.Content = kind, content
	return r
}

func (s *salvage) observe(r *roomlog.Record) {
	s.previous = *r
	if r.Kind == roomlog.KindTopic {
		s.topic = new(r.Content)
	}
	for _, fact := range r.RoomFacts() {
		s.facts = roomlog.WithFact(s.facts, fact)
		if s.factSeqs == nil {
			s.factSeqs = map[string]uint64{}
		}
		s.factSeqs[fact.Key] = r.Seq
	}
}

// corrections returns records that follow the room's last one, and repeat the changes of topic and settings that were
// in lost records. Storage holds both apart from the records. Without them, a restore would lift a ban, for example.
func (c *roomReader) corrections() (records []roomlog.Record) {
	s := c.salvage
	add := func(kind roomlog.Kind, content string) {
		records = append(records, c.standIn(s.previous.Seq+1, kind, content))
		c.hideText(records[len(records)-1:])
		s.observe(&records[len(records)-1])
	}
	if s.topic != nil && *s.topic != c.info.Description {
		add(roomlog.KindTopic, c.info.Description)
	}
	if s.gap.To == 0 && !c.lacksEnd || len(c.info.Facts) == 0 { // Empty settings may themselves be lost.
		return records
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(c.info.Facts)), maps.Keys(s.facts))
	slices.Sort(keys) // Setting a role resets its status and end time, so those must follow it.
	lastSet := maps.Clone(s.factSeqs)
	for _, key := range slices.Compact(keys) {
		if want := c.info.Facts[key]; s.facts[key] != want && (c.lacksEnd || lastSet[key] < s.gap.To) {
			add(roomlog.KindSet, roomlog.SetContent("restored a room setting", comms.Fact{Key: key, Value: want}))
		}
	}
	return records
}

// findReadableEnd sets c.head to the last readable record of a room whose newest record is unreadable.
func (c *roomReader) findReadableEnd(ctx context.Context, log roomlog.Log, partition int) error {
	c.head, c.lacksEnd = roomlog.Position{Seq: c.next - 1, Epoch: 1}, true
	for from, limit, failures := c.next, pageRecords, 0; failures < maxProbes; {
		page, err := log.Read(ctx, partition, c.info.Name, from, limit, pageBytes)
		switch {
		case errors.Is(err, roomlog.ErrDamaged) && limit > 1:
			limit = 1
		case errors.Is(err, roomlog.ErrDamaged):
			from++
			failures++
		case errors.Is(err, roomlog.ErrNoRoom), err == nil && len(page) == 0:
			return nil
		case err != nil:
			return fmt.Errorf("room %s: %w", c.info.Name, err)
		default:
			last := page[len(page)-1]
			c.head = roomlog.Position{Seq: last.Seq, Epoch: last.Epoch}
			from, limit, failures = max(last.Seq, from)+1, pageRecords, 0
		}
	}
	return nil
}
