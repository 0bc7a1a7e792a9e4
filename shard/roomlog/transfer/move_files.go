package transfer

import (
	"cmp"
	"context"
	"errors"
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
	Log        roomlog.Log
	Move       *filestore.Move
	Partitions int
	Partition  func(room string) int
	Progress   func(done, total uint64)

	mu          sync.Mutex
	report      FileReport
	abandoned   []filestore.Key // the files that cannot be moved
	done, total uint64
}

// Run moves all files. Those in the report's Lost stay where they are, and the cluster then keeps its folder.
func (m *FileMover) Run(ctx context.Context) (_ FileReport, err error) {
	var posted postedFiles
	for range 2 { // The second pass finds the uploads that were in progress when the move began.
		if posted, err = m.pass(ctx); err != nil || len(m.report.Lost) > 0 {
			return m.report, err
		}
	}
	arrived, err := m.Move.Arrived(ctx)
	if err != nil {
		return m.report, err
	}
	unposted := map[string][]filestore.Key{}
	for _, key := range arrived {
		if _, isPosted := posted[key]; !isPosted {
			unposted[key.Room] = append(unposted[key.Room], key)
		}
	}
	for room, keys := range unposted {
		if err := m.discardDeleted(ctx, room, keys); err != nil {
			return m.report, err
		}
	}
	if len(m.report.Unchecked) > 0 {
		accepted, err := isAccepted(ctx, m.Log, uncheckedID)
		if !accepted || m.report.WasInterrupted() {
			return m.report, cmp.Or(err, ErrUnchecked)
		}
	}
	return m.report, m.Move.Finish(ctx, m.abandoned...)
}

// ErrUnchecked means that a move cannot account for all files. FileReport.Unchecked has the reasons.
var ErrUnchecked = errors.New("some rooms cannot be read, so their files are unaccounted for")

// postedFiles has the files to which messages refer.
type postedFiles map[filestore.Key]roomlog.Attachment

// pass moves the files that the source lists, and those of all messages that the target does not list. If a listing
// fails, it moves the messages' files before it returns that error.
func (m *FileMover) pass(ctx context.Context) (postedFiles, error) {
	keys, sourceErr := m.Move.Remaining(ctx)
	posted := postedFiles{}
	m.report.Unchecked, m.report.Accepted = nil, nil
	err := m.report.eachAttachment(ctx, m.Log, Options{Partitions: m.Partitions}, func(a roomlog.Attachment) error {
		posted[a.Key] = a
		return nil
	})
	if err != nil {
		return nil, err
	}
	arrived, targetErr := m.Move.Arrived(ctx)
	slices.SortFunc(arrived, filestore.Key.Compare)
	for key := range posted {
		if _, hasArrived := slices.BinarySearchFunc(arrived, key, filestore.Key.Compare); !hasArrived {
			keys = append(keys, key)
		}
	}
	// NATS reads and frees whole blocks, which files of the same age share. In any other order, it would read each block
	// many times, and free most of them only at the end.
	slices.SortFunc(keys, func(a, b filestore.Key) int { return cmp.Or(cmp.Compare(posted[a].Time, posted[b].Time), a.Compare(b)) })
	keys = slices.Compact(keys)
	m.total += uint64(len(keys))
	return posted, cmp.Or(m.moveFiles(ctx, keys, posted), sourceErr, targetErr)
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
func (m *FileMover) discardDeleted(ctx context.Context, room string, unposted []filestore.Key) error {
	hashes := map[filestore.Key]string{}
	for _, key := range unposted {
		hash, err := m.Move.HashOfCopy(ctx, key)
		if err == nil {
			hashes[key] = hash
		} else if !filestore.IsFileFault(err) {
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
	case !filestore.IsFileFault(fault):
		err = fault
	}
	if err != nil {
		return err
	}
	var losses FileReport
	if fault != nil && a.Seq != 0 {
		if err := losses.addLoss(ctx, m.Log, FileFault{a, fault}); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.report.Lost = append(m.report.Lost, losses.Lost...)
	m.report.Accepted = append(m.report.Accepted, losses.Accepted...)
	if fault == nil {
		m.report.Files++
		m.report.Bytes += size
	} else {
		m.abandoned = append(m.abandoned, key)
	}
	m.done++
	m.Progress(m.done, m.total)
	return nil
}
