package room

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

const (
	hereInterval = 10 * time.Minute // the users who are not owners share one @here per room in this time
	hereOpenTo   = 50               // with more users present, @here requires the owner or member role
)

// isHere reports whether a record is a message that notifies the users in the room; see comms.SendMessage.Here.
func isHere(rec *roomlog.Record) bool {
	if rec.Kind != roomlog.KindAnswer && rec.Kind != roomlog.KindChanged || !strings.Contains(rec.Content, `"here"`) {
		return false
	}
	_, fields, _ := comms.SplitContent(rec.Content)
	return fields.Here()
}

// isLimitedHere reports whether a record is an @here that counts towards the room's limit.
func (r *Room) isLimitedHere(rec *roomlog.Record) bool {
	return isHere(rec) && r.facts.role(rec.User) != comms.RoleOwner
}

// trackHere starts hereInterval if a stored record counts towards the limit.
func (r *Room) trackHere(rec *roomlog.Record) {
	if r.isLimitedHere(rec) {
		r.nextHereAt = rec.Time + hereInterval.Milliseconds()
	}
}

// checkHere returns why a queued message may not be an @here, or nil. now is in Unix milliseconds. Only stored messages
// and the current batch count, so that a message whose write failed can be retried.
func (r *Room) checkHere(q *queued, now int64) error {
	if !isHere(&q.message.Record) || r.canModerate(q.from) {
		return nil
	}
	const fix = "; send the message without @here"
	wait := time.Duration(r.nextHereAt-now) * time.Millisecond
	if slices.ContainsFunc(r.batch, func(b queued) bool { return r.isLimitedHere(&b.message.Record) }) {
		wait = hereInterval
	}
	switch {
	case q.from.Key == "":
		return NotAllowed("@here requires an account" + fix + ", or /register first")
	case len(r.presence.list()) > hereOpenTo && r.facts.roleOf(q.from) != comms.RoleMember:
		return NotAllowed(fmt.Sprintf("only room owners and users with the member role can use @here when more than %d users are present%s", hereOpenTo, fix))
	case wait > 0:
		return NotAllowed(fmt.Sprintf("@here was used in this room recently%s, or wait %d min", fix, (wait+time.Minute-1)/time.Minute))
	}
	return nil
}

// toggleHere returns a message with its @here field added or removed. Older nodes drop the field, so during an upgrade
// a message and its retry can differ in this way.
func toggleHere(rec roomlog.Record) roomlog.Record {
	text, fields := rec.Content, comms.Fields("")
	if rec.Kind == roomlog.KindAnswer {
		text, fields, _ = comms.SplitContent(rec.Content)
	} else if rec.Kind != roomlog.KindMessage {
		return rec
	}
	if fields.Here() {
		to, _, isReply := comms.Record{Content: text, Fields: fields}.Answer()
		if fields = to.Fields(); !isReply {
			rec.Kind, rec.Content = roomlog.KindMessage, text
			return rec
		}
	} else {
		fields = fields.WithHere()
	}
	rec.Kind, rec.Content = roomlog.KindAnswer, comms.JoinContent(text, fields)
	return rec
}
