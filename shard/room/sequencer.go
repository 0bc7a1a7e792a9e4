package room

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// sequencer tracks the range of a room's stored records and assigns sequence numbers.
type sequencer struct {
	first        uint64             // sequence of the oldest remaining record; 0 if none was removed
	head         roomlog.Position   // sequence and epoch of the newest stored record
	epochs       []roomlog.Position // first record of each epoch, among the records read or stored since the room was opened
	lastAssigned uint64             // last sequence assigned in the current batch; 0 if there is none
}

// assign returns the sequence number for the next record of the batch.
func (o *sequencer) assign() uint64 {
	o.lastAssigned = o.upcoming()
	return o.lastAssigned
}

// discardAssignments ends a batch. The next one continues after the head, and so reuses the numbers of unstored records.
func (o *sequencer) discardAssignments() { o.lastAssigned = 0 }

// upcoming returns the sequence number that assign returns next.
func (o *sequencer) upcoming() uint64 { return max(o.lastAssigned, o.head.Seq) + 1 }

// advance makes a stored record the head.
func (o *sequencer) advance(rec *roomlog.Record) {
	o.head = roomlog.Position{Seq: rec.Seq, Epoch: rec.Epoch}
	o.recordEpoch(rec.Seq, rec.Epoch)
}

// recordEpoch records the epoch of the room's next record.
func (o *sequencer) recordEpoch(seq, epoch uint64) {
	if n := len(o.epochs); n == 0 || o.epochs[n-1].Epoch != epoch {
		o.epochs = append(o.epochs, roomlog.Position{Seq: seq, Epoch: epoch})
	}
}

// epochAt returns the epoch of a stored record, if it is known without reading the log.
func (o *sequencer) epochAt(seq uint64) (epoch uint64, known bool) {
	if seq > o.head.Seq {
		return 0, false
	}
	for _, first := range slices.Backward(o.epochs) {
		if seq >= first.Seq {
			return first.Epoch, true
		}
	}
	return 0, false
}

// Head returns the position of the room's newest stored record.
func (r *Room) Head() roomlog.Position { return r.sequencer.head }

// First returns the sequence of the oldest remaining record, or 0 if no record was removed.
func (r *Room) First() uint64 { return r.sequencer.first }

// RemoveBefore marks the records before first as removed by retention.
func (r *Room) RemoveBefore(first uint64) { r.sequencer.first = max(r.sequencer.first, first) }

// ResumeAfter returns the sequence after which a session that has seen the given position continues. known is false
// if the log may have lost what the session saw; the caller must then read the log. The common cases, such as all
// users rejoining after a move, need no read.
func (r *Room) ResumeAfter(seen *comms.Position) (after uint64, known bool) {
	switch {
	case seen == nil:
		return 0, true
	case seen.Seq == 0 || seen.Epoch == 0:
		return seen.Seq, true
	}
	epoch, known := r.sequencer.epochAt(seen.Seq)
	return seen.Seq, known && epoch == seen.Epoch
}
