package roomlog

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
)

// FileStorer is implemented by logs that have a store for the files attached to messages.
type FileStorer interface {
	Files() filestore.Store
	// PredatesFiles reports whether the log was created by a release without files. Its operator has then never
	// planned space for them.
	PredatesFiles() bool
}

// Files returns the log's file store, or nil if it has none.
func Files(log Log) filestore.Store {
	if l, ok := log.(FileStorer); ok {
		return l.Files()
	}
	return nil
}

// Tiered returns the log's file store if that can use S3, and otherwise nil.
func Tiered(log Log) *filestore.Tiered {
	tiered, _ := Files(log).(*filestore.Tiered)
	return tiered
}

// FileKey returns the key of the file that is attached to the message. If there is none, ok is false.
func (r *Record) FileKey() (key filestore.Key, ok bool) {
	if r.Kind != KindAnswer && r.Kind != KindChanged {
		return key, false
	}
	file, ok := r.message().Fields.File()
	if !ok {
		return key, false
	}
	return filestore.KeyOf(r.Room, r.User, r.ID, file.SHA256), true
}

// HasFile reports whether the record is the message of a file.
func (r *Record) HasFile() bool {
	if (r.Kind != KindAnswer && r.Kind != KindChanged) || !strings.Contains(r.Content, `"file"`) {
		return false
	}
	_, ok := r.message().Fields.File()
	return ok
}

// FileSize returns the size of the file of a record for which HasFile is true.
func (r *Record) FileSize() int64 {
	file, _ := r.message().Fields.File()
	return file.Size
}

// IsProfilePicture reports whether the record is a current or former picture that client.Session.SetPicture has posted.
func (r *Record) IsProfilePicture() bool {
	if !comms.IsPersonal(r.Room) || r.Kind != KindAnswer {
		return false
	}
	file, _ := r.message().Fields.File()
	return strings.HasPrefix(file.Name, "profile-picture")
}

// Files returns the earlier files that belong to the message; see comms.Fields.Files.
func (r *Record) Files() []uint64 {
	if (r.Kind != KindAnswer && r.Kind != KindChanged) || !strings.Contains(r.Content, `"files"`) {
		return nil
	}
	return r.message().Fields.Files()
}

// IsInSamePlace reports whether two messages of a room are displayed in the same thread, or both in none.
func (r *Record) IsInSamePlace(other *Record) bool {
	return r.Target() == other.Target() && r.message().Fields.InThread() == other.message().Fields.InThread()
}

// Attachment is the file of a message.
type Attachment struct {
	Partition int
	Seq       uint64
	Time      int64 // of the message
	Key       filestore.Key
	File      comms.File
}

// Attachments scans a room and returns the files in its messages. A closed room has none. It returns an error, along with
// what it has found, unless it has read all records. After success, any other file of the room can be deleted.
func Attachments(ctx context.Context, log Log, partition int, room string) (found []Attachment, err error) {
	head, info, err := log.Head(ctx, partition, room)
	if err != nil || info.IsClosed() {
		return nil, err
	}
	last := uint64(0)
	var damage error
	for r, err := range EachRecord(ctx, log, partition, room, 1) {
		if err != nil {
			return found, err
		}
		if key, ok := r.FileKey(); ok {
			file, _ := r.message().Fields.File()
			found = append(found, Attachment{Partition: partition, Seq: r.Seq, Time: r.Time, Key: key, File: file})
		}
		last, damage = r.Seq, cmp.Or(damage, r.DamageError())
	}
	if last < head.Seq {
		return found, fmt.Errorf("cannot list a room's files: storage returned only the first %d of the room's %d records", last, head.Seq)
	}
	return found, damage
}
