package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// errRoomChanged means that a room could not be verified because it has changed during the pass. The next pass tries
// again.
var errRoomChanged = errors.New("the room changed while the migration was verifying it; px will verify the room again")

// roomCheck verifies one room in one pass.
type roomCheck struct {
	*partitionCopy
	name   string
	epoch  uint64 // the epoch under which differences are corrected
	closed bool   // the source's room is closed
	sum    *roomSum
}

// verifyRoom compares a room's new records, the given blocks and the room's state with the source, and corrects what
// has changed since it was copied. It updates the room's hash with what it reads from the target.
func (p *partitionCopy) verifyRoom(ctx context.Context, name string, epoch uint64, blocks blockSet) error {
	// Log.Head is not atomic. If a later call returns the same head, info is the room's state at that head.
	head, _, err := p.from.Head(ctx, p.id, name)
	if err != nil {
		return err
	}
	newest, info, err := p.from.Head(ctx, p.id, name)
	if err != nil {
		return err
	}
	at, have, err := p.to.Head(ctx, p.id, name)
	if errors.Is(err, roomlog.ErrNoRoom) || err == nil && info.First > at.Seq { // Retention has overtaken the copy.
		return errRoomChanged
	}
	if err != nil {
		return err
	}
	c := roomCheck{partitionCopy: p, name: name, epoch: epoch, closed: info.IsClosed(), sum: p.rooms[name]}
	if err := c.truncate(ctx, have.First, info.First); err != nil {
		return err
	}
	if err := c.verifyBlocks(ctx, max(info.First, 1), at.Seq, blocks); err != nil {
		return err
	}
	if newest != head || at.Seq < head.Seq {
		return nil // The Tracker has noted the newer records, so a later pass verifies the state.
	}
	if !sameState(have, info) {
		if err := p.write(ctx, epoch, stateChanges(have, info)); err != nil {
			return err
		}
		if at, have, err = p.to.Head(ctx, p.id, name); err != nil {
			return err
		}
	}
	if at != head || !sameState(have, info) || have.First > info.First {
		return c.diverged(ctx, "the newest sequence number, topic or settings")
	}
	have.First = info.First // have may have been read before the truncation; verifyBlocks has confirmed this.
	c.sum.setState(at, have)
	return nil
}

// truncate removes the target's records below the sequence first. have is the target's first sequence.
func (c roomCheck) truncate(ctx context.Context, have, first uint64) error {
	if have > first {
		return c.diverged(ctx, "the first record")
	}
	if have == first {
		return nil
	}
	if err := c.acquire(ctx, c.epoch); err != nil {
		return err
	}
	return c.to.Cut(ctx, c.id, c.epoch, c.name, first)
}

// verifyBlocks verifies the changed blocks, and those that have gained or lost records. The room has the records from
// first to last.
func (c roomCheck) verifyBlocks(ctx context.Context, first, last uint64, changed blockSet) error {
	due := blockSet{}
	maps.Copy(due, changed)
	if due[0] || c.sum.first == 0 {
		if err := c.verifyCreation(ctx); err != nil {
			return err
		}
	}
	if first != c.sum.first {
		due[blockOf(first)] = true
	}
	unverified := max(c.sum.last+1, first)
	for block := blockOf(unverified); unverified <= last && block <= blockOf(last); block++ {
		due[block] = true
	}
	for _, block := range slices.Sorted(maps.Keys(due)) {
		from, to := blockRange(block, first, last)
		if from > to {
			continue
		}
		if err := c.verifyBlock(ctx, from, to, from == first); err != nil {
			return err
		}
		if to >= unverified {
			c.steps.Add(to + 1 - max(from, unverified))
		}
	}
	c.sum.setRange(first, last)
	return nil
}

