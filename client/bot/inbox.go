package bot

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

const (
	saveInterval = 2 * time.Second // between writes of the positions
	saveTimeout  = 3 * time.Second // for the last write, when Follow returns
	maxSaveBurst = 200             // writes at once; each saveInterval allows one more, which is half of the shard's limit
	maxUnsaved   = 100             // records without an event after which a position is written
	syncInterval = 5 * time.Second // between attempts to join the rooms that have rejected the bot, as during a ban
)

// InboxOptions configures Follow.
type InboxOptions struct {
	All    bool      // deliver all events, and not only the gaps and those with a Reason
	Manual bool      // leave acknowledging to Bot.Acknowledge
	Since  time.Time // skip older events
	Ready  func()    // if set, it is called before the first event, once no new one can be missed
}

// Follow passes the events of the bot's present and future rooms to handle, in order within each room. It returns
// when ctx ends, the login is revoked, or handle returns an error.
//
// An event is acknowledged when handle returns nil. The account stores these positions within seconds, and the next
// Follow continues there, on any device. After a crash, events can therefore arrive again; see Draft.ID. Without stored
// positions, a bot starts where it was added to each room, and any other account with new messages.
func (b *Bot) Follow(ctx context.Context, opts InboxOptions, handle func(Event) error) error {
	s, err := b.logIn(ctx)
	if err != nil {
		return err
	}
	in := &inbox{
		stream: s, session: b.Session, isDirect: b.IsDirect, opts: opts, handle: handle, follower: follow.Follower{Public: true},
		personal: comms.PersonalRoom(s.User()), rooms: map[string]*place{}, skipped: map[string]bool{}, saves: maxSaveBurst,
		reader: attention.Reader{User: s.User(), IsPrivateServer: s.Server().Private},
	}
	in.joins.results = make(chan error, 1)
	defer in.joins.running.Wait()
	defer s.Close()
	err = in.run(ctx, b.ended)
	saving, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	in.saves = len(in.rooms)
	in.save(saving)
	return err
}

// Acknowledge stores that the event with this cursor, and all earlier events of its room, need not be delivered again.
func (b *Bot) Acknowledge(ctx context.Context, cursor string) error {
	room, at, err := parseCursor(cursor)
	if err != nil {
		return err
	}
	return b.SetFact(ctx, comms.PersonalRoom(b.User()), comms.Fact{Key: comms.FactInbox + room, Value: at.String()})
}

// inbox is the state of one Follow.
type inbox struct {
	// stream only joins rooms, and session makes all other requests. A session that awaits a response buffers events
	// without limit, whereas stream leaves a slow handler's backlog on the server.
	stream, session *client.Session
	joins           joinQueue

	opts     InboxOptions
	handle   func(Event) error
	isDirect func(ctx context.Context, room string) (bool, error)
	reader   attention.Reader
	values   map[string]string // the account's settings, from which reader derives
	follower follow.Follower
	personal string            // the account's personal room, which holds its room list and its positions
	rooms    map[string]*place // the rooms that are joined, or in joins
	skipped  map[string]bool   // the rooms that reportSkipped has reported
	saves    int               // how many positions may be written now

	isIncomplete bool // a listed room has rejected the bot
}

// place is the progress in one room.
type place struct {
	room      string
	done      comms.Position // the last record that was handled or skipped
	delivered uint64         // the last record that had an event
	saved     uint64         // the stored position
	guard     loopGuard
	reasons   storedReasons
	// editedMentions has the messages that were already edited when they were delivered as mentions. The edit that has
	// added the mention is then no news.
	editedMentions map[uint64]bool
}

// run delivers events until ctx ends, or loggedIn, which is Bot.ended.
func (in *inbox) run(ctx, loggedIn context.Context) error {
	if err := in.stream.Join(ctx, in.personal, nil); err != nil {
		return err
	}
	err := in.sync(ctx)
	if err == nil && in.opts.Ready != nil {
		in.opts.Ready()
	}
	saving, syncing := time.NewTicker(saveInterval), time.NewTicker(syncInterval)
	defer saving.Stop()
	defer syncing.Stop()
	for err == nil {
		in.joinNext(ctx)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-loggedIn.Done():
			return context.Cause(loggedIn)
		case <-saving.C:
			in.saves = min(in.saves+1, maxSaveBurst)
			in.save(ctx)
		case <-syncing.C:
			if in.isIncomplete && len(in.joins.waiting) == 0 {
				err = in.sync(ctx)
			}
		case result := <-in.joins.results:
			err = in.endJoin(ctx, result)
		case event, isOpen := <-in.stream.Events():
			if !isOpen {
				return client.ErrClosed
			}
			err = in.apply(ctx, event)
		}
	}
	return err
}

