package shard

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Routers store the bytes of files, and shards decide how long they stay. A file is deleted with its message. A
// periodic sweep removes what that misses: files of expired messages, uploads that were never posted, and deletions
// that failed.
//
// The sweep needs no lock against new messages. A message is accepted only if its file is younger than fileLifetime,
// and the sweep deletes only files that are older than sweepGrace, after a scan that began less than sweepTimeout ago.
const (
	fileLifetime  = 4 * time.Hour
	sweepGrace    = 6 * time.Hour
	sweepTimeout  = 30 * time.Minute // for one room
	sweepInterval = 6 * time.Hour
)

var (
	errGuestFile    = room.NotAllowed("sharing files requires an account: register your name first")
	errFileMissing  = &comms.Error{Code: comms.CodeBadRange, Message: "the file was not uploaded, or the upload has expired; upload it again"}
	errTooManyFiles = &comms.Error{Code: comms.CodeBadRange, Message: "these messages have too many files for one deletion; delete fewer at a time"}
)

// sendFile stores a message that has a file, provided that its author has uploaded the file.
func (a *actor) sendFile(c comms.SendMessage) {
	fields := c.File.Fields()
	if c.Answers != 0 {
		fields += "," + comms.Answer{Seq: c.Answers}.Fields()
	}
	fields = withThreadField(fields, c, a.isDirectRoom)
	rec := roomlog.Record{Room: c.Room, Kind: roomlog.KindAnswer, User: a.User, ID: c.ID, Content: comms.JoinContent(c.Content, fields)}
	a.session.flushAndDelegate() // The file store may block, and must not delay commits.
	refusal, err := a.checkUpload(c)
	if refusal == nil && err == nil {
		refusal, err = a.checkReplyTarget(c)
	}
	a.submitChecked(rec, c, refusal, err)
}

// checkUpload returns the reason why a message's file cannot be posted, or nil. err is a storage error.
func (a *actor) checkUpload(c comms.SendMessage) (refusal, err error) {
	files := roomlog.Files(a.session.server.opts.Log)
	switch {
	case a.Key == "":
		return errGuestFile, nil
	case files == nil:
		return errFileMissing, nil
	}
	ctx, cancel := context.WithTimeout(a.session.ctx, fileCheckTimeout)
	defer cancel()
	key := filestore.KeyOf(c.Room, a.User, c.ID, c.File.SHA256)
	var info filestore.Info
	if tiered, ok := files.(*filestore.Tiered); ok {
		info, err = tiered.StatWithin(ctx, key, bucketCheckTimeout)
	} else {
		info, err = files.Stat(ctx, key)
	}
	if errors.Is(err, filestore.ErrBucket) {
		// Retries would hold up the user's later messages. Clients post only after an upload, and one that does not
		// merely breaks its own link.
		return nil, nil
	}
	if err != nil && !errors.Is(err, filestore.ErrNotFound) {
		return nil, err
	}
	if !info.Complete || info.Size != c.File.Size || time.Since(info.Uploaded) > fileLifetime {
		return errFileMissing, nil
	}
	return nil, nil
}

// fileCheckTimeout is short because the check blocks a connection, which a router shares among its relayed clients.
const fileCheckTimeout, bucketCheckTimeout = time.Second, 250 * time.Millisecond

// withCommentsFiles adds the files of the comments to the messages of a deletion. Its errors can be sent to the client.
func (p *partition) withCommentsFiles(ctx context.Context, name string, messages []roomlog.Record) ([]roomlog.Record, error) {
	for _, comment := range messages {
		if comment.HasFile() || !includesLastPart(messages, comment) {
			continue
		}
		for _, seq := range comment.Files() {
			if slices.ContainsFunc(messages, func(m roomlog.Record) bool { return m.Seq == seq }) {
				continue
			}
			file, err := p.readRecord(ctx, name, seq)
			if err != nil {
				return nil, storageError(err, name)
			}
			if file != nil && file.User == comment.User && file.HasFile() {
				messages = append(messages, *file)
			}
		}
		if len(messages) > comms.MaxChanged {
			return nil, errTooManyFiles
		}
	}
	slices.SortFunc(messages, func(a, b roomlog.Record) int { return cmp.Compare(a.Seq, b.Seq) })
	return messages, nil
}

