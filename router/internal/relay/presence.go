package relay

import (
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// localPresence tracks one legacy client's user in a Room.
type localPresence struct {
	conns  int       // number of the user's connections that are in the room
	leftAt time.Time // when the user's last connection left the room
}

// leaveNoticeDelay is how long a shard may take to announce that one of this router's users has left.
const leaveNoticeDelay = 5 * time.Second

// publishLegacy appends an event to the ring for legacy clients. number is the ring number of a message, or 0 for
// other events. The caller holds mu.
func (a *Room) publishLegacy(number uint64, e comms.Event) {
	a.line = comms.AppendEvent(a.line[:0], e)
	if number != 0 {
		a.legacyRing.Append(number, a.line)
	} else {
		a.legacyRing.Notice(a.line)
	}
	a.markDirty()
}

// notifyProxies sends the room's proxied px clients an event that is not a stored record, such as a join or a new user
// list.
func (a *Room) notifyProxies(e comms.Event) {
	a.line = comms.AppendEvent(a.line[:0], e)
	if told, is := e.(comms.FactTold); is && told.Key == comms.FactAudience {
		a.mu.Lock()
		a.audience = slices.Clone(a.line)
		a.mu.Unlock()
	}
	a.records.Notice(a.line)
	a.markDirty()
}

// markDirty makes Relay.Run flush the room's ring buffers, which sends the buffered events to the clients.
func (a *Room) markDirty() {
	if !a.dirty {
		a.dirty = true
		a.relay.dirty = append(a.relay.dirty, a)
	}
}

// setUserList records a new user list from the shard.
func (a *Room) setUserList(users []string, count int) {
	a.count, a.partialList, a.listed = count, count > len(users), slices.Clone(users)
}

// updateUserList applies joins and leaves to the shard's user list, unless that list is partial. The caller holds mu.
func (a *Room) updateUserList(e client.Presence) {
	a.count = e.Count
	if a.partialList {
		return
	}
	for _, u := range e.Joined {
		if i, listed := slices.BinarySearch(a.listed, u); !listed {
			a.listed = slices.Insert(a.listed, i, u)
		}
	}
	for _, u := range e.Left {
		if i, listed := slices.BinarySearch(a.listed, u); listed {
			a.listed = slices.Delete(a.listed, i, i+1)
		}
	}
}

// userList returns the sorted names of present users and their total count, as sent to px clients. The names include
// user, unless it is empty. The caller holds mu.
//
// It does not use present, which also has the authors of messages whose join and leave the shard never announced.
func (a *Room) userList(user string) (users []string, count int) {
	users = slices.Clone(a.listed)
	if i, listed := slices.BinarySearch(users, user); !listed && user != "" {
		users = slices.Insert(users, i, user)
	}
	return users, max(len(users), a.count)
}

// isLocal reports whether a user is in the room as a legacy client of this router, or has only just left. The caller
// holds mu.
func (a *Room) isLocal(user string) bool {
	p, known := a.local[user]
	return known && !p.isExpired()
}

// isExpired reports whether the user left so long ago that the shard will send no more notices about that departure.
func (p localPresence) isExpired() bool {
	return p.conns == 0 && time.Since(p.leftAt) > leaveNoticeDelay
}

// setPresent tells legacy clients that a user has joined or left, unless they already know. The caller holds mu.
func (a *Room) setPresent(user string, present bool) {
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
	a.publishLegacy(0, comms.RoomParticipation{Room: a.room, User: user, Status: status})
}

// handlePresence relays the joins and leaves that the shard reports.
func (a *Room) handlePresence(e client.Presence) {
	a.notifyProxies(comms.Presence{Room: a.room, Joined: e.Joined, Left: e.Left, Count: e.Count, Own: e.Own})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.updateUserList(e)
	for _, u := range e.Joined {
		if !a.isLocal(u) {
			a.setPresent(u, true)
		}
	}
	for _, u := range e.Left {
		if !a.isLocal(u) {
			a.setPresent(u, false)
		}
	}
}

// handleUserList relays a new user list. px clients receive the list, and legacy clients receive the differences as
// joins and leaves.
func (a *Room) handleUserList(e client.People) {
	a.notifyProxies(comms.PresenceList{Room: a.room, Users: e.Users, Count: e.Count, Own: e.Own})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setUserList(e.Users, e.Count)
	a.listedAt = max(a.listedAt, e.Head)
	listed := map[string]bool{}
	for _, u := range e.Users {
		listed[u] = true
		if !a.isLocal(u) {
			a.setPresent(u, true)
		}
	}
	for u := range a.present {
		if !listed[u] && !a.isLocal(u) && !a.partialList { // a partial list says nothing about unlisted users
			a.setPresent(u, false)
		}
	}
}