// verifyBlock verifies the records with sequences between from and to. isFirst means that the room must have no older
// ones.
func (c roomCheck) verifyBlock(ctx context.Context, from, to uint64, isFirst bool) error {
	want, err := readRange(ctx, c.from, c.id, c.name, from, to, c.closed)
	if err != nil {
		return err
	}
	if uint64(len(want)) != to-from+1 {
		return errRoomChanged // Retention has removed some.
	}
	if isFirst {
		from = 1
	}
	have, err := readRange(ctx, c.to, c.id, c.name, from, to, c.closed)
	if err != nil {
		return err
	}
	if replaced := replacements(have, want); len(replaced) > 0 {
		for _, batch := range splitBySize(replaced) {
			if err := c.write(ctx, c.epoch, batch); err != nil {
				return err
			}
		}
		if have, err = readRange(ctx, c.to, c.id, c.name, from, to, c.closed); err != nil {
			return err
		}
	}
	if !slices.Equal(have, want) {
		return c.diverged(ctx, fmt.Sprintf("records %d to %d", want[0].Seq, to))
	}
	c.sum.setBlock(have)
	return nil
}

// replacements returns the records of want that have replaced those in have.
func replacements(have, want []roomlog.Record) (replaced []roomlog.Record) {
	if len(have) != len(want) {
		return nil
	}
	for i, r := range want {
		if r != have[i] && r.Kind == roomlog.KindChanged && r.Seq == have[i].Seq && r.Epoch == have[i].Epoch {
			replaced = append(replaced, r)
		}
	}
	return replaced
}

// splitBySize splits records into batches with about pageBytes of content.
func splitBySize(records []roomlog.Record) (batches [][]roomlog.Record) {
	for len(records) > 0 {
		n := 0
		for size := 0; n < len(records) && size < pageBytes; n++ {
			size += len(records[n].Content)
		}
		batches, records = append(batches, records[:n]), records[n:]
	}
	return batches
}

// verifyCreation verifies the room's creation record, which is replaced when a user deletes the first topic.
func (c roomCheck) verifyCreation(ctx context.Context) error {
	want, err := c.from.Creation(ctx, c.id, c.name)
	if err != nil {
		return err
	}
	have, err := c.to.Creation(ctx, c.id, c.name)
	if err != nil {
		return err
	}
	if want.Kind == roomlog.KindChanged && have.Kind == roomlog.KindCreated && have != (roomlog.Record{Room: c.name, Epoch: have.Epoch}) {
		if err := c.write(ctx, c.epoch, []roomlog.Record{have.WithText("")}); err != nil {
			return err
		}
		if have, err = c.to.Creation(ctx, c.id, c.name); err != nil {
			return err
		}
	}
	if visibleCreation(have, c.closed) != visibleCreation(want, c.closed) {
		return c.diverged(ctx, "the creation record")
	}
	c.sum.creation = have
	return nil
}

// diverged returns ErrDiverged for a difference in the given part of the room, unless the source has closed the room
// during the check, and may have erased it.
func (c roomCheck) diverged(ctx context.Context, part string) error {
	_, info, err := c.from.Head(ctx, c.id, c.name)
	switch {
	case err != nil:
		return err
	case info.IsClosed() != c.closed:
		return errRoomChanged
	}
	return fmt.Errorf("%w in %s", ErrDiverged, part)
}

func sameState(a, b roomlog.RoomInfo) bool {
	a, b = visibleState(a), visibleState(b)
	return a.Description == b.Description && maps.Equal(a.Facts, b.Facts)
}

// stateChanges returns the records that give a room with the state have the topic and settings of want. Copying a
// room's records does not suffice, because the record that set a value may have been deleted or truncated.
func stateChanges(have, want roomlog.RoomInfo) (records []roomlog.Record) {
	have, want = visibleState(have), visibleState(want)
	if have.Description != want.Description {
		records = append(records, roomlog.Record{Room: want.Name, Kind: roomlog.KindTopic, Content: want.Description})
	}
	facts := maps.Clone(have.Facts)
	keys := slices.AppendSeq(slices.Collect(maps.Keys(facts)), maps.Keys(want.Facts))
	slices.Sort(keys) // Setting a role resets the keys that sort after it; see roomlog.ResetBy.
	for _, key := range keys {
		if fact := (comms.Fact{Key: key, Value: want.Facts[key]}); facts[key] != fact.Value {
			facts = roomlog.WithFact(facts, fact)
			records = append(records, roomlog.Record{Room: want.Name, Kind: roomlog.KindSet, Content: roomlog.SetContent("", fact)})
		}
	}
	return records
}
