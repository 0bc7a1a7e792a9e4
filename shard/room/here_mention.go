package room

import (
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/shard/roomlog"
)

const (
	hereInterval = 10 * time.Minute // the users who are not owners share one @here or @channel per room in this time
	hereOpenTo   = 50               // with more users present, @here requires the owner or member role
)

// roomMention returns "@channel", "@here" or the mention of a large team if a record is a message that notifies a crowd,
// and otherwise "".
func roomMention(rec *roomlog.Record) string {
	if !mayNotifyMany(rec) {
		return ""
	}
	switch _, fields, _ := comms.SplitContent(rec.Content); {
	case fields.Everyone():
		return "@channel"
	case fields.Here():
		return "@here"
	case len(fields.Teams().Large) > 0:
		return "@" + fields.Teams().Large[0]
	}
	return ""
}

// isLimitedHere reports whether a record is a roomMention that counts towards the room's limit.
func (r *Room) isLimitedHere(rec *roomlog.Record) bool {
	return roomMention(rec) != "" && (r.facts.role(rec.User) != comms.RoleOwner || isByWebhook(rec))
}

func isByWebhook(rec *roomlog.Record) bool { return attention.IsByWebhook(comms.Record{ID: rec.ID}) }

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

// checkHere returns why a queued message may not be a roomMention, or nil. An alert or a line of a log must not be lost
// to this limit, so checkHere instead changes such a message to one that notifies no crowd.
func (r *Room) checkHere(q *queued, now int64) error {
	rec := &q.message.Record
	word := roomMention(rec)
	if word == "" {
		return nil
	}
	reason, alternative := r.refuseHere(q, word, now)
	if reason == "" {
		return nil
	}
	text, fields := splitMessage(*rec)
	isRequested := fields.Here() || fields.Everyone()
	if isByWebhook(rec) || (fields.Literal() && !isRequested) {
		*rec = joinMessage(*rec, text, fields.WithUnnotified(word+" notified nobody: "+reason))
		return nil
	}
	return NotAllowed(reason + "; send the message without " + word + alternative)
}

// refuseHere returns the reason for checkHere, or "". now is in Unix milliseconds. Only stored messages and the current
// batch count, so that a message whose write failed can be retried.
func (r *Room) refuseHere(q *queued, word string, now int64) (reason, alternative string) {
	if r.canModerate(q.from) && !isByWebhook(&q.message.Record) {
		return "", ""
	}
	wait := r.hereWait(now)
	if slices.ContainsFunc(r.batch, func(b queued) bool { return r.isLimitedHere(&b.message.Record) }) {
		wait = hereInterval
	}
	onlyRoles, used := "only room owners and users with the member role can use "+word, "@here or @channel"
	if word != "@here" && word != "@channel" {
		used = fmt.Sprintf("%s has more than %d members, and such a team, %s", word, comms.MaxSmallTeam, used)
	}
	hasRole := r.facts.roleOf(q.from) == comms.RoleMember || r.canModerate(q.from)
	isPrivateServer := q.from.Standing != nil && q.from.Standing.Private()
	switch {
	case q.from.Key == "":
		return word + " requires an account", ", or /register first"
	case word == "@channel" && !isPrivateServer && !hasRole:
		return onlyRoles + " on a public server", ""
	case len(r.presence.list()) > hereOpenTo && !hasRole:
		return fmt.Sprintf("%s when more than %d users are present", onlyRoles, hereOpenTo), ""
	case wait > 0:
		minutes := (wait + time.Minute - 1) / time.Minute
		return used + " was used in this room recently", fmt.Sprintf(", or wait %d min", minutes)
	}
	return "", ""
}
