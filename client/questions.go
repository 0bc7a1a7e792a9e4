package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/comms"
)

// Each question to a server is one function in this file. It names the command, and the type of
// the event that answers it. That event also needs a case in subject, if it has a room or a tag.

// History asks the owner for one page of records. The program may have got the news of an edit or a
// deletion before the page, which was read earlier. Then the sequence of that news is above the page's Head.
func (s *Session) History(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
	q.Tag = newTag()
	return ask[comms.HistoryPage](ctx, s, &question{request: request{command: q, room: q.Room, tag: q.Tag}})
}

// Search asks the owner for the newest records that have a text: see comms.SearchRoom. The owner
// looks for a moment only. To look further back, ask again with the page's From as Before, until
// that is 1:
//
//	q := comms.SearchRoom{Room: "general", Text: "lunch", Limit: 50}
//	for q.Before != 1 {
//		page, err := session.Search(ctx, q)
//		if err != nil {
//			return err
//		}
//		show(page.Records)
//		q.Before = page.From
//	}
func (s *Session) Search(ctx context.Context, q comms.SearchRoom) (comms.SearchPage, error) {
	return s.search(ctx, q, comms.Person{})
}

// search is Search for a person: see Relay.
func (s *Session) search(ctx context.Context, q comms.SearchRoom, who comms.Person) (comms.SearchPage, error) {
	q.Tag = newTag()
	page, err := ask[comms.SearchPage](ctx, s, &question{request: request{command: q, person: who, room: q.Room, tag: q.Tag}})
	var refused *RefusedError
	if errors.As(err, &refused) && refused.Code == comms.CodeUnknownType {
		refused.Message = "the shard that serves #" + q.Room + " runs a version of px that cannot search"
	}
	return page, err
}

// Where asks the owner of a room where it is served, and under which epoch.
func (s *Session) Where(ctx context.Context, name string) (comms.Located, error) {
	return ask[comms.Located](ctx, s, &question{request: request{command: comms.Locate{Room: name}, room: name}})
}

// Create makes a room. If the answer is lost, it tries again. If the room exists by then, that is
// no error: as far as anybody can tell, it is the one that the first try made.
func (s *Session) Create(ctx context.Context, name, description string) error {
	_, err := s.create(ctx, comms.CreateRoom{Room: name, Description: description}, comms.Person{})
	return err
}

// create is Create, for a Relay's person.
func (s *Session) create(ctx context.Context, c comms.CreateRoom, who comms.Person) (comms.RoomCreated, error) {
	q := &question{request: request{command: c, person: who, room: c.Room}, repeatLate: true}
	created, err := ask[comms.RoomCreated](ctx, s, q)
	var refused *RefusedError
	if errors.As(err, &refused) && refused.Code == comms.CodeRoomExists && q.maybeDone {
		return comms.RoomCreated{Room: c.Room, Description: c.Description}, nil
	}
	return created, err
}

// SetFact changes a fact about a room, such as its owners, its bans, or whether guests speak. The session
// need not have joined the room. The change becomes a record of the room: its members get a Message that
// tells it in words, and Fields.Fact of that Message returns the fact.
func (s *Session) SetFact(ctx context.Context, name string, fact comms.Fact) error {
	_, err := s.setFact(ctx, comms.SetFact{Room: name, Key: fact.Key, Value: fact.Value}, comms.Person{})
	return err
}

// TellRead tells all clients that are in the user's comms.PersonalRoom how far the user has read: they
// get a FactTold. Nothing is stored. If this session alone is there, its shard hears nothing of it.
//
// If the user has a phone (FactTold.Phone), that hears of no message that came before. So call it only while the user
// looks at the program; without marks, if the user has read nothing, but sees that there is something.
func (s *Session) TellRead(ctx context.Context, marks comms.Marks) error {
	room := comms.PersonalRoom(s.User())
	for _, fact := range marks.Facts() {
		told := comms.SetFact{Room: room, Key: comms.FactRead, Value: fact.Value, Live: true}
		if s.toldAlone(told) {
			continue
		}
		if _, err := s.setFact(ctx, told, comms.Person{}); err != nil {
			return err
		}
	}
	return nil
}

// toldAlone tells the program a fact, as the room's shard would, if nobody else is in the room. It reports
// whether that is so. In a room where all read along, each message would else cost as many commands as
// there are people.
func (s *Session) toldAlone(told comms.SetFact) (alone bool) {
	s.look(func() {
		r := s.rooms[told.Room]
		if alone = r != nil && r.state == stateUp && r.clients == 1; alone {
			s.events.add(FactTold{Room: told.Room, Fact: comms.Fact{Key: told.Key, Value: told.Value}})
		}
	})
	return alone
}

// setFact is SetFact, for a Relay's person.
func (s *Session) setFact(ctx context.Context, c comms.SetFact, who comms.Person) (comms.Done, error) {
	c.Tag = newTag()
	done, err := ask[comms.Done](ctx, s, &question{request: request{command: c, person: who, room: c.Room, tag: c.Tag}, repeatLate: true})
	unknownReaction(err, c)
	return done, err
}

