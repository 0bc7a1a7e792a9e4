package transfer

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"slices"

	"positivity-exchange/shard/roomlog"
)

// partitionSum hashes one partition. Records of different rooms may be interleaved.
type partitionSum struct {
	names []string // room names
	rooms map[string]*roomSum
	buf   []byte // reused for the bytes of each record
}

// roomSum hashes one room's records.
type roomSum struct {
	description string
	first       uint64 // sequence of the oldest record; 0 if the room was never truncated
	records     uint64
	head        roomlog.Position // position of the last record
	hash        hash.Hash
}

func newPartitionSum() *partitionSum { return &partitionSum{rooms: map[string]*roomSum{}} }

// addRoom adds a room. Rooms may be added in any order, because endLine sorts them by name.
func (s *partitionSum) addRoom(r roomLine) {
	s.rooms[r.Room] = &roomSum{description: r.Description, first: r.First, head: roomlog.Position{Epoch: r.Epoch}, hash: sha256.New()}
	s.names = append(s.names, r.Room)
}

// addRecord adds a record to its room, which must already have been added.
func (s *partitionSum) addRecord(r *roomlog.Record) {
	room := s.rooms[r.Room]
	b := binary.AppendUvarint(s.buf[:0], r.Seq)
	b = binary.AppendUvarint(b, r.Epoch)
	b = binary.AppendUvarint(b, uint64(r.Kind))
	b = appendString(b, r.User)
	b = appendString(b, r.ID)
	b = binary.AppendVarint(b, r.Time)
	b = appendString(b, r.Content)
	if r.Own { // hash the authenticated flag only if set, to keep the first release's hashes valid
		b = append(b, 1)
	}
	room.hash.Write(b)
	room.records++
	room.head = roomlog.Position{Seq: r.Seq, Epoch: r.Epoch}
	s.buf = b
}

// endLine returns the partition's last line, with its hash.
func (s *partitionSum) endLine(partition int) endLine {
	slices.Sort(s.names)
	e := endLine{End: partition, Rooms: uint64(len(s.names))}
	h := sha256.New()
	for _, name := range s.names {
		room := s.rooms[name]
		b := appendString(nil, name)
		b = appendString(b, room.description)
		b = binary.AppendUvarint(b, room.records)
		h.Write(room.hash.Sum(b))
		e.Records += room.records
	}
	e.Hash = hex.EncodeToString(h.Sum(nil))
	return e
}

// appendString appends the length of text and its bytes.
func appendString(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// totalSum hashes partitions into the file's last line.
type totalSum struct {
	Summary
	hash hash.Hash
}

func newTotalSum() *totalSum { return &totalSum{hash: sha256.New()} }

// add adds a partition, given its end line. Partitions without rooms are ignored.
func (t *totalSum) add(e endLine) {
	if e.Rooms == 0 {
		return
	}
	t.Rooms += e.Rooms
	t.Records += e.Records
	sum, _ := hex.DecodeString(e.Hash) // cannot fail: the hash was computed here, or matched one that was
	t.hash.Write(append(binary.AppendUvarint(nil, uint64(e.End)), sum...))
}

// line returns the file's last line.
func (t *totalSum) line() totalLine {
	t.Hash = hex.EncodeToString(t.hash.Sum(nil))
	return totalLine{Total: true, Rooms: t.Rooms, Records: t.Records, Hash: t.Hash}
}
