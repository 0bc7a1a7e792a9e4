package plain

import (
	"context"
	"errors"
	"fmt"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// Line mode sends each input line to the active room. This file changes that room when the user joins or leaves one. If
// a join fails, the following lines were meant for the missing room, so they must not be sent to another.

// join joins a room in a separate goroutine, because a join completes only while events are being read. The previous
// room stays active until then.
func (p *lineClient) join(room string) {
	p.busy, p.opening, p.st = true, room, p.st.Join(room)
	p.effects.Start(func(ctx context.Context) func() {
		err := p.Session.Join(ctx, room, p.backlogStart(ctx, room))
		return func() {
			if refusal.Code(err) == comms.CodeJoined {
				if r := p.st.Room(room); r != nil && (r.In() || r.Joining) { // joinListedRoom was first
					err = nil
				}
			}
			if p.opening == room {
				p.opening = ""
			}
			if err != nil {
				p.observeOutage(client.Left{Room: room}) // a room that was never joined produces no Left event
				p.st = p.st.Update(room, func(r *state.Room) { r.Joining = false })
			}
			switch {
			case room == p.lateInitialRoom:
				// This join was so slow that printOutage has already resumed reading input.
				if p.lateInitialRoom = ""; err != nil {
					p.Say("%s", chat.RoomErrorText(p.st.Label(room), err))
				}
			case errors.Is(err, client.ErrNoRoom) && !comms.IsPrivate(room) && !p.Script && p.Session.Own():
				p.openPrivateNamesake(room, err)
			case err != nil:
				p.busy = false
				p.joinFailed(room, err)
			default:
				p.st, p.hasNoDestination = p.st.Open(room), false
				if p.busy = !p.st.Current().In(); p.busy {
					p.entering = room // the room's Joined event has not arrived yet
				} else {
					p.postDeferred()
				}
			}
		}
	})
}

// backlogStart returns the position after which a room's records are printed, or nil for only new ones.
func (p *lineClient) backlogStart(ctx context.Context, room string) *comms.Position {
	if p.Backlog == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, chat.RequestTimeout)
	defer cancel()
	page, err := p.Session.History(ctx, comms.History{Room: room, From: 1, Limit: 1})
	if err != nil || len(page.Records) == 0 { // the join that follows reports any error
		return nil
	}
	return &comms.Position{Seq: max(page.Head-min(page.Head, p.Backlog), page.Records[0].Seq-1)}
}

// joinFailed handles a failed join. Input is rejected until the user chooses another room.
func (p *lineClient) joinFailed(room string, err error) {
	p.deferredPost = nil
	isFirst := p.st.Active == ""
	if p.Script && (p.RoomIsExplicit || !isFirst) {
		p.endScript(room, err)
		return
	}
	if isFirst && !p.st.Server.External {
		p.st = p.st.Open(room)
	}
	p.hasNoDestination = !p.Script
	p.Say("%s; %s", chat.RoomErrorText(p.st.Label(room), err), p.chooseRoomHint())
}

// endScript ends a script whose remaining lines were meant for an unavailable room.
func (p *lineClient) endScript(room string, err error) {
	p.ended, p.endErr = true, fmt.Errorf("#%s: %w: the remaining input was not sent", room, err)
}

// handleLeft reports that a room was left, and where input goes now. If the active room changes, the user must choose
// one, because the next line may be meant for the old room.
func (p *lineClient) handleLeft(e client.Left) {
	if r := p.st.Room(e.Room); r != nil && p.missed.covered != nil {
		p.missed.covered[e.Room] = p.missed.covered[e.Room].Within(comms.Span{1, r.Last})
	}
	text := p.st.LeftNotice(e.Room)
	switch {
	case comms.IsPrivate(e.Room) && errors.Is(e.Err, client.ErrNoRoom):
		// Do not print the error, which says that the room does not exist. A user who was removed gets the same error.
		text = p.st.NotIn(e.Room) + " any more"
	case e.Err != nil:
		text = fmt.Sprintf("%s any more: %v", p.st.NotIn(e.Room), e.Err)
	}
	active := p.st.Active
	// Switch to another room, unless the room that was left is already being joined again.
	if r := p.st.Room(e.Room); !r.Joining {
		p.switchAwayFrom(e.Room)
	}
	if p.st.Active != active {
		p.hasNoDestination = true
		text += "; " + p.chooseRoomHint()
	} else if p.st.Active != e.Room && p.st.Current().In() && !p.Script && !p.hasNoDestination {
		text += "; what you write goes to " + p.st.Label(p.st.Active)
	}
	p.Say("%s", text)
}

// switchAwayFrom activates another joined room if the active room was left. A script never switches: its further
// messages fail, because they were meant only for the room that was left.
func (p *lineClient) switchAwayFrom(left string) {
	if left != p.st.Active || p.Script {
		return
	}
	for _, r := range append([]*state.Room{p.st.Room(p.st.Previous)}, p.st.Rooms...) {
		if r != nil && r.In() && r.Name != left {
			p.st = p.st.Open(r.Name)
			return
		}
	}
	if p.st.Server.External { // The next room that is joined opens.
		p.st.Active = ""
	}
}
