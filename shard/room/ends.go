package room

import (
	"maps"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// canEnd reports whether a user has a role that may end by itself. A shard of an earlier version, which knows of no ends, may
// have made somebody an owner who was banned for a time.
func (f *Facts) canEnd(user string) bool {
	role := f.role(user)
	return role == comms.RoleBanned || role == comms.RoleMuted
}

// ends returns the users who have a timed sanction, each with the earliest end in Unix milliseconds.
func (f *Facts) ends() (ends map[string]int64) {
	for key := range f.Set {
		user, timed := strings.CutPrefix(key, comms.FactUntil)
		if !timed {
			user, timed = strings.CutPrefix(key, comms.FactStatus) // It has the end of a banned user's mute.
		}
		if !timed {
			continue
		}
		s := f.statusOf(user)
		if at := earlier(s.ban.until, s.mute.until); at != 0 {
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

// firstEnd returns when the next sanction ends, in Unix milliseconds; 0: none does.
func (f *Facts) firstEnd() (first int64) {
	for _, at := range f.ends() {
		first = earlier(first, at)
	}
	return first
}

// ended returns the users who have an expired sanction.
func (f *Facts) ended(now time.Time) (users []string) {
	if f.nextEnd == 0 || now.UnixMilli() < f.nextEnd { // as nearly always
		return nil
	}
	for user, at := range f.ends() {
		if now.UnixMilli() >= at {
			users = append(users, user)
		}
	}
	return users
}

// At returns the facts without the sanctions that have expired. The record that takes one away may still wait to be stored, or
// nobody was in the room to have it stored.
func (f *Facts) At(now time.Time) *Facts {
	users := f.ended(now)
	if len(users) == 0 {
		return f
	}
	still := *f
	still.Set = maps.Clone(f.Set)
	for _, user := range users {
		expiry := roomlog.Record{Kind: roomlog.KindSet, Content: f.planExpiry(user, now)}
		for _, fact := range expiry.RoomFacts() {
			roomlog.WithFact(still.Set, fact)
		}
	}
	return &still
}

// EndRoles lifts the sanctions that have expired. What follows is a record like any other, so that nobody has to look
// at the clock to know who is banned.
func (r *Room) EndRoles(now time.Time) {
	if r.endsRoles {
		return
	}
	for _, user := range r.facts.ended(now) {
		r.endsRoles = true
		r.queue = append(r.queue, r.ownRecord(&r.endsRoles, func() string { return r.facts.planExpiry(user, now) }))
	}
}

// planExpiry returns the content of the record that lifts a user's expired sanctions, or "" if there are none.
func (f *Facts) planExpiry(user string, now time.Time) (content string) {
	before := f.statusOf(user)
	after := before.at(now)
	if after == before {
		return ""
	}
	return after.stored(user).Content(statusWords(comms.NoticeUser, user, before, after, ""))
}

// ownRecord returns a record by the room itself. plan returns its content when it is numbered, or "" if it is no longer
// needed. waits becomes false once that is decided.
func (r *Room) ownRecord(waits *bool, plan func() string) queued {
	by := &Person{User: comms.NoticeUser, Operator: true}
	rec := r.expect(roomlog.Record{Kind: roomlog.KindSet, User: by.User, ID: comms.NewSessionID()})
	return queued{from: by, message: rec, change: &Change{
		Decide: func(record *roomlog.Record) (changes bool, err error) {
			record.Content = plan()
			return record.Content != "", nil
		},
		Answer: func(error) { *waits = false },
	}}
}