func (in *inbox) apply(ctx context.Context, event client.Event) error {
	switch e := event.(type) {
	case client.Left:
		if e.Room == in.personal {
			return fmt.Errorf("cannot follow the account's room list: %w", e.Err)
		}
		if e.Err != nil {
			in.drop(ctx, e.Room)
			return in.sync(ctx)
		}
	case client.Cut:
		if e.Room == in.personal {
			return in.applyPersonal(ctx, e)
		}
		if p := in.rooms[e.Room]; p != nil {
			p.saved, p.reasons = min(p.saved, e.At-min(e.At, 1)), storedReasons{}
			return in.deliver(e.Room, comms.Position{Seq: e.At}, Event{Type: TypeGap, Message: Message{Room: e.Room}})
		}
	case client.Message:
		if e.Room == in.personal {
			return in.applyPersonal(ctx, e)
		}
		return in.applyRecord(ctx, e)
	}
	return loginError(event)
}

func (in *inbox) applyRecord(ctx context.Context, m client.Message) (err error) {
	p := in.rooms[m.Room]
	if p == nil {
		return nil
	}
	var events []Event
	p.guard.observe(m.Record)
	if m.User != in.reader.User && !time.UnixMilli(m.Time).Before(in.opts.Since) {
		events, err = in.eventsOf(ctx, m)
	}
	if code := refusal.Code(err); code == comms.CodeNoRoom || code == comms.CodeNotAllowed {
		return nil // The bot has lost the room, and client.Left follows.
	}
	if err != nil {
		return err
	}
	if len(events) == 1 && p.guard.withholds(events[0].Message) && !attention.IsByWebhook(m.Record) {
		events = nil
		if !p.guard.hasGap {
			p.guard.hasGap, events = true, []Event{{Type: TypeGap, Message: Message{Room: m.Room}}}
		}
	}
	return in.deliver(m.Room, comms.Position{Seq: m.Seq, Epoch: m.Epoch}, events...)
}

// deliver passes on the events of one record.
func (in *inbox) deliver(room string, at comms.Position, events ...Event) error {
	p := in.rooms[room]
	for i, e := range events {
		if e.Reason == "" && e.Type != TypeGap && !in.opts.All {
			continue
		}
		e.Cursor = cursorOf(room, at)
		err := in.handle(e)
		isHandled := err == nil && i == len(events)-1 // A position cannot point into a record.
		if isHandled || errors.Is(err, Stop) {
			p.done, p.delivered = at, at.Seq
		}
		if err != nil {
			return err
		}
	}
	p.done = at
	return nil
}

// Stop is an error with which a handler acknowledges its event and ends Follow.
var Stop = errors.New("the handler has stopped") //nolint:staticcheck // a signal like fs.SkipAll, not a failure

// save stores the positions that have advanced. It tries again next time if that fails.
func (in *inbox) save(ctx context.Context) {
	for room, p := range in.rooms {
		hasUnsavedEvent := p.delivered > p.saved
		isDue := hasUnsavedEvent || p.done.Seq >= p.saved+maxUnsaved
		if !isDue || hasUnsavedEvent && in.opts.Manual {
			continue
		}
		if in.saves == 0 || in.setFact(ctx, comms.FactInbox+room, p.done.String()) != nil {
			return
		}
		in.saves--
		p.saved = p.done.Seq
	}
}

// drop stops following a room. Without its stored position, the last events would arrive again if the bot returns.
func (in *inbox) drop(ctx context.Context, room string) {
	in.saves = max(in.saves, len(in.rooms))
	in.save(ctx)
	delete(in.rooms, room)
}

func (in *inbox) setFact(ctx context.Context, key, value string) error {
	return in.session.SetFact(ctx, in.personal, comms.Fact{Key: key, Value: value})
}
