package jetstreamlog

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// A changed record cannot be replaced in place, because it shares a NATS message (a pack) with other records. It is
// therefore stored individually, as a "single" record under its own subject, and reads prefer that to the copy in the
// pack. Before a pack is erased, its other records are stored individually too.

// blockRecords is the size of a block: a range of consecutive sequences whose records share a subject prefix when
// they are stored individually. singleRecords requests two blocks at once, and servers allow at most 1,024 subjects
// per request.
const blockRecords = 500

// singleSubject returns the subject under which the record with sequence seq is stored individually, outside its
// original batch message (pack). singlesSubject returns a filter for a whole block of such subjects.
func singleSubject(p *partitionState, room string, seq uint64) string {
	return fmt.Sprintf("%s.m.%d.%d", roomSubject(p, room), seq/blockRecords, seq)
}

func singlesSubject(p *partitionState, room string, block uint64) string {
	return fmt.Sprintf("%s.m.%d.*", roomSubject(p, room), block)
}

// encodeSingle encodes r as a separate NATS message. Reads prefer that message to the copy of r in the batch message
// (pack) that first stored it.
func encodeSingle(p *partitionState, r *roomlog.Record) (*nats.Msg, error) {
	m, err := encodeRecords(p, r.Epoch, []*roomlog.Record{r})
	if err == nil {
		m.Subject = singleSubject(p, r.Room, r.Seq)
	}
	return m, err
}

// singleRecords lazily loads two adjacent blocks of a room's individually stored records, such as edited messages,
// and the room's first sequence.
type singleRecords struct {
	log          *Log
	partition    *partitionState
	room         string
	minStreamSeq uint64 // minimum stream sequence that a replica must have reached

	firstBlock uint64
	bySeq      map[uint64]roomlog.Record // nil until loaded
	firstSeq   uint64                    // sequence of the room's oldest record; 0 if never truncated
}

// find returns the record with the given sequence if it is stored individually, as it is after an edit.
func (s *singleRecords) find(ctx context.Context, seq uint64) (r roomlog.Record, exists bool, err error) {
	if err := s.load(ctx, seq); err != nil {
		return r, false, err
	}
	r, exists = s.bySeq[seq]
	return r, exists, nil
}

// skipRemoved skips records that truncation has removed: it returns the sequence from, or the sequence of the room's
// oldest remaining record if that is higher.
func (s *singleRecords) skipRemoved(ctx context.Context, from uint64) (uint64, error) {
	err := s.load(ctx, from)
	return max(from, s.firstSeq), err
}

// load reads the block that contains seq, unless it is cached or nothing in the partition was ever changed or
// truncated.
func (s *singleRecords) load(ctx context.Context, seq uint64) error {
	block := seq / blockRecords
	if s.partition.neverEditedOrCut.Load() || s.bySeq != nil && s.firstBlock <= block && block <= s.firstBlock+1 {
		return nil
	}
	return s.read(ctx, block)
}

// dropCache drops the cached blocks.
func (s *singleRecords) dropCache() { s.bySeq = nil }

func (s *singleRecords) read(ctx context.Context, block uint64) error {
	marker := markerSubject(s.partition, s.room)
	newest, err := s.log.newestFromReplica(ctx, s.partition, s.minStreamSeq, singlesSubject(s.partition, s.room, block), singlesSubject(s.partition, s.room, block+1), marker)
	if err != nil {
		return err
	}
	if s.firstSeq, err = decodeMarker(newest[marker]); err != nil {
		return err
	}
	s.firstBlock, s.bySeq = block, map[uint64]roomlog.Record{}
	for subject, m := range newest {
		if !strings.HasPrefix(subject, roomSubject(s.partition, s.room)+".m.") {
			continue
		}
		found, err := decodeRecords(s.room, m)
		if err != nil {
			return err
		}
		s.bySeq[found[0].Seq] = found[0]
	}
	return nil
}

// changeMessages returns the messages that store changed records individually and, if erase is true, list them for
// erasure. It skips truncated records. The caller holds p.mu and has called prepareWrite, so the append is rejected
// as stale if anything is written after the erasure list is read here.
func (l *Log) changeMessages(ctx context.Context, p *partitionState, changed []roomlog.Record, erase bool) (msgs []*nats.Msg, err error) {
	p.neverEditedOrCut.Store(false)
	subjects := []string{unerasedSubject(p)}
	skipsList := !erase && len(changed) > 0 && l.knowsErasureList(ctx, p)
	if skipsList {
		// If none of the subjects had a message, newestFromReplica would load the owner record, which is often old.
		subjects = []string{roomSubject(p, changed[0].Room)}
	}
	for i := range changed {
		if marker := markerSubject(p, changed[i].Room); !slices.Contains(subjects, marker) {
			subjects = append(subjects, marker)
		}
	}
	newest, err := l.newestMessages(ctx, p, subjects...)
	if err != nil {
		return nil, err
	}
	list, err := decodeErasureList(newest[unerasedSubject(p)])
	if err != nil {
		return nil, err
	}
	before := list.size()
	for i := range changed {
		r := &changed[i]
		begins, err := decodeMarker(newest[markerSubject(p, r.Room)])
		if err != nil {
			return nil, err
		}
		if 0 < r.Seq && r.Seq < begins {
			if erase && !p.denyDelete { // the record was truncated, but Erase must still find old topics of the room
				list[r.Room] = append([]uint64{}, list[r.Room]...)
			}
			continue
		}
		var m *nats.Msg
		if r.Seq == 0 && begins > 0 {
			m, err = markerMessage(p, r, begins) // the truncation marker holds the creation record
		} else {
			m, err = encodeSingle(p, r)
		}
		if err != nil {
			return nil, err
		}
		msgs = append(msgs, m)
		if erase && !p.denyDelete && !slices.Contains(list[r.Room], r.Seq) {
			list[r.Room] = append(list[r.Room], r.Seq)
			if len(changed) <= maxIndividualChanges && !comms.IsPersonal(r.Room) {
				p.urgent.add(r.Room, r.Seq)
			}
		}
	}
	if skipsList || (list.size() == before && newest[unerasedSubject(p)].streamSeq > 0) { // The list exists, and is unchanged.
		return msgs, nil
	}
	m, err := l.erasureListMessage(p, list, newest[unerasedSubject(p)])
	return append(msgs, m), err
}
