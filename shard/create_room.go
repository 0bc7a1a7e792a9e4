package shard

import (
	"context"
	"errors"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// createRoom stores a new room. The room is opened by the first command that enters it.
func (req request) createRoom(c comms.CreateRoom) {
	s := req.session
	p, _, _, err := req.actor.enterRoom(c.Room, room.ActCreate)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	var epoch uint64
	records, err := req.actor.creationRecords(c)
	if err == nil {
		epoch, err = s.createWithQuota(p, records)
	}
	if err != nil && comms.IsPrivate(c.Room) {
		err = req.actor.hideRoomExists(c.Room, err)
	}
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	if !comms.IsPrivate(c.Room) {
		s.server.roomsChanged(p.id)
	}
	req.reply(comms.RoomCreated{Room: c.Room, Description: c.Description, Epoch: epoch})
}

// creationRecords returns the first records of a room that the actor creates. A creator with an account becomes the
// room's owner, unless the room is a group. Its errors can be sent to the client.
func (a *actor) creationRecords(c comms.CreateRoom) ([]roomlog.Record, error) {
	if err := a.markAccountUsed(); err != nil {
		return nil, err
	}
	if c.Members != "" {
		return a.groupRecords(c)
	}
	now := time.Now().UnixMilli()
	records := []roomlog.Record{{Room: c.Room, Kind: roomlog.KindCreated, User: a.User, Content: c.Description, Time: now}}
	if a.Key != "" {
		owner := comms.Fact{Key: comms.FactRole + a.User, Value: comms.RoleOwner}
		records = append(records, roomlog.Record{
			Room: c.Room, Seq: 1, Kind: roomlog.KindSet, Own: true, User: a.User, ID: comms.NewSessionID(), Time: now, Content: roomlog.SetContent(roomlog.RoomCreatedText, owner),
		})
	}
	return a.session.server.withFirstSettings(records), nil
}

// withFirstSettings appends the settings with which a room starts to the records that create it.
func (s *Server) withFirstSettings(records []roomlog.Record) []roomlog.Record {
	last := records[len(records)-1]
	if comms.IsPrivate(last.Room) || !s.opts.Accounts.Loaded() || !s.opts.Accounts.Private() {
		return records
	}
	return append(records, roomlog.Record{
		Room: last.Room, Seq: last.Seq + 1, Kind: roomlog.KindSet, User: comms.NoticeUser, ID: comms.NewSessionID(),
		Time: last.Time, Content: roomlog.SetContent(roomlog.PostersPin()),
	})
}

// groupRecords is creationRecords for a group. Every member must have an account, because anyone could register a free
// name later and read the room.
func (a *actor) groupRecords(c comms.CreateRoom) ([]roomlog.Record, error) {
	if !group.HasName(c.Room) {
		return nil, &comms.Error{Code: comms.CodeBadField, Message: `"members" requires a room named like ` + group.NewRoom()}
	}
	members, err := group.Normalize(a.User, strings.Fields(c.Members))
	if err != nil {
		return nil, err
	}
	s := a.session
	for _, user := range members {
		if !s.server.isRegistered(s.ctx, user) {
			return nil, room.NotRegistered(user)
		}
		if err := s.server.markAccountUsed(s.ctx, user, ""); err != nil {
			return nil, err
		}
	}
	return roomlog.GroupRecords(c.Room, a.User, members, time.Now().UnixMilli()), nil
}

// systemRoomRecords returns the first record of a room that has no creator.
func systemRoomRecords(name string) []roomlog.Record {
	return []roomlog.Record{{Room: name, Kind: roomlog.KindCreated, Time: time.Now().UnixMilli()}}
}

// createRoom stores the first records of a new room and returns the epoch that they were stored under.
func (p *partition) createRoom(ctx context.Context, records []roomlog.Record) (epoch uint64, err error) {
	if p.lockAccepting(ctx) != nil {
		return 0, roomlog.ErrFenced // The partition has moved.
	}
	epoch = p.epoch
	p.mu.Unlock()
	err = p.append(ctx, epoch, records)
	if errors.Is(err, roomlog.ErrFenced) {
		p.reportFenced(epoch, len(records))
	}
	return epoch, err
}

// createWithQuota calls createRoom and charges the room to the session's quota. Its errors can be sent to the client.
func (s *session) createWithQuota(p *partition, records []roomlog.Record) (epoch uint64, err error) {
	var payer limits.Payer // zero for a router, which enforces the quota for its clients
	if s.role == comms.AsClient {
		payer = s.server.opts.Accounts.Payer(s.actor.User, s.remoteAddr)
	}
	if err := s.server.connLimiter.TakeQuota(limits.RoomQuota, payer); err != nil {
		return 0, err
	}
	if epoch, err = p.createRoom(s.ctx, records); err != nil {
		s.server.connLimiter.RefundQuota(limits.RoomQuota, payer)
		return 0, storageError(err, records[0].Room)
	}
	return epoch, nil
}

// createImplicitRoom creates a direct message room or a personal room. The name of such a room lists its users, and
// it is created when one of them first enters it.
func (s *session) createImplicitRoom(p *partition, name string) error {
	for _, user := range comms.RoomPeople(name) {
		if !s.server.isRegistered(s.ctx, user) {
			return room.NotRegistered(user)
		}
		// A personal room does not mark the account as used: clients create it at first login, and it holds no other
		// user's data.
		if comms.IsPersonal(name) {
			continue
		}
		if err := s.server.markAccountUsed(s.ctx, user, ""); err != nil {
			return err
		}
	}
	_, err := s.createWithQuota(p, systemRoomRecords(name))
	if err != nil && comms.AsError(err).Code == comms.CodeRoomExists { // The conversation's other user has just created the room.
		return nil
	}
	return err
}

// openPersonalRoom opens a personal room for another shard's request, and creates it if necessary. On success it
// returns with p.mu held. Its errors can be sent to the client.
func (s *session) openPersonalRoom(name string) (p *partition, r *openRoom, err error) {
	ctx := s.server.ctx
	if p, err = s.server.acquirePartition(ctx, membership.Partition(name)); err == nil {
		r, err = p.openRoom(ctx, name)
	}
	if errors.Is(err, roomlog.ErrNoRoom) {
		if err = s.createImplicitRoom(p, name); err == nil {
			r, err = p.openRoom(ctx, name)
		}
	}
	return p, r, clientError(err, name)
}

// hideRoomExists returns the error for a failed attempt to create a private room. Only users who may enter the room
// learn that it exists. Others are only told to choose another name.
func (a *actor) hideRoomExists(name string, refused error) error {
	if comms.AsError(refused).Code != comms.CodeRoomExists {
		return refused
	}
	if _, _, _, err := a.enterRoom(name, room.ActHistory); err != nil {
		return room.NotAllowed("#" + name + " cannot be created; choose another name")
	}
	return refused
}
