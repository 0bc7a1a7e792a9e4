package room

import (
	"positivity-exchange/shard/roomlog"
)

// TailRecords is how many of a room's newest records are loaded into the deduplication window when it is opened.
// Duplicates of older records are rare, and are found by searching the log. A larger value would make users wait
// longer after a move.
const TailRecords = 32

// HandoverRecord is one of a room's newest records, as a partition's owner hands it over to the next owner. It omits
// the room's name and the text.
type HandoverRecord struct {
	roomlog.Record
	Hash uint16 // hash of the text
}

// Tail returns the room's newest TailRecords in ascending order, and their approximate size in a handover. It returns
// none if one of them requires its text; see Message.needsText.
func (r *Room) Tail() (records []HandoverRecord, size int) {
	stored := r.dedup.stored
	for _, m := range stored[max(0, len(stored)-TailRecords):] {
		if m.needsText() {
			return nil, 0
		}
		end := HandoverRecord{m.Record, m.hash()}
		end.Room, end.Content = "", ""
		records = append(records, end)
		size += 128 + len(end.User) + len(end.ID)
	}
	return records, size
}

// MessagesFromHandover converts a room's records from a handover to entries for the deduplication window.
func MessagesFromHandover(room string, ends []HandoverRecord) (known []*Message) {
	for _, end := range ends {
		end.Record.Room = room
		known = append(known, &Message{Record: end.Record, textDropped: true, textHash: end.Hash})
	}
	return known
}

// IsTail reports whether records are a room's newest, without a gap. at is the position of the newest one.
func IsTail(records []*Message, at roomlog.Position) bool {
	n := len(records)
	if n == 0 || records[n-1].Record.Seq != at.Seq || records[n-1].Record.Epoch != at.Epoch {
		return false
	}
	for i := range n {
		if records[i].Record.Seq != at.Seq-uint64(n-1-i) {
			return false
		}
	}
	return true
}
