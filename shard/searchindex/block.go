package searchindex

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
	"positivity-exchange/shard/roomlog"
)

const (
	blockRecords = 32
	// bitsPerKey and keyBits make about 3 in 100 filters appear to contain a key that they lack.
	bitsPerKey = 8
	keyBits    = 4
)

// blockOf returns the number of the block that contains a record.
func blockOf(seq uint64) uint64 { return seq / blockRecords }

func firstOf(number uint64) uint64 { return number * blockRecords }
func lastOf(number uint64) uint64  { return firstOf(number+1) - 1 }

// block describes up to blockRecords consecutive records. It is immutable.
type block struct {
	filter         []uint64 // a Bloom filter in which all bits of a key are in one word, to save cache misses
	last           uint64   // sequence number of the last record
	firstTime      int64    // time of the first record
	oldest, newest int64    // clocks differ, so these need not belong to the first and last record
	replies        []reply  // in ascending order, apart from the deleted ones
	parts          []part   // of long messages, in ascending order
	files          []file   // the files that belong to replies, and do not count as further ones
	text           textCopy
}

// reply links a message to the older one that it answers.
type reply struct {
	seq, target uint64
	isDeleted   bool // The link then belongs to the block with the record of the deletion.
}

// file links a reply that is a file to the reply that it was sent with.
type file struct{ seq, comment uint64 }

// part is a part of a long message. Bots see each part as a message, and may reply to any of them.
type part struct {
	seq     uint64
	message string // the author and the ID that all parts share
	isFirst bool
}

// newBlock describes entries, which must not be empty.
func newBlock(entries []entry, keys *wordsearch.KeySet) *block {
	first := entries[0].Time
	b := &block{last: entries[len(entries)-1].Seq, firstTime: first, oldest: first, newest: first}
	keys.Reset()
	for _, e := range entries {
		b.oldest, b.newest = min(b.oldest, e.Time), max(b.newest, e.Time)
		keys.Add(e.Record)
		id, isPart := comms.FindPart(e.ID)
		if isPart {
			b.parts = append(b.parts, part{e.Seq, e.User + " " + id.Of, id.Number == 1})
		}
		isLaterPart := isPart && id.Number > 1
		if to, _, isReply := e.Answer(); isReply && to.Seq < e.Seq && !isLaterPart {
			b.replies = append(b.replies, reply{seq: e.Seq, target: to.Seq})
			for _, seq := range e.Fields.Files() {
				b.files = append(b.files, file{seq, e.Seq})
			}
		}
		for seq, target := range e.Fields.DeletedReplies() {
			b.replies = append(b.replies, reply{seq, target, true})
		}
	}
	b.replies = slices.Clone(b.replies)
	b.filter = make([]uint64, countDistinct(keys.Keys)*bitsPerKey/64+1)
	for _, key := range keys.Keys {
		*b.wordOf(key) |= bitsOf(key)
	}
	return b
}

// countDistinct estimates the number of different keys, several times faster than a map counts them.
func countDistinct(keys []uint64) (n int) {
	var seen [1024]uint64
	for _, key := range keys {
		word, bit := &seen[key>>54], uint64(1)<<(key%64)
		if *word&bit == 0 {
			*word |= bit
			n++
		}
	}
	return n
}

func (b *block) wordOf(key uint64) *uint64 { return &b.filter[(key>>32)*uint64(len(b.filter))>>32] }

func bitsOf(key uint64) (bits uint64) {
	for i := range keyBits {
		bits |= 1 << (key >> (6 * i) % 64)
	}
	return bits
}

// mayHave returns false only if no record of the block has all the keys.
func (b *block) mayHave(keys []uint64) bool {
	for _, key := range keys {
		if bits := bitsOf(key); *b.wordOf(key)&bits != bits {
			return false
		}
	}
	return true
}

// memory returns the approximate size of the block in bytes.
func (b *block) memory() int64 {
	const mapEntry = 24
	links := int(unsafe.Sizeof(reply{}))*cap(b.replies) + int(unsafe.Sizeof(part{}))*cap(b.parts)
	return int64(mapEntry + int(unsafe.Sizeof(*b)) + 8*len(b.filter) + 16*cap(b.files) + links)
}

// entry is a record with its text and fields separated, which otherwise takes a third of a scan's time.
type entry struct {
	comms.Record
	kind      roomlog.Kind
	isDamaged bool
}

// newEntry converts a record. Deleted and damaged messages, and records that change messages, get no text and therefore never
// match, because no user wrote their text.
func newEntry(r *roomlog.Record) entry {
	e := entry{comms.Record{Seq: r.Seq, Epoch: r.Epoch, User: r.User, ID: r.ID, Time: r.Time, Own: r.Own}, r.Kind, r.IsDamaged()}
	e.Content = r.Content
	if r.Kind > roomlog.KindTopic {
		e.Content, e.Fields, _ = comms.SplitContent(r.Content)
	}
	isChange := r.Kind == roomlog.KindSet && e.Fields.ChangesMessages()
	if r.IsDeleted() || isChange || r.IsDamaged() {
		e.Content = ""
	}
	return e
}

// record reverses newEntry for an entry that has a text.
func (e *entry) record(room string) roomlog.Record {
	r := roomlog.Record{Room: room, Seq: e.Seq, Epoch: e.Epoch, Kind: e.kind, Own: e.Own, User: e.User, ID: e.ID, Time: e.Time}
	r.Content = e.Content
	if e.kind > roomlog.KindTopic {
		r.Content = comms.JoinContent(e.Content, e.Fields)
	}
	return r
}

// encodeEntries returns the form in which entries are copied to disk. Only the same process reads it.
func encodeEntries(entries []entry) (data []byte) {
	for _, e := range entries {
		own := uint64(0)
		if e.Own {
			own = 1
		}
		for _, number := range [...]uint64{e.Seq, e.Epoch, uint64(e.Time), uint64(e.kind), own} {
			data = binary.AppendUvarint(data, number)
		}
		for _, text := range [...]string{e.User, e.ID, e.Content, string(e.Fields)} {
			data = append(binary.AppendUvarint(data, uint64(len(text))), text...)
		}
	}
	return data
}

// decodeEntries reverses encodeEntries. The cipher has authenticated data, so it needs no checks.
func decodeEntries(data []byte) []entry {
	all, at := string(data), 0
	number := func() uint64 {
		n, size := binary.Uvarint(data[at:])
		at += size
		return n
	}
	text := func() string {
		size := int(number())
		at += size
		return all[at-size : at]
	}
	entries := make([]entry, 0, blockRecords)
	for at < len(data) {
		var e entry
		e.Seq, e.Epoch, e.Time, e.kind, e.Own = number(), number(), int64(number()), roomlog.Kind(number()), number() == 1
		e.User, e.ID, e.Content, e.Fields = text(), text(), text(), comms.Fields(text())
		entries = append(entries, e)
	}
	return entries
}
