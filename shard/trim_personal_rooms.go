package shard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// Every stored read position adds a record to a personal room, although only the room's current facts matter. The
// retention scan therefore removes the old records. Two records are referred to by number, and are first appended again:
// the saved client state and the profile picture. Each step follows from what is stored, so any shard can continue.

const (
	// personalHistory is how long records stay, for clients that reconnect and for hasNotLeftSince.
	personalHistory = 48 * time.Hour
	// defaultTrimBatch is the default of Options.TrimBatch. Moving a picture adds a permanent record to accounts.Room,
	// and must stay rare.
	defaultTrimBatch = 250
)

// trimBatchEnd returns the sequence that follows the smallest batch of records that is worth removing.
func (s *Server) trimBatchEnd(info roomlog.RoomInfo) uint64 {
	return max(info.First, 1) + cmp.Or(s.opts.TrimBatch, defaultTrimBatch)
}

// isTrimDue reports whether a room is a personal room with a batch of old records.
func (s *Server) isTrimDue(ctx context.Context, partition int, info roomlog.RoomInfo) (bool, error) {
	if !comms.IsPersonal(info.Name) || info.Name == accounts.Room || info.IsClosed() {
		return false, nil
	}
	s.background.yield(ctx)
	found, err := s.opts.Log.Read(ctx, partition, info.Name, s.trimBatchEnd(info), 1, 1)
	return len(found) > 0 && isTrimmable(&found[0]), err
}

// isTrimmable reports whether a record of a personal room is old bookkeeping. A message that a program has posted there
// is not.
func isTrimmable(r *roomlog.Record) bool {
	isBookkeeping := r.Kind == roomlog.KindSet || r.IsDeleted() || r.IsProfilePicture() || r.IsStandIn()
	return isBookkeeping && time.Since(time.UnixMilli(r.Time)) > personalHistory
}

// trimIfDue takes the next step towards removing the old records of a personal room. The caller holds eraseSlot.
func (p *partition) trimIfDue(ctx context.Context, epoch uint64, info roomlog.RoomInfo) error {
	s := p.server
	if isDue, err := s.isTrimDue(ctx, p.id, info); err != nil || !isDue {
		return err
	}
	// The appended records have the user's name, so retention would take their dates as proof of a correct clock.
	s.observeClock(time.Now())
	if isPlausible, err := s.hasRecentActivity(ctx); err != nil || !isPlausible {
		return err
	}
	r, err := p.openRoom(ctx, info.Name)
	if err != nil {
		return err
	}
	read, head := p.beginRead(info.Name), r.Head().Seq // A pending read keeps the room open.
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.endRead(read)
	}()
	first, err := p.findFirstRetained(ctx, info.Name, max(info.First, 1), head, isTrimmable)
	if err != nil || first < s.trimBatchEnd(info) {
		return err
	}
	if isSafe, err := p.movePicture(ctx, info.Name, first); err != nil || !isSafe {
		return err
	}
	_, err = p.storeInRoom(ctx, info.Name, func(r *openRoom, outcome chan<- room.Outcome) {
		r.RenewClientState(first, outcome)
	})
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cutRoom(ctx, epoch, r, first, nil)
}

// movePicture reports whether a user's picture survives the removal of the records before first. If not, it takes one
// of two steps: the first scan copies the picture's message, and the second points the account to the copy. The third
// scan can then trim. One step per scan gives routers and running exports time to finish with the previous state.
func (p *partition) movePicture(ctx context.Context, name string, first uint64) (isSafe bool, err error) {
	s, user := p.server, comms.RoomPeople(name)[0]
	if err := query.ReadAccounts(ctx, s.opts.Log, membership.Partition(accounts.Room), s.opts.Accounts); err != nil {
		return false, err
	}
	profile := s.opts.Accounts.Profile(user)
	if profile.Picture == "" || profile.PictureSeq >= first {
		return true, nil
	}
	files, err := roomlog.Attachments(ctx, s.opts.Log, p.id, name)
	if err != nil || s.opts.ChangeAccount == nil {
		return false, err
	}
	for _, file := range slices.Backward(files) {
		if !strings.HasPrefix(file.File.SHA256, profile.Picture) {
			continue
		}
		if file.Seq < first {
			return false, p.copyMessage(ctx, name, file.Seq)
		}
		move := comms.ChangeName{User: user, Do: comms.MovePicture, Value: fmt.Sprint(file.Seq, ":", file.File.SHA256)}
		return false, s.opts.ChangeAccount(ctx, move)
	}
	return true, nil // The user has deleted the picture's message.
}

// copyMessage appends the message of a file again, unless the message may have been deleted meanwhile.
func (p *partition) copyMessage(ctx context.Context, name string, seq uint64) error {
	p.mu.Lock()
	changes := p.textChanges
	p.mu.Unlock()
	message, err := p.readRecord(ctx, name, seq)
	if err != nil || message == nil || !message.HasFile() {
		return err
	}
	_, err = p.storeInRoom(ctx, name, func(r *openRoom, outcome chan<- room.Outcome) {
		r.CopyMessage(*message, func() bool { return p.textChanges == changes }, outcome)
	})
	return err
}

// withPictureCopies adds the messages that share a picture's file to a deletion. Backups would otherwise report their
// file as missing. Its errors can be sent to the client.
func (p *partition) withPictureCopies(ctx context.Context, name string, messages []roomlog.Record) ([]roomlog.Record, error) {
	if len(messages) != 1 || !messages[0].IsProfilePicture() {
		return messages, nil
	}
	key, _ := messages[0].FileKey()
	for r, err := range roomlog.EachRecord(ctx, p.server.opts.Log, p.id, name, 1) {
		if err != nil {
			return nil, storageError(err, name)
		}
		if other, _ := r.FileKey(); other == key && r.Seq != messages[0].Seq {
			messages = append(messages, *r)
		}
	}
	return messages, nil
}
