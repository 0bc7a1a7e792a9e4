package bot

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/resources/contain"
)

// additionDelay is how much later a mention can add a bot to a room than a mention that was posted after it. The
// shards send these additions separately, and repeat them after a failover.
const additionDelay = 5 * time.Minute

// applyPersonal handles an event of the personal room.
func (in *inbox) applyPersonal(ctx context.Context, event client.Event) error {
	steps := in.follower.Apply(in.personal, event, in)
	if room, isPosition := strings.CutPrefix(steps.Fact.Key, comms.FactInbox); isPosition {
		if at, _ := comms.ParsePosition(steps.Fact.Value); at != nil && in.rooms[room] != nil {
			in.rooms[room].saved = at.Seq
		}
	} else if steps.Fact.Key != "" && in.values != nil {
		in.values[steps.Fact.Key] = steps.Fact.Value
		in.applySettings(in.values)
	}
	if steps.Reload || steps.Join != "" || steps.Leave != "" {
		return in.sync(ctx)
	}
	return nil
}

// applySettings makes the inbox follow the account's keywords, teams, ignore list and notification levels.
func (in *inbox) applySettings(values map[string]string) {
	in.values, in.reader = values, attention.NewReader(in.reader.User, values, in.reader.IsPrivateServer)
}

// Membership implements follow.Rooms.
func (in *inbox) Membership(room string) (isIn, isJoining bool) { return in.rooms[room] != nil, false }

// sync joins the rooms in the account's room list, and leaves the others.
func (in *inbox) sync(ctx context.Context) error {
	facts, values, err := in.settings(ctx)
	if err != nil {
		return err
	}
	in.applySettings(values)
	listed := roomlist.Rooms(facts)
	for room := range in.rooms {
		if _, isListed := listed[room]; !isListed {
			in.drop(ctx, room)
			in.stream.Leave(ctx, room) //nolint:errcheck // The session has left already if the bot was removed.
		}
	}
	skipsHistory, err := in.isFirstRunOfPerson(ctx, values)
	if err != nil {
		return err
	}
	for _, room := range in.follower.Missing(facts, in) {
		err := in.add(ctx, room, listed[room], skipsHistory, values)
		if err := in.handleRejection(ctx, room, values[comms.FactInbox+room], err); err != nil {
			return err
		}
	}
	in.isIncomplete = len(in.rooms) < len(listed)
	if skipsHistory {
		return in.setFact(ctx, comms.FactInbox+in.personal, "0")
	}
	return nil
}

// settings returns the account's settings, and their values by key.
func (in *inbox) settings(ctx context.Context) (facts []comms.Fact, values map[string]string, err error) {
	facts, err = in.session.Facts(ctx, in.personal)
	values = map[string]string{}
	for _, fact := range facts {
		values[fact.Key] = fact.Value
	}
	return facts, values, err
}

// handleRejection takes the result of adding or joining a room, and returns it if it must end Follow.
func (in *inbox) handleRejection(ctx context.Context, room, position string, err error) error {
	if follow.IsLost(room, err, true) {
		err = in.forget(ctx, room)
	}
	switch refusal.Code(err) {
	case comms.CodeTooMany:
		return in.reportSkipped(room, position, err)
	case comms.CodeNoRoom, comms.CodeNotAllowed:
		return nil
	}
	return err
}

// reportSkipped delivers a gap for a room that exceeds a limit, once. Ending Follow instead would let any user stop the bot.
func (in *inbox) reportSkipped(room, position string, why error) error {
	if in.skipped[room] {
		return nil
	}
	in.skipped[room] = true
	gap := Message{Room: room, Text: why.Error()}
	return in.handle(Event{Type: TypeGap, Message: gap, Cursor: room + ":" + cmp.Or(position, "0")})
}

// isFirstRunOfPerson reports whether the account is not a bot, and has never been followed. Its history may then be
// years of messages that were answered long ago.
func (in *inbox) isFirstRunOfPerson(ctx context.Context, values map[string]string) (bool, error) {
	if values[comms.FactInbox+in.personal] != "" {
		return false, nil
	}
	list, err := in.session.People(ctx, comms.ListPeople{Users: []string{in.reader.User}})
	return len(list.People) == 1 && list.People[0].Owner == "", err
}

