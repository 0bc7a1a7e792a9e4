package shard

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// history responds with a page of a room's records. The session need not have joined the room.
func (q request) history(c comms.History) {
	s := q.session
	p, _, head, err := q.actor.enterRoom(c.Room, room.ActHistory)
	if err != nil {
		q.reject(err, c.Room)
		return
	}
	read := func() (logPage, error) { return p.readHistory(s.ctx, c, head) }
	if err := q.replyFromLog(p, c.Room, read, func() {}); err != nil {
		q.reject(err, c.Room)
	}
}

// historyPage is a page of a room's records.
type historyPage struct {
	command comms.History
	head    uint64 // sequence of the room's newest record when the command arrived
	first   uint64 // oldest sequence at that time; 0 if no record has expired
	epoch   uint64
	names   room.Names
	records []roomlog.Record
}

// readHistory reads a page of a room's records. Its errors can be sent to the client.
func (p *partition) readHistory(ctx context.Context, c comms.History, room roomHead) (*historyPage, error) {
	log, head := p.server.opts.Log, room.at.Seq
	var records []roomlog.Record
	var err error
	if c.Before != 0 {
		records, err = log.ReadBack(ctx, p.id, c.Room, min(c.Before, head+1), c.Limit, comms.MaxEventFrame/4)
	} else {
		records, err = log.Read(ctx, p.id, c.Room, max(c.From, 1), c.Limit, comms.MaxEventFrame/4)
	}
	if err == nil {
		records, err = p.fillEditTexts(ctx, c.Room, records, c.Before != 0)
	}
	if err != nil {
		return nil, storageError(err, c.Room)
	}
	newer := func(r roomlog.Record) bool { return r.Seq > head } // The user may have been banned since head was read.
	records = slices.DeleteFunc(records, newer)
	p.mu.Lock()
	defer p.mu.Unlock()
	return &historyPage{c, head, room.info.First, p.epoch, p.server.opts.Names, records}, nil
}

// isRedundantReaction reports whether record i is a reaction that a message on the same page already includes. The
// last record is never redundant, because it carries the count of the records skipped before it.
func (h *historyPage) isRedundantReaction(i int) bool {
	to, reacts := h.records[i].Reaction()
	return reacts && to.Seq >= h.records[0].Seq && i < len(h.records)-1
}

// update implements logPage.
func (h *historyPage) update(since *pendingRead) {
	h.records = updateTexts(h.records, h.command.Before != 0, since.update)
}

// event implements logPage.
func (h *historyPage) event() comms.Event {
	page := comms.HistoryPage{Room: h.command.Room, Head: h.head, First: h.first, Epoch: h.epoch, Records: make([]comms.Record, 0, len(h.records))}
	skipped := uint64(0)
	for i := range h.records {
		if h.command.Brief && h.isRedundantReaction(i) {
			skipped++
			continue
		}
		record := room.HistoryRecord(&h.records[i], h.names)
		record.Skipped, skipped = skipped, 0
		page.Records = append(page.Records, record)
	}
	if n := len(h.records); n > 0 {
		page.More = h.command.Before != 0 && h.records[0].Seq > max(h.first, 1) || h.command.Before == 0 && h.records[n-1].Seq < h.head
	}
	return page
}

// create stores a new room. The room is opened by the first command that enters it.
func (q request) create(c comms.CreateRoom) {
	s := q.session
	p, _, _, err := q.actor.enterRoom(c.Room, room.ActCreate)
	if err != nil {
		q.reject(err, c.Room)
		return
	}
	var epoch uint64
	if err = q.actor.markAccountUsed(); err == nil {
		epoch, err = s.createWithQuota(p, c.Room, c.Description, q.actor)
	}
	if err != nil && comms.IsPrivate(c.Room) {
		err = q.actor.hideRoomExists(c.Room, err)
	}
	if err != nil {
		q.reject(err, c.Room)
		return
	}
	if !comms.IsPrivate(c.Room) {
		s.server.roomsChanged(p.id)
	}
	q.reply(comms.RoomCreated{Room: c.Room, Description: c.Description, Epoch: epoch})
}

// locate confirms that this shard serves the room. It does so even if storage cannot tell whether the room exists,
// because the command is used to diagnose outages.
func (q request) locate(c comms.Locate) {
	s := q.session
	p, err := s.server.holdPartition(s.ctx, membership.Partition(c.Room))
	if err != nil {
		q.reject(err, c.Room)
		return
	}
	p.mu.Lock()
	epoch, known := p.epoch, p.rooms[c.Room] != nil || comms.IsPrivate(c.Room) // Do not reveal whether a private room exists.
	p.mu.Unlock()
	if !known {
		if _, _, err := s.server.opts.Log.Head(s.ctx, p.id, c.Room); errors.Is(err, roomlog.ErrNoRoom) {
			q.reject(storageError(err, c.Room), c.Room)
			return
		}
	}
	q.reply(comms.Located{Room: c.Room, Partition: p.id, Shard: s.server.opts.Name, Addr: s.server.opts.Gossip.Self().Client, Epoch: epoch})
}

// hideRoomExists returns the error for a failed attempt to create a private room. Only users who may enter the room
// learn that it exists. Others are only told to choose another name.
func (who *actor) hideRoomExists(name string, refused error) error {
	if comms.AsError(refused).Code != comms.CodeRoomExists {
		return refused
	}
	if _, _, _, err := who.enterRoom(name, room.ActHistory); err != nil {
		return room.NotAllowed("#" + name + " cannot be made; take another name")
	}
	return refused
}
