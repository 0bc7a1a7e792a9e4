package jetstreamlog

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// A changed message cannot be put in the place of the old one, which is in a message with
// others. So it is stored singly, and readers take it in place of what its pack says. Once the
// pack is erased, all others that were in it are stored singly, too.

// blockRecords is how many records of a room have subjects that begin alike. Servers answer a
// question about 1,024 subjects at most, and singleRecords asks for two blocks.
const blockRecords = 500

// singleSubject is where the record with sequence seq is if it is stored singly. singlesSubject
// matches all those of its block.
func singleSubject(p *partitionState, room string, seq uint64) string {
	return fmt.Sprintf("%s.m.%d.%d", roomSubject(p, room), seq/blockRecords, seq)
}

func singlesSubject(p *partitionState, room string, block uint64) string {
	return fmt.Sprintf("%s.m.%d.*", roomSubject(p, room), block)
}

// encodeSingle makes the message of a record that is stored singly.
func encodeSingle(p *partitionState, r *roomlog.Record) (*nats.Msg, error) {
	m, err := encodeRecords(p, r.Epoch, []*roomlog.Record{r})
	if err == nil {
		m.Subject = singleSubject(p, r.Room, r.Seq)
	}
	return m, err
}

// singleRecords are the singly stored records of two neighbouring blocks of a room, which are
// read when one is needed, and where the room begins.
type singleRecords struct {
	log       *Log
	partition *partitionState
	room      string
	upTo      uint64 // stream sequence that a replica must have reached for its answer to count

	firstBlock uint64
	bySeq      map[uint64]roomlog.Record // nil: they are not read yet
	begins     uint64                    // the sequence of the room's oldest record if the room was cut
}

// find returns the record with that sequence, if it is stored singly.
func (s *singleRecords) find(ctx context.Context, seq uint64) (r roomlog.Record, there bool, err error) {
	if err := s.load(ctx, seq); err != nil {
		return r, false, err
	}
	r, there = s.bySeq[seq]
	return r, there, nil
}

// skipRemoved returns from, or where the room begins if that is later.
func (s *singleRecords) skipRemoved(ctx context.Context, from uint64) (uint64, error) {
	err := s.load(ctx, from)
	return max(from, s.begins), err
}

// load reads the block of a sequence, unless it is there. Partitions in which nothing was ever changed or cut
// have none.
func (s *singleRecords) load(ctx context.Context, seq uint64) error {
	block := seq / blockRecords
	if s.partition.unchanged.Load() || s.bySeq != nil && s.firstBlock <= block && block <= s.firstBlock+1 {
		return nil
	}
	return s.read(ctx, block)
}

// forget has the records read again when the next one is needed.
func (s *singleRecords) forget() { s.bySeq = nil }

func (s *singleRecords) read(ctx context.Context, block uint64) error {
	beginning := beginningSubject(s.partition, s.room)
	newest, err := s.log.newestSince(ctx, s.partition, s.upTo, singlesSubject(s.partition, s.room, block), singlesSubject(s.partition, s.room, block+1), beginning)
	if err != nil {
		return err
	}
	if s.begins, err = decodeBeginning(newest[beginning]); err != nil {
		return err
	}
	s.firstBlock, s.bySeq = block, map[uint64]roomlog.Record{}
	for subject, m := range newest {
		if subject == s.partition.ownerSubject || subject == beginning {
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

// unerased lists changed messages by room. Their former texts may still be in the servers' files. A room that was cut
// is there, too, perhaps without any. The
// list is stored as one message, which each change replaces. That stays when the list is empty: it
// tells that records of the partition were changed.
type unerased map[string][]uint64

func unerasedSubject(p *partitionState) string { return p.filter[:len(p.filter)-1] + "_unerased" }

// readUnerased reads the list of the partition.
func (l *Log) readUnerased(ctx context.Context, p *partitionState) (list unerased, err error) {
	newest, err := l.newestMessages(ctx, p, unerasedSubject(p))
	if err != nil {
		return nil, err
	}
	return decodeUnerased(newest[unerasedSubject(p)])
}

// decodeUnerased reads the message with the list; zero: the list is empty.
func decodeUnerased(m message) (list unerased, err error) {
	if len(m.data) == 0 {
		return unerased{}, nil
	}
	if err := json.Unmarshal(m.data, &list); err != nil {
		return nil, damagedError(m, err)
	}
	return list, nil
}

// message makes the message that replaces the partition's list.
func (list unerased) message(p *partitionState) (*nats.Msg, error) {
	b, err := json.Marshal(list)
	m := nats.NewMsg(unerasedSubject(p))
	m.Data = b
	m.Header.Set(headerRollup, "sub")
	return m, err
}

// changeMessages makes the messages that store changed records singly and, with erase, list what is to be
// erased. It passes over records that are removed since. The caller holds p.mu and has called prepareWrite: if anybody writes after the list
// was read here, the append is stale.
func (l *Log) changeMessages(ctx context.Context, p *partitionState, changed []roomlog.Record, erase bool) (msgs []*nats.Msg, err error) {
	p.unchanged.Store(false)
	subjects := []string{unerasedSubject(p)}
	for i := range changed {
		if beginning := beginningSubject(p, changed[i].Room); !slices.Contains(subjects, beginning) {
			subjects = append(subjects, beginning)
		}
	}
	newest, err := l.newestMessages(ctx, p, subjects...)
	if err != nil {
		return nil, err
	}
	list, err := decodeUnerased(newest[unerasedSubject(p)])
	if err != nil {
		return nil, err
	}
	for i := range changed {
		r := &changed[i]
		begins, err := decodeBeginning(newest[beginningSubject(p, r.Room)])
		if err != nil {
			return nil, err
		}
		if 0 < r.Seq && r.Seq < begins {
			if erase && !p.keepsAll { // a topic outlives its record, and Erase has to find the room
				list[r.Room] = append([]uint64{}, list[r.Room]...)
			}
			continue
		}
		var m *nats.Msg
		if r.Seq == 0 && begins > 0 {
			m, err = beginningMessage(p, r, begins) // which has the creation
		} else {
			m, err = encodeSingle(p, r)
		}
		if err != nil {
			return nil, err
		}
		msgs = append(msgs, m)
		if erase && !p.keepsAll && !slices.Contains(list[r.Room], r.Seq) {
			list[r.Room] = append(list[r.Room], r.Seq)
		}
	}
	m, err := list.message(p)
	return append(msgs, m), err
}
