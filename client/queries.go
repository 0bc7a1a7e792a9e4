package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/comms"
)

// History returns one page of a room's records. The event for an edit or deletion can arrive before a page that was
// read earlier and does not reflect it. That event's sequence number is then greater than the page's Head.
func (s *Session) History(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
	q.Tag = newTag()
	return ask[comms.HistoryPage](ctx, s, &query{request: request{command: q, room: q.Room, tag: q.Tag}})
}

// Search returns the newest records of a room that contain a text; see comms.SearchRoom. Each call
// searches for a limited time. To search further back, call it again with Before set to the page's
// From, until that is 1:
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

// search implements Search, optionally on behalf of a relayed user.
func (s *Session) search(ctx context.Context, q comms.SearchRoom, who comms.Person) (comms.SearchPage, error) {
	q.Tag = newTag()
	page, err := ask[comms.SearchPage](ctx, s, &query{request: request{command: q, person: who, room: q.Room, tag: q.Tag}})
	if refused, ok := errors.AsType[*RefusedError](err); ok && refused.Code == comms.CodeUnknownType {
		refused.Message = "the shard that serves #" + q.Room + " runs a version of px that cannot search"
	}
	return page, err
}

// Where returns the shard that owns a room and its epoch, as reported by that shard.
func (s *Session) Where(ctx context.Context, name string) (comms.Located, error) {
	return ask[comms.Located](ctx, s, &query{request: request{command: comms.Locate{Room: name}, room: name}})
}

// Create creates a room with the given topic. If the response is lost, Create retries, and then treats an existing
// room as success, because the first attempt probably created it.
func (s *Session) Create(ctx context.Context, name, description string) error {
	_, err := s.create(ctx, comms.CreateRoom{Room: name, Description: description}, comms.Person{})
	return err
}

// create implements Create, optionally on behalf of a relayed user.
func (s *Session) create(ctx context.Context, c comms.CreateRoom, who comms.Person) (comms.RoomCreated, error) {
	q := &query{request: request{command: c, person: who, room: c.Room}, mutating: true}
	created, err := ask[comms.RoomCreated](ctx, s, q)
	if refused, ok := errors.AsType[*RefusedError](err); ok && refused.Code == comms.CodeRoomExists && q.maybeApplied {
		return comms.RoomCreated{Room: c.Room, Description: c.Description}, nil
	}
	return created, err
}

// SetFact changes a room setting, such as its owners, its bans or whether guests may post. The session need not have
// joined the room. The change is stored as a record: members receive a Message that describes it, and whose
// Fields.Fact returns the fact.
func (s *Session) SetFact(ctx context.Context, name string, fact comms.Fact) error {
	_, err := s.setFact(ctx, comms.SetFact{Room: name, Key: fact.Key, Value: fact.Value}, comms.Person{})
	return err
}

// TellRead broadcasts the user's read positions to all clients in the user's comms.PersonalRoom, which receive a
// FactTold. Nothing is stored. If this session is the only client there, the shard is not contacted.
//
// If the user has push notifications (FactTold.Phone), TellRead suppresses them for all earlier messages, so call it
// only while the user is looking at the application. Pass empty marks if the user has noticed new messages without
// reading them.
func (s *Session) TellRead(ctx context.Context, marks comms.Marks) error {
	room := comms.PersonalRoom(s.User())
	for _, fact := range marks.Facts() {
		told := comms.SetFact{Room: room, Key: comms.FactRead, Value: fact.Value, Live: true}
		if s.echoIfAlone(told) {
			continue
		}
		if _, err := s.setFact(ctx, told, comms.Person{}); err != nil {
			return err
		}
	}
	return nil
}

// echoIfAlone emits a read-position update locally if this session is the only client in the room, and reports
// whether it did. Otherwise, every message in a busy room would cost one command per reader.
func (s *Session) echoIfAlone(told comms.SetFact) (alone bool) {
	s.inspect(func() {
		r := s.rooms[told.Room]
		if alone = r != nil && r.state == stateUp && r.clients == 1; alone {
			s.events.add(FactTold{Room: told.Room, Fact: comms.Fact{Key: told.Key, Value: told.Value}})
		}
	})
	return alone
}

// setFact implements SetFact, optionally on behalf of a relayed user.
func (s *Session) setFact(ctx context.Context, c comms.SetFact, who comms.Person) (comms.Done, error) {
	c.Tag = newTag()
	done, err := ask[comms.Done](ctx, s, &query{request: request{command: c, person: who, room: c.Room, tag: c.Tag}, mutating: true})
	explainUnsupportedReaction(err, c)
	return done, err
}

