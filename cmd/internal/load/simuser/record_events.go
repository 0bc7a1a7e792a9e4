package simuser

import (
	"fmt"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// maxAcked is how many acknowledged messages a Person keeps for occasional resending.
const maxAcked = 50

// record adds a client event to the history.
func (p *Person) record(e client.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	add := func(kind checker.Kind, room string, e checker.Event) {
		e.Kind, e.Room, e.Who = kind, room, p.Name
		p.History.Add(e)
	}
	if p.last == nil {
		p.last = map[string]comms.Position{}
	}
	switch e := e.(type) {
	case client.Message:
		p.last[e.Room] = comms.Position{Seq: e.Seq, Epoch: e.Epoch}
		record := checker.Event{ID: e.ID, Seq: e.Seq, Epoch: e.Epoch, Hash: checker.Hash(e.Content)}
		if e.Mine {
			add(checker.Ack, e.Room, record)
			p.acked = append(p.acked, client.Pending{Room: e.Room, ID: e.ID, Content: e.Content, Seen: e.Seq - 1})
			if len(p.acked) > maxAcked {
				p.acked = p.acked[1:]
			}
		}
		if p.Reads {
			record.Author = e.User
			add(checker.Deliver, e.Room, record)
		}
	case client.SendFailed:
		add(checker.Error, e.Room, checker.Event{ID: e.ID, Code: fmt.Sprint(e.Err)})
		tooOld := false // whether the rejection is expected, because a resent message may have expired
		if refusal.Code(e.Err) == comms.CodeBadRange {
			p.History.Query(func(c *checker.Checker) { tooOld = c.HasRetention(e.Room) })
		}
		if !tooOld {
			p.fail(fmt.Errorf("a message in #%s was permanently rejected: %w", e.Room, e.Err))
		}
	case client.Left:
		p.fail(fmt.Errorf("removed from #%s: %w", e.Room, e.Err))
	case client.Cut:
		switch {
		case !e.Removed:
			p.last[e.Room] = comms.Position{Seq: e.At}
			add(checker.Cut, e.Room, checker.Event{Seq: e.At})
		case p.Reads:
			p.last[e.Room] = comms.Position{Seq: e.At}
			add(checker.Removed, e.Room, checker.Event{Seq: e.At})
		}
	case client.RoomLink:
		switch e.State {
		case client.LinkUp:
			up := checker.Event{Epoch: e.Epoch, Owner: e.Shard + "@" + e.Addr}
			if p.Reads {
				up.Seq = p.last[e.Room].Seq
			}
			add(checker.Joined, e.Room, up)
		case client.LinkReconnecting:
			add(checker.Disconnect, e.Room, checker.Event{Code: fmt.Sprint(e.Err)})
		}
	}
}
