package push

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/searchindex"
	"positivity-exchange/shard/stored"
)

// An @channel and a reply do not name all of their recipients, and only a user's personal room shows whether the user is a
// member of the room or has chosen to follow the thread. The shard therefore reads the personal room of each user with
// push notifications, slowly, and once for all the messages that have arrived since the previous round.

const (
	maxFanOuts = 1000                 // messages that wait for a round; further ones send no notifications
	fanOutPace = 5 * time.Millisecond // between two users
)

// fanOut is a message whose recipients depend on their account settings.
type fanOut struct {
	rec     comms.Record
	records searchindex.Room // of its room, up to the message

	// prepare sets the remaining fields.
	facts room.Facts
	root  uint64          // of its thread; 0 for an @channel
	named map[string]bool // the users whom the thread may involve, and the user whom the message answers
}

// FanOut queues a stored reply or @channel for Run, unless the queue is full. records are those of its room, up to rec.
func (n *Notifier) FanOut(rec comms.Record, records searchindex.Room) {
	select {
	case n.fanOuts <- &fanOut{rec: rec, records: records}:
	default:
	}
}

// Run sends the push requests for the messages of FanOut, in rounds with a pause between them. It returns after ctx and
// all its requests have ended.
func (n *Notifier) Run(ctx context.Context, pause time.Duration) {
	defer n.requests.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case first := <-n.fanOuts:
			round := []*fanOut{first}
			for range len(n.fanOuts) {
				round = append(round, <-n.fanOuts)
			}
			n.fanOutRound(ctx, round)
		}
		if ctxtime.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// fanOutRound sends the push requests for some messages. As elsewhere, a failure drops the notification.
func (n *Notifier) fanOutRound(ctx context.Context, round []*fanOut) {
	users := n.opts.Accounts.PushUsers()
	round = slices.DeleteFunc(round, func(f *fanOut) bool {
		err := f.prepare(ctx, n, users)
		if err != nil {
			n.opts.Logger.Debug("cannot find the recipients of a push notification", "err", err)
		}
		return err != nil
	})
	for _, user := range users {
		readable := slices.DeleteFunc(slices.Clone(round), func(f *fanOut) bool { return !n.MayBeNotified(&f.facts, user) })
		if len(readable) == 0 || !n.HasTargets(user) {
			continue
		}
		if err := n.fanOutTo(ctx, user, readable); err != nil {
			n.opts.Logger.Debug("cannot send a push notification", "user", user, "err", err)
		}
		if ctxtime.Sleep(ctx, fanOutPace) != nil {
			return
		}
	}
}

// prepare reads what the decisions for all users have in common.
func (f *fanOut) prepare(ctx context.Context, n *Notifier, users []string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	f.facts, err = stored.Facts(ctx, n.opts.Log, f.records.Name)
	if err != nil || f.rec.Fields.Everyone() {
		return err
	}
	accounts, deadline := n.opts.Accounts, time.Now().Add(readTimeout)
	f.root, f.named, err = f.records.Involved(ctx, f.rec.Seq, users, accounts.Private(), deadline)
	if to, _, _ := f.rec.Answer(); err == nil {
		f.named[to.User] = true
	}
	return err
}

// fanOutTo sends a push request for each of the messages that addresses a user who wants it.
func (n *Notifier) fanOutTo(ctx context.Context, user string, round []*fanOut) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	personal, err := stored.Facts(ctx, n.opts.Log, comms.PersonalRoom(user))
	if err != nil {
		return err
	}
	for _, f := range round {
		call := Request(user, f.records.Name, f.rec)
		if call.Reason, err = f.reason(ctx, n.reader(user), personal.Set); err != nil {
			return err
		}
		isFannedOut := call.Reason == comms.ReasonEveryone || call.Reason == comms.ReasonThread // The shard sends the others.
		if isFannedOut && Wants(personal.Set, call) {
			n.requests.Go(func() { n.shard.SendRequest(call) })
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
		UnreadQuery: asked, Reader: reader, MaxItems: 1, Deadline: time.Now().Add(readTimeout),
	})
	if len(found.Items) == 0 {
		return "", err
	}
	return found.Items[0].Reason, nil
}
