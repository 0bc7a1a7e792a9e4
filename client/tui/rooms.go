package tui

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// joinAgain is when a join is tried again that was refused because of a wrong clock.
const joinAgain = 10 * time.Second

// roomCommand is what the user has done last to open a room, or to leave one.
type roomCommand struct {
	room string // empty: nothing, or the cluster has answered
	keys int    // attention.keys at that moment
}

// Open opens a room for the user.
func (a *app) Open(name string) bool {
	a.roomCommand = roomCommand{state.RoomName(name), a.attention.keys}
	return a.openRoom(name)
}

// openRoom shows a room, and joins it if need be.
func (a *app) openRoom(name string) bool {
	if name = state.RoomName(name); name != a.st.Active {
		a.choose(0)
	}
	if a.st = a.st.Open(name); a.st.Active != name { // it is no name of a room, which the state has said
		return false
	}
	a.join(name)
	return true
}

// openOr opens a room. If there is none to open, with name "", it says so.
func (a *app) openOr(name, none string) {
	if name != "" {
		a.Open(name)
	} else {
		a.Say("%s", none)
	}
}

// openNextUnread opens the next room with unread messages, at its first unread mention or direct message if it has one.
// A mention in the current room that was scrolled past comes first.
func (a *app) openNextUnread() {
	if r := a.st.Current(); r.Calls.First() > 0 && r.Calls.First() <= r.Read {
		a.GoTo(strconv.FormatUint(r.Calls.First(), 10))
		return
	}
	name := a.st.NextUnread()
	if r := a.st.Room(name); r != nil && r.ForUser() > 0 {
		if seq := r.FirstForUser(); r.Has(seq) || a.reaches(name) {
			a.visit(name, seq, a.attention.keys, func() {})
			return
		}
	}
	a.openOr(name, "no unread messages")
}

// openNext opens the room that stands by places after the active one. If there is no
// other, nothing happens: the active one may have been left, and is not to be joined.
func (a *app) openNext(by int) {
	if name := a.st.Next(by); name != a.st.Active {
		a.Open(name)
	}
}

// join joins a room unless the user is in it. What the cache has is shown at once.
func (a *app) join(name string) {
	r := a.st.Room(name)
	if r == nil || r.In() || r.Joining && !r.Parted {
		return
	}
	a.st = a.st.Update(name, func(r *state.Room) { r.Parted = false })
	a.loadCache(name)
	if a.session == nil {
		return // loggedIn joins it
	}
	a.st = a.st.Join(name)
	s := a.session
	a.effects.start(func(ctx context.Context) func() {
		err := s.Join(ctx, name, nil)
		return func() {
			if a.session != s {
				return // it was ended meanwhile
			}
			r := a.st.Room(name)
			joinedAgain := errors.Is(err, client.ErrLeft) && r != nil && !r.Parted // after it was left
			if err != nil && !joinedAgain {
				a.st = a.st.Update(name, func(r *state.Room) { r.Joining = false })
				a.refusedRoom(name, err)
			}
		}
	})
}

// joinsAtLogin reports whether a room is to be joined at a login: the user takes part in
// it, has it open, or has written something for it.
func (a *app) joinsAtLogin(r *state.Room) bool {
	if comms.IsPrivate(r.Name) && !a.st.Personal.Known && a.session != nil && a.session.Own() {
		return false // enterPersonal joins it, unless another client of the user has left it
	}
	return r.Place > 0 || r.Name == a.st.Active && !r.Parted || len(r.Unposted()) > 0
}

// submit gives the session the records that no session has, in their order.
func (a *app) submit(name string) {
	for _, l := range a.st.Room(name).Unposted() {
		if _, err := a.session.PostRecord(l.Pending(name)); err != nil {
			a.Say("%v", err)
			return
		}
		a.st = a.st.Submitted(name, l.ID, l.Seen)
	}
}

