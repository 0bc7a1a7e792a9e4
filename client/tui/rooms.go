package tui

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// joinRetryDelay is the delay before retrying a join that was rejected because of clock skew.
const joinRetryDelay = 10 * time.Second

// roomCommand is the user's last command to open or leave a room.
type roomCommand struct {
	room string // empty: none is pending
	keys int    // attention.keys at the time of the command
}

// Open opens a room at the user's request.
func (a *app) Open(name string) bool {
	a.roomCommand = roomCommand{syntax.RoomName(name), a.attention.keys}
	return a.openRoom(name)
}

// openRoom shows a room, and joins it if need be.
func (a *app) openRoom(name string) bool {
	if name = syntax.RoomName(name); name != a.st.Active {
		a.selectMessage(0)
	}
	if a.st = a.st.Open(name); a.st.Active != name { // an invalid name, for which the state has set a notice
		return false
	}
	a.join(name)
	return true
}

// openOr opens a room, or shows the notice none if name is empty.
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
		if seq := r.FirstForUser(); r.Has(seq) || a.canQuery(name) {
			a.jumpTo(name, seq, a.attention.keys, func() {})
			return
		}
	}
	a.openOr(name, "no unread messages")
}

// openNext opens the room at offset by from the active one. It does nothing if there is no other room, because the
// active one may have been left and must not be rejoined.
func (a *app) openNext(by int) {
	if name := a.st.Next(by); name != a.st.Active {
		a.Open(name)
	}
}

// join joins a room unless the user is already in it. Cached messages are shown immediately.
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
	a.effects.Start(func(ctx context.Context) func() {
		err := s.Join(ctx, name, nil)
		return func() {
			if a.session != s {
				return // the session has ended in the meantime
			}
			r := a.st.Room(name)
			joinedAgain := errors.Is(err, client.ErrLeft) && r != nil && !r.Parted // left and rejoined while this join was pending
			if err != nil && !joinedAgain {
				a.st = a.st.Update(name, func(r *state.Room) { r.Joining = false })
				a.handleJoinError(name, err)
			}
		}
	})
}

// joinsAtLogin reports whether to join a room at login: it is in the user's room list, is active, or has unsent
// messages.
func (a *app) joinsAtLogin(r *state.Room) bool {
	if comms.IsPrivate(r.Name) && !a.st.Personal.Known && a.session != nil && a.session.Own() {
		return false // joinPersonal joins it, unless another of the user's clients has left it
	}
	return r.Place > 0 || r.Name == a.st.Active && !r.Parted || len(r.Unposted()) > 0
}

// submit passes a room's queued records to the session, in order.
func (a *app) submit(name string) {
	for _, l := range a.st.Room(name).Unposted() {
		if _, err := a.session.PostRecord(l.Pending(name)); err != nil {
			a.Say("%v", err)
			return
		}
		a.st = a.st.Submitted(name, l.ID, l.Seen)
	}
}

// handleLeft runs after the user has left a room. If that room is active, it opens the previous room or else the
// first in the list. If there is none, it prints how to continue.
func (a *app) handleLeft(name string) {
	if name != a.st.Active {
		return
	}
	next := a.st.First()
	if r := a.st.Room(a.st.Previous); r != nil && r.Place > 0 {
		next = r.Name
	}
	if next != "" {
		a.openRoom(next)
		a.Say("%s", a.st.LeftNotice(name))
		return
	}
	a.printIn(name, fmt.Sprintf("%s; %s opens it again", a.st.LeftNotice(name), a.st.ReopenCommand(name))+a.view().Hint(", ", "palette", "finds others"))
}

// dropTyping drops keys until Enter if the active room has changed since before without the user asking, because the
// next input may be meant for the old room. This applies even to an empty line, since the user may be between two
// messages. Nothing is dropped if the change results from the user's command and no key was pressed since.
func (a *app) dropTyping(before state.State) {
	asked := a.roomCommand == roomCommand{before.Active, a.attention.keys} && a.opts.Now().Sub(a.attention.keyAt) < chat.RequestTimeout
	if asked || a.st.Active == before.Active {
		return
	}
	a.dropKeys = true
	a.st.Overlay, a.st.Paste = state.OverlayNone, state.Paste{Arriving: a.st.Paste.Arriving}
}

// rejectIfLeft reports whether the user has left a room and, if so, shows that posting requires rejoining.
func (a *app) rejectIfLeft(name string) bool {
	if !a.st.Room(name).Parted {
		return false
	}
	a.Say("%s: %s first", a.st.LeftNotice(name), a.st.ReopenCommand(name))
	return true
}

// handleJoinError handles a failed join or the user's removal from a room. Queued messages fail, and a room that does
// not exist is forgotten.
func (a *app) handleJoinError(name string, err error) {
	if errors.Is(err, client.ErrLeft) {
		a.apply(client.Left{Room: name}) // the session sends no event for a room that was never joined
		return
	}
	if a.login.newName && a.session != nil { // this normally waits for the active room's first page, which will not arrive
		a.readPersonal()
	}
	defer a.dropTyping(a.st)
	a.st = a.st.Update(name, (*state.Room).ClearJoined)
	var refused *client.RefusedError
	switch {
	case !errors.As(err, &refused):
	case refused.Code == comms.CodeNoRoom && comms.IsPrivate(name) && a.st.Room(name).Visited && a.session != nil && !a.session.Own():
		a.Say("%s", chat.AccountRequiredText("/claim")) // the room may exist: the user is a guest while the cluster cannot verify accounts
		return
	case refused.Code == comms.CodeNoRoom && comms.IsPrivate(name):
		a.evict(name)
		return
	case refused.Code == comms.CodeNotAllowed && state.IsConversation(name) && !a.st.Room(name).Visited:
		a.abortConversation(name, refused.Message)
		return
	case refused.Code == comms.CodeExpired: // clock skew between two machines; the room itself is fine
		a.effects.After(joinRetryDelay, func() {
			if r := a.st.Room(name); r != nil && a.joinsAtLogin(r) {
				a.join(name)
			}
		})
	default:
		a.st = a.st.Apply(client.Left{Room: name, Err: err}) // drops the cached messages, which may have been deleted
		if refused.Code == comms.CodeNoRoom {
			active := a.st.Active
			if a.st = a.st.Forget(name); a.st.Active != active {
				a.join(a.st.Active)
			}
			a.Say("there is no room #%s; /create %s makes it", name, name)
			return
		}
		if name == a.st.Active { // the notice fades, and would leave an empty room unexplained
			a.printIn(name, chat.RoomErrorText(a.st.Label(name), err)+a.view().Hint("; ", "palette", "finds other rooms"))
		}
	}
	a.Say("%s", chat.RoomErrorText(a.st.Label(name), err))
}

// moveRoom returns an action that moves the active room within the room list.
func moveRoom(by int) func(*app) {
	return func(a *app) { a.st = a.st.Move(a.st.ActivePosition() + by) }
}

// Leave leaves a room at the user's request.
func (a *app) Leave(room string) {
	a.roomCommand = roomCommand{room, a.attention.keys}
	a.leaveRoom(room)
}

// leaveRoom leaves a room. It updates the state immediately, because the next command may rejoin the room before the
// Left event arrives.
func (a *app) leaveRoom(room string) {
	switch err := a.session.Leave(a.effects.Ctx, room); {
	case errors.Is(err, client.ErrNotJoined):
		a.Say("%s", a.st.NotIn(room))
	case err != nil:
		a.Say("%v", err)
	default:
		a.st = a.st.Leave(room)
	}
}
