package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// A file is erased one chunk per turn, which can take hours. Delete therefore first stores a mark with the time of the
// deletion, under CLUSTER.files.ROOM.HASH.deleted.SIZE. It frees the file's quota, and preserves the age across restarts.

// fileErasure is the deletion of one file.
type fileErasure struct {
	fileStore
	key       filestore.Key
	mark      string // the subject of the mark
	headerSeq uint64
	left      roomlog.Backlog // counts the chunks and the header
}

// Delete implements filestore.Store. All replicas overwrite the file's messages. Delete fails while a replica is
// offline, because that replica could keep the bytes permanently.
func (s fileStore) Delete(ctx context.Context, key filestore.Key) error {
	e, err := s.markDeleted(ctx, key)
	for err == nil && e.left.Count > 0 {
		err = s.log.takeTurn(ctx, s.stream, e.left, func(ctx context.Context) (int, error) { return 1, e.eraseNext(ctx) })
	}
	if errors.Is(err, filestore.ErrNotFound) {
		return nil
	}
	return err
}

// markDeleted stores a file's mark, unless an earlier call has.
func (s fileStore) markDeleted(ctx context.Context, key filestore.Key) (*fileErasure, error) {
	ctx, done, err := s.log.calls.begin(ctx, appendTimeout)
	if err != nil {
		return nil, err
	}
	defer done()
	header, headerSeq, err := s.header(ctx, key)
	if err != nil {
		return nil, err
	}
	e := &fileErasure{
		fileStore: s, key: key, headerSeq: headerSeq, mark: fmt.Sprint(s.prefix, key.Room, ".", key.Hash, ".deleted.", header.Size),
		left: roomlog.Backlog{Count: header.chunks() + 1, Since: time.Now()},
	}
	now, err := json.Marshal(e.left.Since)
	if err == nil {
		err = s.publish(ctx, e.mark, now, jetstream.WithExpectLastSequencePerSubject(0))
	}
	if isFull(err) { // The erasure then does not wait.
		return e, nil
	}
	if err != nil {
		return nil, err
	}
	mark, err := s.get(ctx, e.mark)
	if err == nil {
		err = json.Unmarshal(mark.data, &e.left.Since)
	}
	if errors.Is(err, filestore.ErrNotFound) {
		return e, nil
	}
	return e, err
}

// eraseNext erases the last chunk that exists, or else the header.
func (e *fileErasure) eraseNext(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, e.log.calls.scale(eraseStepTimeout)) // All other erasures wait for this turn.
	defer cancel()
	if err := e.log.awaitReplicas(ctx, e.stream, eraseMaxLag); err != nil {
		return err
	}
	_, headerSeq, err := e.header(ctx, e.key)
	if err != nil {
		return err
	}
	if headerSeq != e.headerSeq { // A new upload needs the chunks. If it is never posted, the sweep deletes it.
		e.left.Count = 0
		return e.removeMark(ctx)
	}
	for e.left.Count--; e.left.Count > 0; e.left.Count-- {
		m, err := e.get(ctx, e.chunkSubject(e.key, e.left.Count-1))
		if err == nil {
			return e.log.eraseMessage(ctx, e.stream, m.streamSeq)
		}
		if !errors.Is(err, filestore.ErrNotFound) {
			return err
		}
	}
	if err := e.log.awaitReplicas(ctx, e.stream, 0); err != nil {
		return err
	}
	if err := e.removeMark(ctx); err != nil {
		return err
	}
	// If a concurrent Put has replaced the header, the new one stays, so that List finds the chunks of that Put.
	return e.log.eraseMessage(ctx, e.stream, e.headerSeq)
}

func (e *fileErasure) removeMark(ctx context.Context) error {
	m, err := e.get(ctx, e.mark)
	if errors.Is(err, filestore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return e.log.requestRemoval(ctx, e.stream, e.log.eraseSubject(e.stream), fmt.Sprintf(`{"seq":%d,"no_erase":true}`, m.streamSeq))
}

// deletedBytes returns the original size of the files that await erasure.
func (s fileStore) deletedBytes(ctx context.Context) (total int64, err error) {
	marks, err := s.subjects(ctx, s.prefix+"*.*.deleted.*")
	if err != nil || len(marks) == 0 {
		return 0, err
	}
	headers, err := s.subjects(ctx, s.headerSubject(filestore.Key{Room: "*", Hash: "*"}))
	for _, mark := range marks {
		at := strings.LastIndex(mark, ".deleted.")
		if _, exists := slices.BinarySearch(headers, mark[:at]+".header"); exists { // Releases up to 0.10.0 leave the mark.
			size, _ := strconv.ParseInt(mark[at+len(".deleted."):], 10, 64)
			total += size
		}
	}
	return total, err
}
