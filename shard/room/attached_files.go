package room

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// A sender attaches files to a message by naming only the preceding file; see comms.SendMessage.AfterFile. The room writes
// the list of their numbers, so a message can list only files that its author has posted in the same room and thread.

// fileChain links the records of a message with files in the deduplication window.
type fileChain struct {
	previous, next string // IDs of the neighbouring records; "" at either end
	filesBefore    int
}

// attachableFile returns the file with the given ID that rec may continue, or nil.
func (r *Room) attachableFile(rec *roomlog.Record, id string) *Message {
	if id == "" || id == rec.ID {
		return nil
	}
	file := r.dedup.byID[messageID{rec.User, id}]
	if file == nil || !file.Record.HasFile() || !file.Record.IsInSamePlace(rec) {
		return nil
	}
	if file.chain == nil {
		file.chain = &fileChain{filesBefore: len(file.Record.Files())}
	}
	isTaken := file.chain.next != "" && file.chain.next != rec.ID
	isFull := rec.HasFile() && file.chain.filesBefore+1 >= comms.MaxFiles
	if isTaken || isFull {
		return nil
	}
	return file
}

// attach makes m continue a file from attachableFile, unless that is nil.
func (m *Message) attach(file *Message) {
	if file != nil {
		file.chain.next = m.Record.ID
		m.chain = &fileChain{previous: file.Record.ID, filesBefore: file.chain.filesBefore + 1}
	}
}

func (m *Message) continuesFile() bool { return m.chain != nil && m.chain.previous != "" }

// withFiles returns the record of m with the list of its files, which are stored or in batch.
func (r *Room) withFiles(m *Message, batch []roomlog.Record) roomlog.Record {
	if !m.continuesFile() {
		return m.Record
	}
	var file roomlog.Record
	if known := r.dedup.byID[messageID{m.Record.User, m.chain.previous}]; known != nil {
		file = known.Record
	}
	for _, rec := range batch {
		if rec.Room == file.Room && rec.User == file.User && rec.ID == file.ID {
			file = rec
		}
	}
	if file.Seq == 0 || !file.HasFile() { // The file has been rejected or deleted in the meantime.
		return m.Record
	}
	text, fields := splitMessage(m.Record)
	return joinMessage(m.Record, text, fields.WithFiles(append(file.Files(), file.Seq)))
}

// withoutFiles reverses withFiles.
func withoutFiles(rec roomlog.Record) roomlog.Record {
	if len(rec.Files()) == 0 {
		return rec
	}
	text, fields := splitMessage(rec)
	return joinMessage(rec, text, fields.WithFiles(nil))
}

// filesAmong returns those of the deleted records that were listed by one of messages. The record of the deletion names
// them, because deleted records have no fields, and clients could not otherwise count them as one message.
func filesAmong(deleted []uint64, messages []roomlog.Record) []uint64 {
	var listed []uint64
	for i := range messages {
		listed = append(listed, messages[i].Files()...)
	}
	return slices.DeleteFunc(slices.Clone(deleted), func(seq uint64) bool { return !slices.Contains(listed, seq) })
}
