package chat

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file implements marking rooms as unread and as read. Read marks only move forward, so "unread" is stored as a
// separate state entry (fact) in the user's personal room, until one of the user's clients displays the room again.

// undoReadWindow is how long a second readAll undoes the first even if new messages have arrived.
const undoReadWindow = 30 * time.Second

// readAllUndo is the undo information for readAll.
type readAllUndo struct {
	before comms.Marks // previous marks of the rooms that had unread messages
	at     time.Time
}

// leaveUnread marks rooms as unread on all of the user's clients.
func (t *readMarks) leaveUnread(marks comms.Marks) {
	t.selection.Select(0)
	var facts []comms.Fact
	for room, mark := range marks {
		*t.st = t.st.LeaveUnread(room, mark)
		facts = append(facts, comms.Fact{Key: comms.FactUnread + room, Value: mark.String()})
	}
	t.shareUnread(facts)
}

// shareUnread applies state entries (facts) that set or clear unread marks, and sends them to the user's other
// clients.
func (t *readMarks) shareUnread(facts []comms.Fact) {
	for _, fact := range facts {
		*t.st = t.st.WithFact(fact)
	}
	s := t.session
	if !t.st.Personal.Known || s == nil || len(facts) == 0 || t.unreadUnsupported {
		return // a guest has no other clients
	}
	t.effects.Start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, BackgroundTimeout)
		defer cancel()
		var err error
		for i := 0; i < len(facts) && err == nil; i++ {
			err = s.SetFact(ctx, comms.PersonalRoom(s.User()), facts[i])
		}
		return func() {
			if refused := (*client.RefusedError)(nil); errors.As(err, &refused) && refused.Code == comms.CodeBadField {
				t.unreadUnsupported = true
				t.Say("marked as unread on this device only, because the cluster runs an older version of px")
			}
		}
	})
}

// handleUnreadFact applies a state entry (fact) that sets or clears a room's unread mark.
func (t *readMarks) handleUnreadFact(fact comms.Fact) {
	room, is := strings.CutPrefix(fact.Key, comms.FactUnread)
	if !is || t.st.Room(room) == nil {
		return
	}
	if fact.Value == "" { // another client has displayed the room
		*t.st = t.st.Update(room, func(r *state.Room) { r.LeftUnread = false })
		*t.st = t.st.ReadElsewhere(comms.Marks{room: t.shared[room]})
	} else if marks, err := comms.ParseMarks(room + ":" + fact.Value); err == nil {
		*t.st = t.st.LeaveUnread(room, marks[room])
	}
}

// clearUnreadMark clears the active room's unread mark on all clients once the room has been read.
func (t *readMarks) clearUnreadMark() {
	if unreadMarkIsObsolete(*t.st) {
		t.shareUnread([]comms.Fact{{Key: comms.FactUnread + t.st.Active}})
	}
}

// unreadMarkIsObsolete reports whether the open room is marked as unread and has now been read.
func unreadMarkIsObsolete(st state.State) bool {
	r := st.Current()
	return r.Joined && !r.LeftUnread && r.Unread() == 0 && st.Personal.LeavesUnread(r.Name)
}

// readAll marks all rooms as read. Called again within undoReadWindow, or while nothing is unread, it undoes the
// previous call, except in a browser.
func (t *readMarks) readAll() {
	news, now := t.st.News(), t.opts.Now()
	if last := t.undo; last.before != nil && (len(news) == 0 || now.Sub(last.at) < undoReadWindow) {
		t.undo = readAllUndo{}
		t.leaveUnread(last.before)
		t.Say("marked as unread again: %s", t.summarizeRooms(last.before))
		return
	}
	if len(news) == 0 {
		t.Say("no unread messages")
		return
	}
	if !t.opts.Browser {
		t.undo = readAllUndo{news, now}
	}
	*t.st = t.st.ReadAll()
	var facts []comms.Fact
	for room := range news {
		if t.st.Personal.LeavesUnread(room) {
			facts = append(facts, comms.Fact{Key: comms.FactUnread + room})
		}
	}
	t.shareUnread(facts)
	t.Say("marked as read: %s%s", t.summarizeRooms(news), t.keyHint("; ", "read-all", "to undo"))
}

// summarizeRooms lists the rooms' names. For five or more, it names three and counts the rest.
func (t *readMarks) summarizeRooms(marks comms.Marks) string {
	var names []string
	for _, room := range slices.Sorted(maps.Keys(marks)) {
		names = append(names, t.st.Label(room))
	}
	if more := len(names) - 3; more > 1 {
		names = append(names[:3], fmt.Sprintf("%d others", more))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}
