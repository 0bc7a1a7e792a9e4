package chat

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
)

// StartGroup returns the user's group with exactly these sorted members, and creates it if there is none. It asks the
// cluster, so that a repeated command finds the group even in a new session. The other members' clients list the group
// once it has a message. A room is returned with an error if the group exists, but is not in the user's room list.
func StartGroup(ctx context.Context, s *client.Session, members []string) (room string, err error) {
	personal, err := query.PersonalFacts(ctx, s)
	if err != nil {
		return "", err
	}
	if room, err = findGroup(ctx, s, groupsIn(personal), members); err == nil && room == "" {
		if s.Server().External && len(members) > 1 {
			return "", &client.RefusedError{Code: comms.CodeNotAllowed, Message: state.NoNewConversations}
		}
		room, err = s.CreateGroup(ctx, members)
	}
	if err != nil {
		return "", err
	}
	return room, s.SetFact(ctx, comms.PersonalRoom(s.User()), comms.Fact{Key: comms.FactRoom + room, Value: "yes"})
}

// findGroup returns the first of rooms that is a group with these members, or "" if there is none.
func findGroup(ctx context.Context, s *client.Session, rooms, members []string) (string, error) {
	for _, room := range rooms {
		found, err := loadMembers(ctx, s, room)
		if refused, ok := errors.AsType[*client.RefusedError](err); ok && !comms.Retryable(refused.Code) {
			continue // The user can no longer enter the room.
		}
		if err != nil || slices.Equal(found, members) {
			return room, err
		}
	}
	return "", nil
}

// groupsIn returns the sorted rooms with a group's name that a personal room lists, or has a read position for.
func groupsIn(personal []comms.Fact) []string {
	rooms := slices.Collect(maps.Keys(state.State{}.WithPersonal(personal).Personal.Marks()))
	rooms = append(rooms, roomlist.Memberships(personal)...)
	rooms = slices.DeleteFunc(rooms, func(room string) bool { return !group.HasName(room) })
	slices.Sort(rooms)
	return slices.Compact(rooms)
}

// loadMembers returns the members of a group, or nil if the room is not a group.
func loadMembers(ctx context.Context, s *client.Session, room string) ([]string, error) {
	facts, err := s.Facts(ctx, room)
	return group.Members(room, roles.In(facts)), err
}

// followMembers loads a group's members if e shows that the user has joined it, or that a role has changed. For
// any private room, it then makes findBots look again.
func (c *core) followMembers(e client.Event) {
	s, room := c.session, state.RoomOf(e)
	if !comms.IsPrivate(room) || c.st.Room(room) == nil {
		return
	}
	_, joined := e.(client.Joined)
	m, _ := e.(client.Message)
	fact, _ := m.Fields.Fact()
	changesReaders := roles.IsKey(fact.Key) || strings.HasPrefix(fact.Key, comms.FactUntil)
	if !joined && !changesReaders {
		return
	}
	*c.st = c.st.Update(room, func(r *state.Room) { r.Bots.Changes++ })
	if !group.HasName(room) {
		return
	}
	c.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		members, err := loadMembers(ctx, s, room)
		return func() {
			if err == nil && c.st.Room(room) != nil {
				*c.st = c.st.WithMembers(room, members)
			}
		}
	})
}

// StartGroup opens a group that the state does not have, and posts first there.
func (c *commands) StartGroup(members []string, first client.Pending) bool {
	report := c.postpone()
	return c.startGroup(members, func(room string, err error) {
		if err != nil {
			others := strings.Join(state.Names(members).Without(c.st.User), ",")
			report("", 0, fmt.Errorf("cannot start a group with %s: %w", others, err))
			return
		}
		first.Room = room
		if !c.st.Pending.HasEnded(c.destination) && !comms.IsBlank(first.Content) {
			if !c.post(first) {
				report("", 0, errors.New(c.st.Notice))
				return
			}
			c.notePosted(room)
		}
		report(room, 0, nil)
	})
}

// StartGroup runs the line again once the state has its group. If that fails, the device keeps the line.
func (s *outgoingRunner) StartGroup(members []string, _ client.Pending) bool {
	report := s.deviceOutbox.postpone()
	return s.startGroup(members, func(_ string, err error) {
		if err != nil {
			report("", 0, err)
			s.showError(err)
			return
		}
		s.Send(s.line, s.Views)
	})
}

// startGroup finds or creates a group in the background, adds it to the state, and calls then with the result.
func (c *commands) startGroup(members []string, then func(room string, err error)) bool {
	if !c.CanQuery("") {
		return c.refuse("starting this conversation requires a connection; try again after reconnecting")
	}
	if !c.maySendDirectMessage() {
		return false
	}
	s := c.session
	c.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		c.startingGroup.Lock()
		defer c.startingGroup.Unlock()
		room, err := StartGroup(ctx, s, members)
		return func() {
			switch {
			case c.session != s:
				then("", client.ErrClosed)
			case room == "":
				then("", err)
			case err != nil: // The group exists, so messages can wait in its outbox. Joining it adds it to the room list.
				*c.st = c.st.WithMembers(room, members)
				then(room, nil)
			default:
				*c.st = c.st.WithMembers(room, members).WithFact(comms.Fact{Key: comms.FactRoom + room, Value: "yes"})
				then(room, nil)
			}
		}
	})
	return true
}