// includesLastPart reports whether messages include the end of the message that begins with first. Deleting only the start
// of a long message is an edit, which must not delete its files.
func includesLastPart(messages []roomlog.Record, first roomlog.Record) bool {
	last, isPart := comms.FindPart(first.ID)
	last.Number = last.Count
	return !isPart || slices.ContainsFunc(messages, func(m roomlog.Record) bool { return m.ID == last.ID() })
}

// deleteFiles removes the files of deleted messages in the background. It takes the messages as they were before the
// deletion.
func (s *Server) deleteFiles(messages []roomlog.Record) {
	var keys []filestore.Key
	for i := range messages {
		if key, ok := messages[i].FileKey(); ok {
			keys = append(keys, key)
		}
	}
	files := roomlog.Files(s.opts.Log)
	if files == nil || len(keys) == 0 {
		return
	}
	s.wg.Go(func() {
		deleted := time.Now()
		for _, key := range keys {
			err := s.deleteFile(s.ctx, key)
			err = retryWhileBucketFails(s.ctx, err, func() error { return deleteIfOlder(s.ctx, files, key, deleted, s.deleteFile) })
			if err != nil && s.ctx.Err() == nil {
				s.logger.Warn("cannot delete the file of a deleted message; the next periodic file cleanup will retry", "err", err)
			}
		}
	})
}

// deleteFunc deletes a file, like filestore.Store.Delete.
type deleteFunc func(context.Context, filestore.Key) error

// deleteFile is a deleteFunc that returns once the file's quota is free. If its erasure must wait for the eraseBudget, that
// continues in the background.
func (s *Server) deleteFile(_ context.Context, key filestore.Key) error {
	files, job, deleted := roomlog.Files(s.opts.Log), eraseJob{file: key}, time.Now()
	result, hasReturned := make(chan error, 1), false
	ctx := s.erasures.paced(s.ctx, job, func() {
		hasReturned = true
		result <- nil
	})
	s.wg.Go(func() {
		err := files.Delete(ctx, key)
		if !hasReturned {
			result <- err
			return
		}
		defer s.erasures.forget(job)
		for err != nil && ctx.Err() == nil {
			s.outages.erasing.Observe(err)
			if ctxtime.Sleep(ctx, eraseRetryFactor*s.timing.eraseQuiet) == nil {
				err = deleteIfOlder(ctx, files, key, deleted, files.Delete)
			}
		}
		s.outages.erasing.Observe(nil)
	})
	return <-result
}

// retryWhileBucketFails repeats a deletion that has ended with err, for about half an hour. The sweep does the rest.
func retryWhileBucketFails(ctx context.Context, err error, again func() error) error {
	for wait := 5 * time.Second; wait < 10*time.Minute; wait += wait / 2 {
		mayPass := errors.Is(err, filestore.ErrBucket) || errors.Is(err, filestore.ErrUnreadable)
		if !mayPass || ctxtime.Sleep(ctx, wait) != nil {
			break
		}
		err = again()
	}
	return err
}

// deleteIfOlder deletes a file unless it was uploaded again since cutoff.
func deleteIfOlder(ctx context.Context, files filestore.Store, key filestore.Key, cutoff time.Time, remove deleteFunc) error {
	var info filestore.Info
	err := filestore.Classify(ctx, files, func() (err error) {
		info, err = files.Stat(ctx, key)
		return err
	})
	if err == nil && info.Uploaded.Before(cutoff) {
		err = remove(ctx, key)
	}
	if errors.Is(err, filestore.ErrNotFound) {
		return nil
	}
	return err
}