// left goes on after the user has left a room. If it is active, the previous room opens,
// else the first of the list. If there is none, it stays open and says how to go on.
func (a *app) left(name string) {
	if name != a.st.Active {
		return
	}
	next := a.st.First()
	if r := a.st.Room(a.st.Previous); r != nil && r.Place > 0 {
		next = r.Name
	}
	if next != "" {
		a.openRoom(next)
		a.Say("%s", a.st.HasLeft(name))
		return
	}
	a.tellIn(name, fmt.Sprintf("%s; %s opens it again", a.st.HasLeft(name), a.st.OpenedBy(name))+a.hint(", ", "palette", "finds others"))
}

// dropTyping drops keys up to Enter if another room has opened by itself since before: what somebody types
// next may be meant for the room that was there. It need not be half a sentence, since the line is empty
// between two messages, too. Nothing is dropped if the change answers the user's command, and nothing was
// typed since.
func (a *app) dropTyping(before state.State) {
	asked := a.roomCommand == roomCommand{before.Active, a.attention.keys} && a.opts.Now().Sub(a.attention.keyAt) < answerWithin
	if asked || a.st.Active == before.Active {
		return
	}
	a.dropKeys = true
	a.st.Overlay, a.st.Paste = state.OverlayNone, state.Paste{Arriving: a.st.Paste.Arriving}
}

// refusesLeft reports whether the user has left a room, and says that nothing is posted
// there before a new join.
func (a *app) refusesLeft(name string) bool {
	if !a.st.Room(name).Parted {
		return false
	}
	a.Say("%s: %s first", a.st.HasLeft(name), a.st.OpenedBy(name))
	return true
}

// refusedRoom goes on after a join that has failed, or a room that the user was put out
// of. What waited to be posted fails, and a room that does not exist is forgotten.
func (a *app) refusedRoom(name string, err error) {
	if errors.Is(err, client.ErrLeft) {
		a.apply(client.Left{Room: name}) // the session sends no event about a room that was never joined
		return
	}
	if a.login.newName && a.session != nil { // no page of the open room comes, for which this waits
		a.readPersonal()
	}
	defer a.dropTyping(a.st)
	a.st = a.st.Update(name, (*state.Room).Out)
	var refused *client.RefusedError
	switch {
	case !errors.As(err, &refused):
	case refused.Code == comms.CodeNoRoom && comms.IsPrivate(name) && a.st.Room(name).Visited && a.session != nil && !a.session.Own():
		a.Say("%s", ForOwners("/claim")) // it may exist: while the cluster cannot decide about names, the user is a guest
		return
	case refused.Code == comms.CodeNoRoom && comms.IsPrivate(name):
		a.putOut(name)
		return
	case refused.Code == comms.CodeNotAllowed && state.IsConversation(name) && !a.st.Room(name).Visited:
		a.notBegun(name, refused.Message)
		return
	case refused.Code == comms.CodeExpired: // the clocks of two machines differ: the room is all right
		a.effects.after(joinAgain, func() {
			if r := a.st.Room(name); r != nil && a.joinsAtLogin(r) {
				a.join(name)
			}
		})
	default:
		a.st = a.st.Apply(client.Left{Room: name, Err: err}) // which forgets what the cache has shown: it may be deleted
		if refused.Code == comms.CodeNoRoom {
			active := a.st.Active
			if a.st = a.st.Forget(name); a.st.Active != active {
				a.join(a.st.Active)
			}
			a.Say("there is no room #%s; /create %s makes it", name, name)
			return
		}
		if name == a.st.Active { // the notice goes, and an empty room would say nothing
			a.tellIn(name, aboutRoom(a.st.Label(name), err)+a.hint("; ", "palette", "finds other rooms"))
		}
	}
	a.Say("%s", aboutRoom(a.st.Label(name), err))
}

// aboutRoom tells an error about a room, which people know by its label, and names the room once.
func aboutRoom(label string, err error) string {
	if text := err.Error(); strings.Contains(text, label) {
		return text
	}
	return label + ": " + err.Error()
}
