package bot

import (
	"cmp"
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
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
	}
	if steps.Reload || steps.Join != "" || steps.Leave != "" {
		return in.sync(ctx)
	}
	return nil
}

// Membership implements follow.Rooms.
func (in *inbox) Membership(room string) (isIn, isJoining bool) { return in.rooms[room] != nil, false }

// sync joins the rooms in the account's room list, and leaves the others.
func (in *inbox) sync(ctx context.Context) error {
	facts, err := in.session.Facts(ctx, in.personal)
	if err != nil {
		return err
	}
	values, listed := map[string]string{}, roomlist.Rooms(facts)
	for _, fact := range facts {
		values[fact.Key] = fact.Value
	}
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
		err := in.join(ctx, room, listed[room], skipsHistory, values)
		if follow.IsLost(room, err, true) {
			err = in.forget(ctx, room, values)
		}
		if refusal.Code(err) == comms.CodeTooMany {
			err = in.reportSkipped(room, values[comms.FactInbox+room], err)
		}
		if code := refusal.Code(err); err != nil && code != comms.CodeNoRoom && code != comms.CodeNotAllowed {
			return err
		}
	}
	in.isIncomplete = len(in.rooms) < len(listed)
	if skipsHistory {
		return in.setFact(ctx, comms.FactInbox+in.personal, "0")
	}
	return nil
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
func (in *inbox) forget(ctx context.Context, room string, values map[string]string) error {
	err := in.setFact(ctx, comms.FactInbox+room, "")
	for _, fact := range follow.Removals(room, func(key string) string { return values[key] }) {
		err = cmp.Or(err, in.setFact(ctx, fact.Key, ""))
	}
	return err
}

// join follows a room from its stored position, or else stores where it starts. For listedAfter, see roomlist.Entry.After.
func (in *inbox) join(ctx context.Context, room string, listedAfter uint64, skipsHistory bool, values map[string]string) error {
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
	if err := in.stream.Join(ctx, room, start); err != nil {
		return err
	}
	in.rooms[room] = &place{done: *start, saved: start.Seq, editedMentions: map[uint64]bool{}}
	return nil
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
