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
	hereInterval = 10 * time.Minute // the users who are not owners share one @here or @channel per room in this time
	hereOpenTo   = 50               // with more users present, @here requires the owner or member role
)

// roomMention returns "@channel" or "@here" if a record is a message that notifies its room, and otherwise "".
func roomMention(rec *roomlog.Record) string {
	hasFields := rec.Kind == roomlog.KindAnswer || rec.Kind == roomlog.KindChanged
	if !hasFields || !(strings.Contains(rec.Content, `"here"`) || strings.Contains(rec.Content, `"everyone"`)) {
		return ""
	}
	switch _, fields, _ := comms.SplitContent(rec.Content); {
	case fields.Everyone():
		return "@channel"
	case fields.Here():
		return "@here"
	}
	return ""
}

// isLimitedHere reports whether a record is an @here or @channel that counts towards the room's limit.
func (r *Room) isLimitedHere(rec *roomlog.Record) bool {
	return roomMention(rec) != "" && r.facts.role(rec.User) != comms.RoleOwner
}

// trackHere starts hereInterval if a stored record counts towards the limit.
func (r *Room) trackHere(rec *roomlog.Record) {
	if r.isLimitedHere(rec) {
		r.nextHereAt = rec.Time + hereInterval.Milliseconds()
	}
}

// hereWait returns what is left of hereInterval. A use that is dated in the future has no known age, and does not count.
func (r *Room) hereWait(now int64) time.Duration {
	if r.nextHereAt-now > (hereInterval + comms.ClockSkew).Milliseconds() {
		return 0
	}
	return time.Duration(r.nextHereAt-now) * time.Millisecond
}

// checkHere returns why a queued message may not be an @here or @channel, or nil. now is in Unix milliseconds. Only stored
// messages and the current batch count, so that a message whose write failed can be retried.
func (r *Room) checkHere(q *queued, now int64) error {
	word := roomMention(&q.message.Record)
	if word == "" || r.canModerate(q.from) {
		return nil
	}
	wait := r.hereWait(now)
	if slices.ContainsFunc(r.batch, func(b queued) bool { return r.isLimitedHere(&b.message.Record) }) {
		wait = hereInterval
	}
	fix, onlyRoles := "; send the message without "+word, "only room owners and users with the member role can use "+word
	hasRole := r.facts.roleOf(q.from) == comms.RoleMember
	isPrivateServer := q.from.Standing != nil && q.from.Standing.Private()
	switch {
	case q.from.Key == "":
		return NotAllowed(word + " requires an account" + fix + ", or /register first")
	case word == "@channel" && !isPrivateServer && !hasRole:
		return NotAllowed(onlyRoles + " on a public server" + fix)
	case len(r.presence.list()) > hereOpenTo && !hasRole:
		return NotAllowed(fmt.Sprintf("%s when more than %d users are present%s", onlyRoles, hereOpenTo, fix))
	case wait > 0:
		minutes := (wait + time.Minute - 1) / time.Minute
		return NotAllowed(fmt.Sprintf("@here or @channel was used in this room recently%s, or wait %d min", fix, minutes))
	}
	return nil
}
