package systemtest

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file has the rooms in which the sequences of pending actions are played, and the users who watch them.

// watchedRooms are inHall and inBoard. bob owns both.
type watchedRooms struct {
	*office
	first map[place]uint64 // the number of the first of oldTexts

	mu       sync.Mutex
	received map[string][]receivedRecord // by the watching user
}

type receivedRecord struct {
	client.Message
	at time.Time
}

func newWatchedRooms(t *testing.T, router string, dial dialFunc) *watchedRooms {
	o := &office{t: t, key: newKey(t), sessions: map[string]*client.Session{}, rooms: map[place]string{}}
	w := &watchedRooms{office: o, first: map[place]uint64{}, received: map[string][]receivedRecord{}}
	o.register(client.Options{Routers: []string{router}, Dial: dial, User: randomUserName, Key: o.key})
	for _, user := range []string{"bob", "eve"} {
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{router}, Dial: dial, User: user, Key: newKey(t), Claim: true})
		o.must(err)
		o.sessions[user] = s
		t.Cleanup(func() { s.Close() })
		go w.watch(user, s)
	}
	return w
}

func (w *watchedRooms) watch(user string, s *client.Session) {
	for e := range s.Events() {
		if m, ok := e.(client.Message); ok {
			w.mu.Lock()
			w.received[user] = append(w.received[user], receivedRecord{m, time.Now()})
			w.mu.Unlock()
		}
	}
}

// create creates one of the rooms under a name, with the user's old messages.
func (w *watchedRooms) create(where place, name string) {
	w.rooms[where] = name
	w.must(w.sessions["bob"].Create(w.t.Context(), name, ""))
	w.post("bob", where)
	if where == inBoard {
		w.addUser(name)
		w.set(where, comms.FactRole+randomUserName, comms.RoleOwner)
		w.set(where, comms.FactRole+"eve", comms.RoleMember)
		w.post("eve", where, "hello")
	}
	texts := strings.Fields(oldTexts)
	w.first[where] = w.post(randomUserName, where, texts...) - uint64(len(texts)) + 1
}

func (w *watchedRooms) set(where place, key, value string) {
	w.must(w.sessions["bob"].SetFact(w.t.Context(), w.rooms[where], comms.Fact{Key: key, Value: value}))
}

// current returns what a room has stored.
func (w *watchedRooms) current(where place) (r actedRoom) {
	for _, rec := range w.history(w.t.Context(), w.sessions["bob"], w.rooms[where]) {
		fact, isFact := rec.Fields.Fact()
		r.hasBan = r.hasBan || fact.Value == comms.RoleBanned
		if rec.User == randomUserName && !isFact && rec.Fields.Change() != comms.ChangeDeleted {
			r.order = append(r.order, rec.Content)
			r.hasReaction = r.hasReaction || len(rec.Fields.Reactions()) > 0
		}
	}
	return r
}

// receivedAt returns when a user first received a record of a room that matches, or the zero time.
func (w *watchedRooms) receivedAt(user string, where place, matches func(comms.Record, comms.Fact) bool) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.received[user] {
		if fact, _ := r.Fields.Fact(); r.Room == w.rooms[where] && matches(r.Record, fact) {
			return r.at
		}
	}
	return time.Time{}
}

// hasRead reports whether a user has received the text of a message, a reply or an edit.
func (w *watchedRooms) hasRead(user string, a pendingAction) bool {
	hasText := func(rec comms.Record, fact comms.Fact) bool {
		return state.Line{Record: rec}.Text() == a.text || fact.Value == a.text
	}
	return !w.receivedAt(user, a.where, hasText).IsZero()
}

// appliedAt returns when bob learned of a ban, or of the deletion of an old message. It is zero for other actions.
func (w *watchedRooms) appliedAt(a pendingAction) time.Time {
	old := slices.Index(strings.Fields(oldTexts), a.target)
	return w.receivedAt("bob", a.where, func(_ comms.Record, fact comms.Fact) bool {
		if a.deletes() && old >= 0 {
			return fact == comms.ChangeOf(w.first[a.where]+uint64(old), "")
		}
		return a.verb == verbBan && fact.Value == comms.RoleBanned
	})
}

// checkSecrecy checks who has received the text of each action. wasKept reports whether the client knew, when the user
// deleted a text, that it had not transmitted it.
func (w *watchedRooms) checkSecrecy(actions []pendingAction, wasKept func(written pendingAction) bool) {
	for i, earlier := range actions {
		for _, later := range actions[i+1:] {
			isDeleted := later.deletes() && later.where == earlier.where && later.target == earlier.target
			if isDeleted && wasKept(earlier) && w.hasRead("bob", earlier) {
				w.t.Errorf("%v: bob has received %q, which was deleted before its transmission", actions, earlier.text)
			}
			if earlier.verb == verbBan && !later.followsFailedBan && w.hasRead("eve", later) {
				w.t.Errorf("%v: eve has received %q, which followed her removal", actions, later.text)
			}
		}
	}
}