// Invite invites a user to a private room, which then appears in their clients. Unless the room is
// a two-person conversation, Invite also makes them a member, which requires the caller to own the
// room. The result does not reveal whether the user ignores the invitation.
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

// Facts returns all settings of a room, sorted by key.
func (s *Session) Facts(ctx context.Context, name string) ([]comms.Fact, error) {
	answer, err := s.facts(ctx, name, comms.Person{})
	return answer.Facts, err
}

// facts implements Facts, optionally on behalf of a relayed user.
func (s *Session) facts(ctx context.Context, name string, who comms.Person) (comms.RoomFacts, error) {
	command := comms.ListFacts{Room: name, Tag: newTag()}
	return ask[comms.RoomFacts](ctx, s, &query{request: request{command: command, person: who, room: name, tag: command.Tag}})
}

// Rooms returns one page of the room list.
func (s *Session) Rooms(ctx context.Context, q comms.ListRooms) (comms.RoomList, error) {
	q.Tag = newTag()
	return ask[comms.RoomList](ctx, s, &query{request: request{command: q, tag: q.Tag}})
}

// Status returns a router's report on the state of the cluster.
func (s *Session) Status(ctx context.Context) (comms.StatusReport, error) {
	return ask[comms.StatusReport](ctx, s, &query{request: request{command: comms.Status{}}})
}

// Activity is like Status, but includes the cluster's live activity. Only operators may call it. Older routers leave
// the report's Activity empty.
func (s *Session) Activity(ctx context.Context, focus comms.Focus) (comms.StatusReport, error) {
	return ask[comms.StatusReport](ctx, s, &query{request: request{command: comms.Status{Focus: &focus}}})
}

// NewDeviceCode returns a code for logging in to the user's account on another device; see Options.Code. The code can
// be used once, expires after comms.DeviceCodeLifetime, and replaces any earlier code. It requires an account.
func (s *Session) NewDeviceCode(ctx context.Context) (code string, err error) {
	user := s.User()
	code = comms.NewDeviceCode()
	command := comms.ChangeName{User: user, Do: comms.AddCode, Code: comms.HashDeviceCode(user, code), Tag: newTag()}
	_, err = ask[comms.Done](ctx, s, &query{request: request{command: command, tag: command.Tag}, mutating: true})
	return code, err
}

// Devices returns the devices and webhooks of the user's account.
func (s *Session) Devices(ctx context.Context) ([]comms.Device, error) {
	return s.DevicesOf(ctx, s.User())
}

// DevicesOf is like Devices, for another account that was created for webhooks. Only operators may list those.
func (s *Session) DevicesOf(ctx context.Context, name string) ([]comms.Device, error) {
	answer, err := s.listDevices(ctx, name)
	return answer.Devices, err
}

// listDevices fetches an account's devices, webhooks and push target from a router.
func (s *Session) listDevices(ctx context.Context, name string) (comms.DeviceList, error) {
	command := comms.ListDevices{User: name, Tag: newTag()}
	return ask[comms.DeviceList](ctx, s, &query{request: request{command: command, tag: command.Tag}})
}

// RemoveDevice revokes a device or webhook of the user's account, by its name in Devices. Within seconds its sessions
// end and its key stops working. The last device cannot be removed.
func (s *Session) RemoveDevice(ctx context.Context, name string) error {
	devices, err := s.Devices(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(devices, func(d comms.Device) bool { return d.Name == name }) {
		return fmt.Errorf("%s has no device %s", s.User(), name) // The server would treat it as already removed.
	}
	command := comms.ChangeName{User: s.User(), Do: comms.RemoveKey, Device: name, Tag: newTag()}
	_, err = ask[comms.Done](ctx, s, &query{request: request{command: command, tag: command.Tag}, mutating: true})
	return err
}

// Unclaim unregisters the user's account, so that someone else can register the name. It works only within an hour of
// registration, and only if nothing has been stored by or about the user. Afterwards, log in under another name.
func (s *Session) Unclaim(ctx context.Context) error {
	command := comms.ChangeName{User: s.User(), Do: comms.UnclaimName, Tag: newTag()}
	_, err := ask[comms.Done](ctx, s, &query{request: request{command: command, tag: command.Tag}, mutating: true})
	return err
}

// newTag returns a unique tag for matching a response to its query.
func newTag() string { return comms.NewSessionID() }

// Said returns one page of the data stored about the user, room by room, for a data export. It
// requires an account. Start with the zero Place, and continue with the page's Next:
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
	return ask[comms.SaidPage](ctx, s, &query{request: request{command: command, tag: command.Tag}})
}
