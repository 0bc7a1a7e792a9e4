package shard

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// history responds with a page of a room's records. The session need not have joined the room.
func (req request) history(c comms.History) {
	s := req.session
	p, _, head, err := req.actor.enterRoomWith((*partition).cachedHead, c.Room, room.ActHistory)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	read := func() (logPage, error) { return p.readHistory(s.ctx, c, head) }
	if err := req.replyWithLogPage([]roomRef{{p, c.Room}}, read, func() {}); err != nil {
		req.reject(err, c.Room)
	}
}

// historyPage is a page of a room's records.
type historyPage struct {
	command comms.History
	head    uint64 // sequence of the room's newest record when the command arrived
	first   uint64 // sequence of the room's oldest record when the command arrived; 0 if no record has expired
	epoch   uint64
	names   room.RegisteredNames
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
	// Access was checked when head was read. The user may have been banned since then, so later records are left out.
	newer := func(r roomlog.Record) bool { return r.Seq > head }
	records = slices.DeleteFunc(records, newer)
	p.mu.Lock()
	defer p.mu.Unlock()
	return &historyPage{c, head, room.info.First, p.epoch, p.server.opts.Accounts, records}, nil
}

// isRedundantReaction reports whether record i is a reaction to a message on the same page, whose record already
// includes the reaction. Brief pages omit such records, and the next record counts them in its Skipped field. The
// page's last record is therefore never redundant.
func (h *historyPage) isRedundantReaction(i int) bool {
	to, reacts := h.records[i].Reaction()
	return reacts && to.Seq >= h.records[0].Seq && i < len(h.records)-1
}

// update implements logPage.
func (h *historyPage) update(_ int, since *pendingRead) {
	h.records = updateTextsWithinLimit(h.records, h.command.Before != 0, time.Time{}, since.update)
}

// omit implements logPage.
func (h *historyPage) omit(int) {}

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
