package mirror

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"maps"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// blockRecords is the number of consecutive sequences that are compared and hashed together.
const blockRecords = 128

func blockOf(seq uint64) uint64 { return seq / blockRecords }

// blockRange returns the sequences that a block covers in a room with the records from first to last. from is greater
// than to if there are none.
func blockRange(block, first, last uint64) (from, to uint64) {
	return max(block*blockRecords, first), min((block+1)*blockRecords-1, last)
}

// Summary describes the content of a log.
type Summary struct {
	Rooms   int
	Records uint64
	Hash    string // SHA-256, in hexadecimal
}

// Hash reads all rooms of a log that is not in use. The result equals that of Mirror.Finish if the logs are equal.
func Hash(ctx context.Context, log roomlog.Log, partitions int) (Summary, error) {
	ctx = roomlog.Strictly(ctx)
	sum := newLogSum()
	for partition := range partitions {
		names, err := roomNames(ctx, log, partition)
		if err != nil {
			return Summary{}, fmt.Errorf("partition %d: %w", partition, err)
		}
		rooms := map[string]*roomSum{}
		for _, name := range names {
			if rooms[name], err = hashRoom(ctx, log, partition, name); err != nil {
				return Summary{}, fmt.Errorf("room %s: %w", name, err)
			}
		}
		sum.add(partition, rooms)
		log.CloseIdle(partition)
	}
	return sum.summary(), nil
}

func hashRoom(ctx context.Context, log roomlog.Log, partition int, name string) (*roomSum, error) {
	head, info, err := log.Head(ctx, partition, name)
	if err != nil {
		return nil, err
	}
	sum, first := newRoomSum(), max(info.First, 1)
	sum.setState(head, info)
	sum.setRange(first, head.Seq)
	for block := blockOf(first); block <= blockOf(head.Seq) && !sum.closed; block++ {
		from, to := blockRange(block, first, head.Seq)
		records, err := readRange(ctx, log, partition, name, from, to, false)
		if err != nil {
			return nil, err
		}
		sum.setBlock(records)
	}
	sum.creation, err = log.Creation(ctx, partition, name)
	return sum, err
}

// readRange returns the visible form of a room's records with sequences between from and to. There must be at most
// blockRecords of them.
func readRange(ctx context.Context, log roomlog.Log, partition int, room string, from, to uint64, closed bool) (records []roomlog.Record, err error) {
	for from <= to && len(records) <= blockRecords {
		page, err := log.Read(ctx, partition, room, from, int(min(to-from+1, blockRecords)), 1<<20)
		if err != nil || len(page) == 0 {
			return records, err
		}
		for _, r := range page {
			if r.Seq <= to {
				records = append(records, visible(r, closed))
			}
		}
		from = page[len(page)-1].Seq + 1
	}
	return records, nil
}

// visible returns a record without the parts that Log.Erase removes from a closed room. Logs are compared in this form,
// so it does not matter which of them has erased the room.
func visible(r roomlog.Record, closed bool) roomlog.Record {
	if closed {
		return r.WithoutText()
	}
	return r
}

// visibleCreation is like visible, for a creation record. It omits the epoch, because the target's room is created
// together with its oldest record, under that record's epoch.
func visibleCreation(r roomlog.Record, closed bool) roomlog.Record {
	if r.Kind != roomlog.KindCreated { // The first topic was deleted. JetStream may then keep nothing of the record.
		return roomlog.Record{Room: r.Room}
	}
	if r.Epoch = 0; closed {
		r.Content = ""
	}
	return r
}

// visibleState is like visible, for a room's topic and settings. A closed room never appears as erased, so that the
// target still erases the text that it has received.
func visibleState(info roomlog.RoomInfo) roomlog.RoomInfo {
	if info.IsClosed() {
		info.Description, info.Facts = "", maps.Clone(roomlog.FactsAfterErase(info.Name, info.Facts))
		info.Facts[comms.FactClosed] = "yes"
	}
	return info
}

// roomSum is the hash of one room, in parts that can be updated separately.
type roomSum struct {
	first, last uint64 // the range of sequences that blocks covers; first is 0 until it is set
	blocks      map[uint64][sha256.Size]byte
	creation    roomlog.Record
	state       [sha256.Size]byte // hash of the head, topic and settings
	closed      bool
}

func newRoomSum() *roomSum { return &roomSum{blocks: map[uint64][sha256.Size]byte{}} }

// setBlock hashes all records of one block.
func (s *roomSum) setBlock(records []roomlog.Record) {
	var b []byte
	for _, r := range records {
		b = appendRecord(b, r)
	}
	if len(records) > 0 {
		s.blocks[blockOf(records[0].Seq)] = sha256.Sum256(b)
	}
}

// setRange drops the blocks that truncation has removed.
func (s *roomSum) setRange(first, last uint64) {
	if first != s.first {
		maps.DeleteFunc(s.blocks, func(block uint64, _ [sha256.Size]byte) bool { return block < blockOf(first) })
	}
	s.first, s.last = first, last
}

func (s *roomSum) setState(head roomlog.Position, info roomlog.RoomInfo) {
	info = visibleState(info)
	b := appendStrings(appendNumbers(nil, head.Seq, head.Epoch, info.First), info.Description)
	for _, key := range slices.Sorted(maps.Keys(info.Facts)) {
		b = appendStrings(b, key, info.Facts[key])
	}
	s.state, s.closed = sha256.Sum256(b), info.IsClosed()
}

// logSum combines the hashes of all rooms.
type logSum struct {
	Summary
	hash hash.Hash
}

func newLogSum() *logSum { return &logSum{hash: sha256.New()} }

// add adds a partition's rooms. Partitions must be added in ascending order.
func (l *logSum) add(partition int, rooms map[string]*roomSum) {
	for _, name := range slices.Sorted(maps.Keys(rooms)) {
		s := rooms[name]
		b := appendStrings(appendNumbers(nil, uint64(partition)), name)
		b = appendRecord(append(b, s.state[:]...), visibleCreation(s.creation, s.closed))
		for block := blockOf(s.first); block <= blockOf(s.last) && !s.closed; block++ {
			sum := s.blocks[block]
			b = append(b, sum[:]...)
		}
		l.hash.Write(b)
		l.Rooms++
		l.Records += s.last + 1 - s.first
	}
}

func (l *logSum) summary() Summary {
	l.Hash = hex.EncodeToString(l.hash.Sum(nil))
	return l.Summary
}

func appendRecord(b []byte, r roomlog.Record) []byte {
	var own uint64
	if r.Own {
		own = 1
	}
	return appendStrings(appendNumbers(b, r.Seq, r.Epoch, uint64(r.Kind), own, uint64(r.Time)), r.User, r.ID, r.Content)
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func appendStrings(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(appendNumbers(b, uint64(len(text))), text...)
	}
	return b
}