// deleteUnpostedFile removes the file of a message whose ID was already taken, in the background. It scans the room
// first, because a client that reuses IDs without announcing its retries can have posted the same file long ago.
func (s *Server) deleteUnpostedFile(message *roomlog.Record) {
	key, ok := message.FileKey()
	files := roomlog.Files(s.opts.Log)
	if !ok || files == nil {
		return
	}
	s.wg.Go(func() {
		s.unpostedScan.Lock()
		defer s.unpostedScan.Unlock()
		_, err := files.Stat(s.ctx, key)
		if err == nil {
			err = sweepRoom(s.ctx, s.opts.Log, key.Room, []filestore.Key{key}, 0, s.deleteFile)
		}
		if err != nil && !errors.Is(err, filestore.ErrNotFound) && s.ctx.Err() == nil {
			s.logger.Warn("cannot delete the file of a rejected message; the periodic file cleanup will retry", "err", err)
		}
	})
}

// sweepFilesPeriodically sweeps the files of the partitions that are assigned to this shard, soon after the start and
// then every sweepInterval, until ctx ends.
func (s *Server) sweepFilesPeriodically(ctx context.Context) {
	for wait := s.timing.eraseQuiet; ctxtime.Sleep(ctx, wait) == nil; {
		wait = sweepInterval
		table, self := s.opts.Gossip.Table(), s.opts.Gossip.Self()
		err := sweepFiles(ctx, s.opts.Log, sweepGrace, s.deleteFile, func(partition int) bool {
			owner, ok := table.Owner(partition)
			return ok && owner.Boot == self.Boot && !s.doubtsClock()
		})
		if err != nil && ctx.Err() == nil {
			s.logger.Warn("cannot remove unused files; retrying in an hour", "err", err)
			wait = time.Hour
		}
	}
}

// sweepFiles deletes the files in the selected partitions that no message refers to and that are older than grace.
func sweepFiles(ctx context.Context, log roomlog.Log, grace time.Duration, remove deleteFunc, selected func(partition int) bool) error {
	files := roomlog.Files(log)
	if files == nil {
		return nil
	}
	keys, err := files.List(ctx, "")
	if err != nil {
		return err
	}
	byRoom := map[string][]filestore.Key{}
	for _, key := range keys {
		if selected(membership.Partition(key.Room)) {
			byRoom[key.Room] = append(byRoom[key.Room], key)
		}
	}
	for name, keys := range byRoom {
		if failed := sweepRoom(ctx, log, name, keys, grace, remove); err == nil { // One unreadable room must not stop the sweep.
			err = failed
		}
	}
	return err
}

// sweepRoom deletes those of a room's files that no message refers to and that are older than grace.
// If any part of the room is unreadable, the room keeps all its files.
func sweepRoom(ctx context.Context, log roomlog.Log, name string, keys []filestore.Key, grace time.Duration, remove deleteFunc) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	cutoff := time.Now().Add(-grace) // taken before the scan, in case the process is suspended during it
	attachments, err := roomlog.Attachments(ctx, log, membership.Partition(name), name)
	if err != nil {
		return err
	}
	attached := map[filestore.Key]bool{}
	for _, a := range attachments {
		attached[a.Key] = true
	}
	files := roomlog.Files(log)
	var unreadable error
	for _, key := range keys {
		if attached[key] {
			continue
		}
		if err := deleteIfOlder(ctx, files, key, cutoff, remove); errors.Is(err, filestore.ErrUnreadable) {
			unreadable = err
		} else if err != nil {
			return err
		}
	}
	return unreadable
}

// deleteRoomFiles removes the files of a room that has just been closed, in the background.
func (s *Server) deleteRoomFiles(name string) {
	files := roomlog.Files(s.opts.Log)
	if files == nil {
		return
	}
	sweep := func() error {
		keys, err := files.List(s.ctx, name)
		if err == nil && len(keys) > 0 {
			err = sweepRoom(s.ctx, s.opts.Log, name, keys, 0, s.deleteFile) // which checks in storage that the room is closed
		}
		return err
	}
	s.wg.Go(func() {
		err := retryWhileBucketFails(s.ctx, sweep(), sweep)
		if err != nil && s.ctx.Err() == nil {
			s.logger.Warn("cannot delete the files of a closed room; the next periodic file cleanup will retry", "err", err)
		}
	})
}