// Invite invites somebody to a private room: their clients show it from then on. If that is no
// conversation of two, the person becomes a member there, for which the user must own the room.
// Nothing tells whether the person wants to hear of it.
//
//	room := comms.Conversation(session.User(), "bob")
//	if err := session.Join(ctx, room, nil); err != nil { // which also makes it
//		return err
//	}
//	if _, err := session.Send(ctx, room, "hello"); err != nil {
//		return err
//	}
//	return session.Invite(ctx, "bob", room)
func (s *Session) Invite(ctx context.Context, user, room string) error {
	if comms.RoomPeople(room) == nil {
		facts, err := s.Facts(ctx, room)
		if err != nil {
			return err
		}
		isOwner := slices.Contains(facts, comms.Fact{Key: comms.FactRole + user, Value: comms.RoleOwner})
		if member := (comms.Fact{Key: comms.FactRole + user, Value: comms.RoleMember}); !isOwner && !slices.Contains(facts, member) {
			if err := s.SetFact(ctx, room, member); err != nil {
				return err
			}
		}
	}
	return s.SetFact(ctx, comms.PersonalRoom(user), comms.Fact{Key: comms.FactInvited + room, Value: s.User()})
}

// Facts asks the owner of a room for all facts about it, sorted by key.
func (s *Session) Facts(ctx context.Context, name string) ([]comms.Fact, error) {
	answer, err := s.facts(ctx, name, comms.Person{})
	return answer.Facts, err
}

// facts is Facts, for a Relay's person.
func (s *Session) facts(ctx context.Context, name string, who comms.Person) (comms.RoomFacts, error) {
	command := comms.ListFacts{Room: name, Tag: newTag()}
	return ask[comms.RoomFacts](ctx, s, &question{request: request{command: command, person: who, room: name, tag: command.Tag}})
}

// Rooms asks a router for one page of the room list.
func (s *Session) Rooms(ctx context.Context, q comms.ListRooms) (comms.RoomList, error) {
	q.Tag = newTag()
	return ask[comms.RoomList](ctx, s, &question{request: request{command: q, tag: q.Tag}})
}

// Status asks a router for the state of the cluster.
func (s *Session) Status(ctx context.Context) (comms.StatusReport, error) {
	return ask[comms.StatusReport](ctx, s, &question{request: request{command: comms.Status{}}})
}

// Activity is Status with what goes on in the cluster now. Only operators get it. The report of a router of an earlier version
// has no Activity.
func (s *Session) Activity(ctx context.Context, focus comms.Focus) (comms.StatusReport, error) {
	return ask[comms.StatusReport](ctx, s, &question{request: request{command: comms.Status{Focus: &focus}}})
}

// NewDeviceCode returns a code with which the user can log in under the same name on another computer:
// see Options.Code. It is good once, for comms.DeviceCodeLifetime, and replaces an earlier one. The name
// must be the user's own.
func (s *Session) NewDeviceCode(ctx context.Context) (code string, err error) {
	user := s.User()
	code = comms.NewDeviceCode()
	command := comms.ChangeName{User: user, Do: comms.AddCode, Code: comms.HashDeviceCode(user, code), Tag: newTag()}
	_, err = ask[comms.Done](ctx, s, &question{request: request{command: command, tag: command.Tag}, repeatLate: true})
	return code, err
}

// Devices returns the computers and programs that log in under the user's name, which must be the
// user's own, and its hooks.
func (s *Session) Devices(ctx context.Context) ([]comms.Device, error) {
	return s.DevicesOf(ctx, s.User())
}

// DevicesOf is Devices for another name, which was made for hooks. Only operators get them.
func (s *Session) DevicesOf(ctx context.Context, name string) ([]comms.Device, error) {
	answer, err := s.listDevices(ctx, name)
	return answer.Devices, err
}

// listDevices asks a router for the devices, hooks and the phone of a name.
func (s *Session) listDevices(ctx context.Context, name string) (comms.DeviceList, error) {
	command := comms.ListDevices{User: name, Tag: newTag()}
	return ask[comms.DeviceList](ctx, s, &question{request: request{command: command, tag: command.Tag}})
}

// RemoveDevice takes a device or a hook off the user's name: within seconds its sessions end, and its key logs in
// no more. name is that of the device in Devices. The last device stays.
func (s *Session) RemoveDevice(ctx context.Context, name string) error {
	devices, err := s.Devices(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(devices, func(d comms.Device) bool { return d.Name == name }) {
		return fmt.Errorf("%s has no device %s", s.User(), name) // a server would take it for one that was removed before
	}
	command := comms.ChangeName{User: s.User(), Do: comms.RemoveKey, Device: name, Tag: newTag()}
	_, err = ask[comms.Done](ctx, s, &question{request: request{command: command, tag: command.Tag}, repeatLate: true})
	return err
}

// Unclaim gives the user's own name back, so that somebody else can claim it. That works within an hour after the claim,
// and only if nothing was stored under the name or about the user. Log in under another name after that.
func (s *Session) Unclaim(ctx context.Context) error {
	command := comms.ChangeName{User: s.User(), Do: comms.UnclaimName, Tag: newTag()}
	_, err := ask[comms.Done](ctx, s, &question{request: request{command: command, tag: command.Tag}, repeatLate: true})
	return err
}

// newTag returns a tag that no other question has.
func newTag() string { return comms.NewSessionID() }

// Said asks a router for what is stored of the user, whose name must be the user's own, room by room. The zero Place is the
// beginning, and the page's Next where to go on:
//
//	for from := new(comms.Place); from != nil; {
//		page, err := session.Said(ctx, *from)
//		if err != nil {
//			return err
//		}
//		show(page.Room, page.Records)
//		from = page.Next
//	}
func (s *Session) Said(ctx context.Context, from comms.Place) (comms.SaidPage, error) {
	command := comms.ListSaid{User: s.User(), From: from, Tag: newTag()}
	return ask[comms.SaidPage](ctx, s, &question{request: request{command: command, tag: command.Tag}})
}
