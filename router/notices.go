package router

import (
	"maps"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// ownNotices is how long the room's owner may take to tell everybody that one of this router's
// people has left.
const ownNotices = 5 * time.Second

// publish puts an event into the ring. number is the ring's for a message, 0 for other events. The
// caller holds mu.
func (a *audience) publish(number uint64, e comms.Event) {
	a.line = comms.AppendEvent(a.line[:0], e)
	if number != 0 {
		a.ring.Append(number, a.line)
	} else {
		a.ring.Notice(a.line)
	}
	a.noteChange()
}

// tell passes on an event that is no record to px's clients.
func (a *audience) tell(e comms.Event) {
	a.line = comms.AppendEvent(a.line[:0], e)
	a.records.Notice(a.line)
	a.noteChange()
}

// noteChange has the relay write what is new in the rings.
func (a *audience) noteChange() {
	if !a.changed {
		a.changed = true
		a.relay.changed = append(a.relay.changed, a)
	}
}

// noteList notes a new list from the owner.
func (a *audience) noteList(users []string, count int) {
	a.count, a.crowd, a.named = count, count > len(users), slices.Clip(users)
}

// told returns the people present as one of px's clients is told of them: sorted names, and the number of
// all. If user is not empty, it is among the names. The caller holds mu.
func (a *audience) told(user string) (users []string, count int) {
	if users = a.named; !a.crowd {
		users = slices.Sorted(maps.Keys(a.present))
	}
	if i, listed := slices.BinarySearch(users, user); !listed && user != "" {
		users = slices.Insert(users, i, user)
	}
	return users, max(len(users), a.count)
}

// isOwn reports whether a user is one of this router's people, or was until just now. The caller
// holds mu.
func (a *audience) isOwn(user string) bool {
	p, known := a.here[user]
	return known && !p.isOver()
}

// isOver reports whether the user has left, and the owner sends no more notices about that.
func (p presence) isOver() bool { return p.stays == 0 && time.Since(p.leftAt) > ownNotices }

// show tells the clients that a user has joined or left, unless they know it. The caller holds mu.
func (a *audience) show(user string, present bool) {
	if a.present[user] == present {
		return
	}
	status := "joined"
	if present {
		a.present[user] = true
	} else {
		delete(a.present, user)
		status = "left"
	}
	a.publish(0, comms.RoomParticipation{Room: a.room, User: user, Status: status})
}

// change tells the clients of people that have joined and left.
func (a *audience) change(e client.Presence) {
	a.tell(comms.Presence{Room: a.room, Joined: e.Joined, Left: e.Left, Count: e.Count, Own: e.Own})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.count = e.Count
	for _, u := range e.Joined {
		if !a.isOwn(u) {
			a.show(u, true)
		}
	}
	for _, u := range e.Left {
		if !a.isOwn(u) {
			a.show(u, false)
		}
	}
}

// list tells px's clients of a new list of the room's users, and the original's how it differs from
// what they know.
func (a *audience) list(e client.People) {
	a.tell(comms.PresenceList{Room: a.room, Users: e.Users, Count: e.Count, Own: e.Own})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.noteList(e.Users, e.Count)
	a.listedAt = max(a.listedAt, e.Head)
	listed := map[string]bool{}
	for _, u := range e.Users {
		listed[u] = true
		if !a.isOwn(u) {
			a.show(u, true)
		}
	}
	for u := range a.present {
		if !listed[u] && !a.isOwn(u) && !a.crowd { // the list of a crowd says nothing of the others
			a.show(u, false)
		}
	}
}
