package room

import (
	"maps"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// canExpire reports whether a user has a ban or a mute, the only roles that can expire. An expiry time alone does not
// prove that: a shard of an older version, which does not support expiry, may have replaced a timed ban with the owner
// role and left the time in place.
func (f *Facts) canExpire(user string) bool {
	role := f.role(user)
	return role == comms.RoleBanned || role == comms.RoleMuted
}

// expiries returns the users who have a timed sanction, each with the earliest expiry in Unix milliseconds.
func (f *Facts) expiries() (ends map[string]int64) {
	for key := range f.Set {
		user, timed := strings.CutPrefix(key, comms.FactUntil)
		if !timed {
			user, timed = strings.CutPrefix(key, comms.FactStatus) // For a banned user, the expiry of a mute is stored under this key.
		}
		if !timed {
			continue
		}
		s := f.statusOf(user)
		if at := earlier(f.earliestEnd(s.ban), f.earliestEnd(s.mute)); at != 0 {
			if ends == nil {
				ends = map[string]int64{}
			}
			ends[user] = at
		}
	}
	return ends
}

// earlier returns the earlier of two times, where 0 means never.
func earlier(a, b int64) int64 {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

// firstExpiry returns when the next sanction expires, in Unix milliseconds, or 0 if none does.
func (f *Facts) firstExpiry() (first int64) {
	for _, at := range f.expiries() {
		first = earlier(first, at)
	}
	return first
}

// expiredUsers returns the users who have an expired sanction.
func (f *Facts) expiredUsers(now time.Time) (users []string) {
	if f.nextExpiry == 0 || now.UnixMilli() < f.nextExpiry { // Common case: nothing has expired.
		return nil
	}
	for user := range f.expiries() {
		if s := f.statusOf(user); f.withoutExpired(s, now) != s {
			users = append(users, user)
		}
	}
	return users
}

// WithoutExpiredSanctions returns the settings without the sanctions that have expired by now. The record that lifts a
// sanction may still be queued, or may not exist yet because the room was not open.
func (f *Facts) WithoutExpiredSanctions(now time.Time) *Facts {
	users := f.expiredUsers(now)
	if len(users) == 0 {
		return f
	}
	still := *f
	still.Set = maps.Clone(f.Set)
	for _, user := range users {
		expiry := roomlog.Record{Kind: roomlog.KindSet, Content: f.expiryRecordContent(user, now)}
		for _, fact := range expiry.RoomFacts() {
			roomlog.WithFact(still.Set, fact)
		}
	}
	return &still
}

// HasSanctionsDue reports whether ExpireSanctions has anything to store.
func (r *Room) HasSanctionsDue(now time.Time) bool {
	_, isFromFuture := r.futureLimit(now)
	return isFromFuture || len(r.facts.expiredUsers(now)) > 0
}

// ExpireSanctions queues records that lift the expired bans and mutes. Storing expiry as an ordinary record means that
// clients do not need a clock to know who is banned.
func (r *Room) ExpireSanctions(now time.Time) {
	if r.expiryQueued {
		return
	}
	if limit, found := r.futureLimit(now); found {
		r.expiryQueued = true
		r.queue = append(r.queue, r.systemRecord(&r.expiryQueued, func() string { return limit.recountContent(now) }))
	}
	for _, user := range r.facts.expiredUsers(now) {
		r.expiryQueued = true
		r.queue = append(r.queue, r.systemRecord(&r.expiryQueued, func() string { return r.facts.expiryRecordContent(user, now) }))
	}
}

// expiryRecordContent returns the content of the record that lifts a user's expired sanctions, or "" if there are none.
func (f *Facts) expiryRecordContent(user string, now time.Time) (content string) {
	before := f.statusOf(user)
	after := f.withoutExpired(before, now)
	if after == before {
		return ""
	}
	return fillUser(after.toRoleChange(user).Content(describeStatus(false, before, after, "")), user)
}

// systemRecord returns a record authored by the room itself. plan is called when the batch is built, and returns the
// content, or "" if the record is no longer needed. *pending is set to false once the outcome is known.
func (r *Room) systemRecord(pending *bool, plan func() string) queued {
	return r.recordBy(comms.NoticeUser, pending, plan)
}

// recordBy is like systemRecord with another author.
func (r *Room) recordBy(author string, pending *bool, plan func() string) queued {
	by := &Person{User: author, Operator: true}
	rec := r.trackPending(roomlog.Record{Kind: roomlog.KindSet, User: by.User, ID: comms.NewSessionID()})
	return queued{from: by, message: rec, change: &Change{
		Decide: func(record *roomlog.Record) (changes bool, err error) {
			record.Content = plan()
			return record.Content != "", nil
		},
		Answer: func(error) { *pending = false },
	}}
}
