package tui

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

// This file marks rooms as unread and as read for the user. Marks say only how much was read, so a fact of the user's
// personal room says that a room counts as unread all the same, until one of the user's clients shows it again.

// undoReadWithin is how long the key that marks all rooms as read undoes that, though there is something new.
const undoReadWithin = 30 * time.Second

// allRead is what the user has marked as read last, to be undone.
type allRead struct {
	before comms.Marks // of the rooms that had news
	at     time.Time
}

// LeaveUnread marks rooms as unread, with all clients of the user.
func (a *app) LeaveUnread(marks comms.Marks) {
	a.choose(0)
	var facts []comms.Fact
	for room, mark := range marks {
		a.st = a.st.LeaveUnread(room, mark)
		facts = append(facts, comms.Fact{Key: comms.FactUnread + room, Value: mark.String()})
	}
	a.shareUnread(facts)
}

// shareUnread tells the user's other clients which rooms count as unread, or do not any more.
func (a *app) shareUnread(facts []comms.Fact) {
	for _, fact := range facts {
		a.st = a.st.WithFact(fact)
	}
	s := a.session
	if !a.st.Personal.Known || s == nil || len(facts) == 0 || a.reads.alone {
		return // a guest has no other clients
	}
	a.effects.start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, missedWithin)
		defer cancel()
		var err error
		for i := 0; i < len(facts) && err == nil; i++ {
			err = s.SetFact(ctx, comms.PersonalRoom(s.User()), facts[i])
		}
		return func() {
			if refused := (*client.RefusedError)(nil); errors.As(err, &refused) && refused.Code == comms.CodeBadField {
				a.reads.alone = true
				a.Say("your other computers do not show it as unread: the cluster runs an earlier version of px")
			}
		}
	})
}

// takeUnread follows a fact that says whether a room counts as unread.
func (a *app) takeUnread(fact comms.Fact) {
	room, is := strings.CutPrefix(fact.Key, comms.FactUnread)
	if !is || a.st.Room(room) == nil {
		return
	}
	if fact.Value == "" { // another client has shown it
		a.st = a.st.Update(room, func(r *state.Room) { r.LeftUnread = false })
		a.st = a.st.ReadElsewhere(comms.Marks{room: a.reads.told[room]})
	} else if marks, err := comms.ParseMarks(room + ":" + fact.Value); err == nil {
		a.st = a.st.LeaveUnread(room, marks[room])
	}
}

// endUnread tells the user's other clients that the open room, which counted as unread, was shown again.
func (a *app) endUnread() {
	if endsUnread(a.st) {
		a.shareUnread([]comms.Fact{{Key: comms.FactUnread + a.st.Active}})
	}
}

// endsUnread reports whether the open room is marked as unread and has now been read.
func endsUnread(st state.State) bool {
	r := st.Current()
	return r.Joined && !r.LeftUnread && r.Unread() == 0 && st.Personal.LeavesUnread(r.Name)
}

// readAll marks all rooms as read. Soon after that, or if nothing is new since, it undoes that.
func (a *app) readAll() {
	news, now := a.st.News(), a.opts.Now()
	if last := a.allRead; last.before != nil && (len(news) == 0 || now.Sub(last.at) < undoReadWithin) {
		a.allRead = allRead{}
		a.LeaveUnread(last.before)
		a.Say("unread again: %s", a.someRooms(last.before))
		return
	}
	if len(news) == 0 {
		a.Say("nothing is unread")
		return
	}
	a.allRead = allRead{news, now}
	a.st = a.st.ReadAll()
	var facts []comms.Fact
	for room := range news {
		if a.st.Personal.LeavesUnread(room) {
			facts = append(facts, comms.Fact{Key: comms.FactUnread + room})
		}
	}
	a.shareUnread(facts)
	a.Say("marked as read: %s%s", a.someRooms(news), a.hint("; ", "read-all", "undoes that"))
}

// someRooms names up to three rooms, and says how many others there are.
func (a *app) someRooms(marks comms.Marks) string {
	var names []string
	for _, room := range slices.Sorted(maps.Keys(marks)) {
		names = append(names, a.st.Label(room))
	}
	if more := len(names) - 3; more > 1 {
		names = append(names[:3], fmt.Sprintf("%d others", more))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}
