package transfer

import (
	"context"
	"errors"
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
	return m.report, m.Move.Finish(ctx)
}

func (m *FileMover) pass(ctx context.Context) error {
	keys, err := m.Move.Remaining(ctx)
	if err != nil {
		return err
	}
	m.total += uint64(len(keys))
	byRoom := map[string][]filestore.Key{}
	for _, key := range keys {
		byRoom[key.Room] = append(byRoom[key.Room], key)
	}
	for room, keys := range byRoom {
		if err := m.moveRoom(ctx, room, keys); err != nil {
			return err
		}
	}
	return nil
}

func (m *FileMover) moveRoom(ctx context.Context, room string, keys []filestore.Key) error {
	attachments, err := roomlog.Attachments(ctx, m.Log, m.Partition(room), room)
	if err != nil && !errors.Is(err, roomlog.ErrNoRoom) && !errors.Is(err, roomlog.ErrDamaged) {
		return err
	}
	byKey := map[filestore.Key]roomlog.Attachment{}
	for _, a := range attachments {
		byKey[a.Key] = a
	}
	moves, ctx := errgroup.WithContext(ctx)
	moves.SetLimit(concurrentMoves)
	for _, key := range keys {
		moves.Go(func() error {
			for attempt := 1; ; attempt++ {
				err := m.moveFile(ctx, key, byKey[key])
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
	case a.Seq != 0 && wasDeleted(ctx, m.Log, a): // Its shard may have looked for the copy too early.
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
