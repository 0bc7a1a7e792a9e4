package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/router/internal/relay"
)

const (
	dedupWindow = 2000                   // number of recent records that the shard searches for a duplicate if no deliveryIndex is used
	retryDelay  = 100 * time.Millisecond // pause before the room is rejoined to retry a message
)

// webhookRooms gives webhooks access to rooms through the relay. It implements webhook.Rooms.
type webhookRooms struct {
	server     *Server
	deliveries *deliveryIndexes
}

// webhookSubscription is a webhook's subscription to a room (a client.Seat). It implements relay.Subscriber.
type webhookSubscription struct {
	granted  chan comms.UserJoinedRoom // receives the shard's response to the join
	result   chan error                // receives why the subscription ended, or the outcome of the posted message
	onRecord func(comms.Record)        // called with each of the room's records; may be nil
}

func (s *webhookSubscription) Joined(a *relay.Room, answer comms.UserJoinedRoom) {
	if s.onRecord != nil {
		a.Follow(s, s.onRecord)
	}
	s.granted <- answer
}

func (s *webhookSubscription) Left(a *relay.Room, err error) {
	if a != nil {
		a.Unfollow(s)
	}
	s.finish(cmp.Or(err, errSubscriptionLost))
}

// errSubscriptionLost is reported when the relay ends a room subscription without a reason. A nil error would mean that the
// message is stored.
var errSubscriptionLost = errors.New("the webhook lost its subscription to the room before the message was confirmed; retry the request")

func (s *webhookSubscription) Posted(e client.Said) { s.finish(e.Err) }

// finish sends err to s.result. It drops err if the channel still holds an earlier result.
func (s *webhookSubscription) finish(err error) {
	select {
	case s.result <- err:
	default:
	}
}

// join joins a room as the given user, and waits for the shard's response. The caller must pass seat, the resulting
// subscription, to Leave.
func (t webhookRooms) join(ctx context.Context, who comms.Person, room string, onRecord func(comms.Record)) (s *webhookSubscription, seat *client.Seat, joined comms.UserJoinedRoom, err error) {
	if err := relay.CheckPrivateName(room, who); err != nil {
		return nil, nil, joined, err
	}
	s = &webhookSubscription{granted: make(chan comms.UserJoinedRoom, 1), result: make(chan error, 1), onRecord: onRecord}
	seat = &client.Seat{Room: room, User: who.User, Key: who.Key, Data: s}
	session := t.server.opts.Relay().Session()
	session.Join(seat) //nolint:errcheck // fails only if the router is stopping
	select {
	case joined = <-s.granted:
		return s, seat, joined, nil
	case err = <-s.result:
	case <-ctx.Done():
		err = ctx.Err()
	}
	session.Leave(seat) //nolint:errcheck // the subscription may already have ended
	return nil, nil, joined, err
}

// Say implements webhook.Rooms. It joins the room separately for each message: if the same message also arrives
// through another router, the shard ends one of the two subscriptions and drops its pending messages.
func (t webhookRooms) Say(ctx context.Context, who comms.Person, p client.Pending, again bool) (string, error) {
	unstored, err := p.Parts()
	if err != nil {
		return "", err
	}
	var unnotified atomic.Value
	unnotified.Store("")
	var onRecord func(comms.Record)
	if strings.ContainsAny(p.Content, "@＠") {
		onRecord = func(rec comms.Record) {
			if reason := rec.Fields.Unnotified(); reason != "" && rec.User == who.User && strings.HasPrefix(rec.ID, p.ID) {
				unnotified.Store(reason)
			}
		}
	}
	for {
		stored, err := t.postOnce(ctx, who, unstored, again, onRecord)
		if refused, ok := errors.AsType[*client.RefusedError](err); err == nil || ctx.Err() != nil || ok && refused.Code != comms.CodeReplaced && refused.Code != comms.CodeBadRange { // CodeBadRange is retried: retention may just have removed more records
			return unnotified.Load().(string), err
		}
		unstored, again = unstored[stored:], true
		if err := ctxtime.Sleep(ctx, retryDelay); err != nil {
			return "", err
		}
	}
}

// postOnce joins the room, posts the parts of a message in order, and returns how many were stored.
func (t webhookRooms) postOnce(
	ctx context.Context, who comms.Person, parts []client.Pending, again bool, onRecord func(comms.Record),
) (stored int, err error) {
	s, seat, joined, err := t.join(ctx, who, parts[0].Room, onRecord)
	if err != nil {
		return 0, err
	}
	session := t.server.opts.Relay().Session()
	defer session.Leave(seat) //nolint:errcheck // the subscription may already have ended
	for i, p := range parts {
		p.Seen = joined.Head - min(joined.Head, dedupWindow)
		if strings.HasPrefix(p.ID, attention.DeliveryPrefix) {
			room := historyReader{relay: session, room: p.Room}
			if p.Seen, err = t.deliveries.indexFor(p.Room, who.User).duplicateSearchStart(ctx, room.page, p.ID); err != nil {
				// The error is not wrapped, because the caller would mistake it for a rejection of the message.
				return i, fmt.Errorf("cannot check whether this webhook delivery is a duplicate: %s", err.Error())
			}
		}
		p.Seen = max(p.Seen, max(joined.First, 1)-1) // Start the duplicate search after the records that retention has removed.
		if err = session.Post(seat, p, again); err != nil {
			return i, err
		}
		select {
		case err = <-s.result:
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			return i, err
		}
	}
	return len(parts), nil
}

// Edit implements webhook.Rooms.
func (t webhookRooms) Edit(ctx context.Context, who comms.Person, room string, seq uint64, text string) error {
	change := comms.ChangeOf(seq, text)
	_, err := t.server.opts.Relay().Session().SetFact(ctx, who, comms.SetFact{Room: room, Key: change.Key, Value: change.Value})
	return err
}

// History implements webhook.Rooms.
func (t webhookRooms) History(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
	return t.server.opts.Relay().Session().History(ctx, comms.Person{}, q)
}

// Follow implements webhook.Rooms.
func (t webhookRooms) Follow(ctx context.Context, who comms.Person, room string, onRecord func(comms.Record)) (<-chan struct{}, error) {
	s, seat, _, err := t.join(ctx, who, room, onRecord)
	if err != nil {
		return nil, err
	}
	ended := make(chan struct{})
	t.server.opts.Running.Go(func() {
		defer close(ended)
		select {
		case <-s.result:
		case <-ctx.Done():
			t.server.opts.Relay().Session().Leave(seat) //nolint:errcheck // the subscription may already have ended
		}
	})
	return ended, nil
}
