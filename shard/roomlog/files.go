package roomlog

import (
	"context"
	"fmt"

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

// AttachedFiles scans a room and returns the keys of the files in its messages. A closed room has none. It fails unless
// it has read the room to its end, so a file that is missing from the result can be deleted.
func AttachedFiles(ctx context.Context, log Log, partition int, room string) (map[filestore.Key]bool, error) {
	head, info, err := log.Head(ctx, partition, room)
	if err != nil {
		return nil, err
	}
	keys, last := map[filestore.Key]bool{}, uint64(0)
	if info.IsClosed() {
		return keys, nil
	}
	for r, err := range EachRecord(ctx, log, partition, room, 1) {
		if err != nil {
			return nil, err
		}
		if key, ok := r.FileKey(); ok {
			keys[key] = true
		}
		last = r.Seq
	}
	if last < head.Seq {
		return nil, fmt.Errorf("cannot list a room's files: storage returned only the first %d of the room's %d records", last, head.Seq)
	}
	return keys, nil
}
