package shard

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/searchindex"
	"positivity-exchange/shard/stored"
)

// An @channel and a reply do not name all of their recipients, and only a user's personal room shows whether the user is a
// member of the room or has chosen to follow the thread. The shard therefore reads the personal room of each user with
// push notifications, slowly, and once for all the messages that have arrived since the previous round.

const (
	maxFanOuts  = 1000                 // messages that wait for a round; further ones send no notifications
	fanOutPace  = 5 * time.Millisecond // between two users
	fanOutPause = 3 * time.Second      // between two rounds
)

// fanOut is a message whose recipients depend on their account settings.
type fanOut struct {
	rec     comms.Record
	records searchindex.Room // of its room, up to the message

	// prepare sets the remaining fields.
	facts room.Facts
	root  uint64          // of its thread; 0 for an @channel
	named map[string]bool // the users who have written in the thread, or whom it may mention
}

// fanOutPushes sends the push requests for the messages in s.fanOuts until ctx ends.
func (s *Server) fanOutPushes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case first := <-s.fanOuts:
			round := []*fanOut{first}
			for range len(s.fanOuts) {
				round = append(round, <-s.fanOuts)
			}
			s.fanOutRound(ctx, round)
		}
		if ctxtime.Sleep(ctx, s.timing.fanOutPause) != nil {
			return
		}
	}
}

// fanOutRound sends the push requests for some messages. As elsewhere, a failure drops the notification.
func (s *Server) fanOutRound(ctx context.Context, round []*fanOut) {
	round = slices.DeleteFunc(round, func(f *fanOut) bool {
		err := f.prepare(ctx, s)
		if err != nil {
			s.logger.Debug("cannot find the recipients of a push notification", "err", err)
		}
		return err != nil
	})
	for _, user := range s.opts.Accounts.PushUsers() {
		readable := slices.DeleteFunc(slices.Clone(round), func(f *fanOut) bool { return !s.mayBeNotified(&f.facts, user) })
		if len(readable) == 0 || !s.hasPush(user) {
			continue
		}
		if err := s.fanOutTo(ctx, user, readable); err != nil {
			s.logger.Debug("cannot send a push notification", "user", user, "err", err)
		}
		if ctxtime.Sleep(ctx, fanOutPace) != nil {
			return
		}
	}
}

// prepare reads what the decisions for all users have in common.
func (f *fanOut) prepare(ctx context.Context, s *Server) (err error) {
	ctx, cancel := context.WithTimeout(ctx, revalidateTimeout)
	defer cancel()
	f.facts, err = stored.Facts(ctx, s.opts.Log, f.records.Name)
	if err != nil || f.rec.Fields.Everyone() {
		return err
	}
	limits := searchindex.Limits{Records: comms.MaxThreadReplies, Bytes: 1 << 20, Deadline: time.Now().Add(revalidateTimeout)}
	root, replies, err := f.records.Thread(ctx, f.rec.Seq, 0, limits)
	if err != nil {
		return err
	}
	first, err := stored.Record(ctx, s.opts.Log, f.records.Name, root)
	f.root, f.named = root, map[string]bool{}
	for _, rec := range append(replies.Records, first) {
		for _, user := range append(s.opts.Accounts.PushCandidates(rec.Words()), rec.User) {
			f.named[user] = true
		}
	}
	return err
}

// fanOutTo sends a push request for each of the messages that addresses a user who wants it.
func (s *Server) fanOutTo(ctx context.Context, user string, round []*fanOut) error {
	ctx, cancel := context.WithTimeout(ctx, revalidateTimeout)
	defer cancel()
	personal, err := stored.Facts(ctx, s.opts.Log, comms.PersonalRoom(user))
	if err != nil {
		return err
	}
	for _, f := range round {
		call := pushRequest(user, f.records.Name, f.rec)
		if call.Reason, err = f.reason(ctx, s.reader(user), personal.Set); err != nil {
			return err
		}
		isFannedOut := call.Reason == comms.ReasonEveryone || call.Reason == comms.ReasonThread // see notifyRecipients
		if isFannedOut && push.Wants(personal.Set, call) {
			s.wg.Go(func() { s.sendPushRequest(call) })
		}
	}
	return nil
}

// reason returns why the message addresses a reader with these account settings, or "".
func (f *fanOut) reason(ctx context.Context, reader attention.Reader, personal map[string]string) (string, error) {
	key := comms.ThreadChoice{Root: f.root}.Fact(f.records.Name).Key
	_, choice, _ := comms.Fact{Key: key, Value: personal[key]}.ThreadChoice()
	if !f.named[reader.User] && !choice.Follows {
		return reader.Reason(f.rec, false), nil
	}
	asked := comms.UnreadQuery{Ranges: comms.Spans{{f.rec.Seq, f.rec.Seq}}, Threads: []comms.ThreadChoice{choice}}
	found, err := f.records.Unread(ctx, searchindex.UnreadQuery{
		UnreadQuery: asked, Reader: reader, MaxItems: 1, Deadline: time.Now().Add(revalidateTimeout),
	})
	if len(found.Items) == 0 {
		return "", err
	}
	return found.Items[0].Reason, nil
}
