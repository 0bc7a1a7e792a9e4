package transfer

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// A move between the embedded store and S3 must neither spread a damaged file nor bring back a deleted one. Only the
// messages show which those are, so this file drives a filestore.Move from the room log.

// concurrentMoves hides the latency of S3, and leaves most of a machine to the chat.
const concurrentMoves = 4

// moveAttempts lets a move of several hours survive an election or a brief failure of S3.
const moveAttempts = 5

// FileMover moves the files of a log that may be in use.
type FileMover struct {
	Log       roomlog.Log
	Move      *filestore.Move
	Partition func(room string) int
	Progress  func(done, total uint64)

	mu          sync.Mutex
	report      FileReport
	done, total uint64
}

// Run moves all files. Those in the report's Lost are damaged, and stay where they are.
func (m *FileMover) Run(ctx context.Context) (FileReport, error) {
	for range 2 { // The second pass finds the uploads that were in progress when the move began.
		if err := m.pass(ctx); err != nil || len(m.report.Lost) > 0 {
			return m.report, err
		}
	}
	arrived, err := m.Move.Arrived(ctx)
	if err == nil {
		err = m.eachRoom(ctx, arrived, m.discardDeleted)
	}
	if err != nil {
		return m.report, err
	}
	return m.report, m.Move.Finish(ctx)
}

func (m *FileMover) pass(ctx context.Context) error {
	keys, err := m.Move.Remaining(ctx)
	if err != nil {
		return err
	}
	m.total += uint64(len(keys))
	all := postedFiles{}
	err = m.eachRoom(ctx, keys, func(_ context.Context, _ string, files postedFiles) error {
		maps.Copy(all, files)
		return nil
	})
	if err != nil {
		return err
	}
	// NATS reads and frees whole blocks, which files of the same age share. In any other order, it would read each block
	// many times, and free most of them only at the end.
	slices.SortFunc(keys, func(a, b filestore.Key) int { return cmp.Compare(all[a].Time, all[b].Time) })
	return m.moveFiles(ctx, keys, all)
}

// postedFiles has files with their messages. The value is zero for a file without a message.
type postedFiles map[filestore.Key]roomlog.Attachment

func (m *FileMover) eachRoom(ctx context.Context, keys []filestore.Key, visit func(context.Context, string, postedFiles) error) error {
	byRoom := map[string]postedFiles{}
	for _, key := range keys {
		if byRoom[key.Room] == nil {
			byRoom[key.Room] = postedFiles{}
		}
		byRoom[key.Room][key] = roomlog.Attachment{}
	}
	for room, files := range byRoom {
		attachments, err := roomlog.Attachments(ctx, m.Log, m.Partition(room), room)
		if err := unlessUnreadable(err); err != nil {
			return err
		}
		for _, a := range attachments {
			if _, isListed := files[a.Key]; isListed {
				files[a.Key] = a
			}
		}
		if err := visit(ctx, room, files); err != nil {
			return err
		}
	}
	return nil
}

// unlessUnreadable drops the errors of a missing or damaged room, whose files move like those without a message.
func unlessUnreadable(err error) error {
	if errors.Is(err, roomlog.ErrNoRoom) || errors.Is(err, roomlog.ErrDamaged) {
		return nil
	}
	return err
}

// discardDeleted removes the copies whose message is deleted, such as those of a killed move. They look like uploads that
// are about to be posted, but their key follows from their content and from what remains of the message.
func (m *FileMover) discardDeleted(ctx context.Context, room string, files postedFiles) error {
	hashes := map[filestore.Key]string{}
	for key, a := range files {
		if a.Seq != 0 {
			continue
		}
		hash, err := m.Move.HashOfCopy(ctx, key)
		if err == nil {
			hashes[key] = hash
		} else if !errors.Is(err, filestore.ErrNotFound) {
			return err
		}
	}
	if len(hashes) == 0 {
		return nil
	}
	deleted := map[filestore.Key]bool{}
	for r, err := range roomlog.EachRecord(ctx, m.Log, m.Partition(room), room, 1) {
		if err != nil {
			return unlessUnreadable(err)
		}
		if key, ok := r.FileKey(); ok { // A client can reuse the ID of a deleted message.
			delete(hashes, key)
			delete(deleted, key)
		}
		if !r.IsDeleted() {
			continue
		}
		for key, hash := range hashes {
			if filestore.KeyOf(room, r.User, r.ID, hash) == key {
				deleted[key] = true
			}
		}
	}
	for key := range deleted {
		if err := m.Move.Discard(ctx, key); err != nil {
			return err
		}
	}
	return nil
}

func (m *FileMover) moveFiles(ctx context.Context, keys []filestore.Key, files postedFiles) error {
	moves, ctx := errgroup.WithContext(ctx)
	moves.SetLimit(concurrentMoves)
	for _, key := range keys {
		moves.Go(func() error {
			for attempt := 1; ; attempt++ {
				err := m.moveFile(ctx, key, files[key])
				if err == nil || attempt == moveAttempts || ctxtime.Sleep(ctx, time.Duration(attempt)*time.Second) != nil {
					return err
				}
			}
		})
	}
	return moves.Wait()
}

// moveFile moves one file. a is zero for a file without a message, which may yet be posted.
func (m *FileMover) moveFile(ctx context.Context, key filestore.Key, a roomlog.Attachment) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	size, fault := m.Move.Copy(ctx, key, a.File)
	var err error
	switch {
	case a.Seq != 0 && wasDeleted(ctx, m.Log, a): // The shard's deletion may have preceded the copy.
		a, fault = roomlog.Attachment{}, filestore.ErrNotFound
		err = errors.Join(m.Move.Discard(ctx, key), m.Move.Release(ctx, key))
	case fault == nil:
		err = m.Move.Release(ctx, key)
	case errors.Is(fault, filestore.ErrNotFound) && a.Seq != 0:
		_, fault = m.Move.Copy(ctx, key, a.File) // Another move may have been faster.
	case !errors.Is(fault, filestore.ErrNotFound) && !errors.Is(fault, filestore.ErrDamaged):
		err = fault
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if fault == nil {
		m.report.Files++
		m.report.Bytes += size
	} else if a.Seq != 0 {
		m.report.Lost = append(m.report.Lost, FileFault{a, fault})
	}
	m.done++
	m.Progress(m.done, m.total)
	return nil
}