// forget removes a private room that has rejected the bot from its list, and the position in it.
func (in *inbox) forget(ctx context.Context, room string) error {
	_, values, err := in.settings(ctx)
	if err != nil {
		return err
	}
	err = in.setFact(ctx, comms.FactInbox+room, "")
	for _, fact := range follow.Removals(room, func(key string) string { return values[key] }) {
		err = cmp.Or(err, in.setFact(ctx, fact.Key, ""))
	}
	return err
}

// add follows a room from its stored position, or else stores where it starts. For listedAfter, see roomlist.Entry.After.
func (in *inbox) add(ctx context.Context, room string, listedAfter uint64, skipsHistory bool, values map[string]string) error {
	stored, _ := comms.ParsePosition(values[comms.FactInbox+room])
	start := stored
	if stored == nil || stored.Seq < listedAfter { // The bot may have left the room, and have been added again.
		seq, err := in.findStart(ctx, room, listedAfter, skipsHistory)
		if err == nil && (stored == nil || stored.Seq < seq) {
			start = &comms.Position{Seq: seq}
			values[comms.FactInbox+room] = start.String()
			err = in.setFact(ctx, comms.FactInbox+room, start.String())
		}
		if err != nil {
			return err
		}
	}
	if comms.IsPrivate(room) && values[comms.FactRoom+room] == "" { // Accept the invitation, unless the room list is full.
		values[comms.FactRoom+room] = "yes"
		if err := in.setFact(ctx, comms.FactRoom+room, "yes"); err != nil {
			return err
		}
	}
	in.rooms[room] = &place{room: room, done: *start, saved: start.Seq, editedMentions: map[uint64]bool{}}
	in.joins.waiting = append(in.joins.waiting, in.rooms[room])
	return nil
}

// joinQueue holds the rooms that the stream has yet to join. It joins them in order, while the inbox handles the events of
// the earlier ones.
type joinQueue struct {
	waiting   []*place
	isJoining bool // the first of waiting is being joined
	results   chan error
	running   sync.WaitGroup
}

// joinNext starts a join, unless one is in progress or none is needed. Pass its result to endJoin.
func (in *inbox) joinNext(ctx context.Context) {
	q := &in.joins
	if q.isJoining || len(q.waiting) == 0 {
		return
	}
	q.isJoining = true
	room, start := q.waiting[0].room, q.waiting[0].done
	q.running.Go(func() {
		defer contain.Guard(ctx)
		q.results <- in.stream.JoinWhileReading(ctx, room, &start)
	})
}

func (in *inbox) endJoin(ctx context.Context, err error) error {
	p := in.joins.waiting[0]
	in.joins.waiting, in.joins.isJoining = in.joins.waiting[1:], false
	if in.rooms[p.room] != p { // The room has left the list in the meantime.
		in.stream.Leave(ctx, p.room) //nolint:errcheck // The join may have failed.
		return nil
	}
	if err != nil {
		delete(in.rooms, p.room)
		in.isIncomplete = true
	}
	return in.handleRejection(ctx, p.room, p.done.String(), err)
}

// findStart returns the number of the last record before those that concern the bot.
func (in *inbox) findStart(ctx context.Context, room string, listedAfter uint64, skipsHistory bool) (uint64, error) {
	isPrivate, newest := comms.IsPrivate(room), comms.History{Room: room, Before: comms.MaxSeq}
	switch isDirect, err := in.isDirect(ctx, room); {
	case skipsHistory:
	case isDirect, err != nil:
		return 0, err
	case !isPrivate:
		newest.Before = listedAfter + 2
	}
	start, oldest := listedAfter, int64(0)
	for rec, err := range query.Records(ctx, in.session, newest) {
		fact, _ := rec.Fields.Fact()
		oldest = cmp.Or(oldest, rec.Time-additionDelay.Milliseconds())
		switch {
		case err != nil, skipsHistory, isPrivate && fact.Key == comms.FactRole+in.reader.User:
			return rec.Seq, err
		case isPrivate:
		case rec.Time < oldest:
			return start, nil
		case in.reader.Reason(rec, false) == comms.ReasonMention, in.reader.MentionedByEdit(rec) != 0:
			start = rec.Seq - 1
		}
	}
	return start, nil
}
