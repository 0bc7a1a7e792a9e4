package plain

import (
	"context"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// The controller joins all of the account's rooms, which would bury the conversation. This file tracks the rooms whose
// records are printed: the private ones, and the public ones that the user has opened or set to state.NotifyAlways.

// followedRoom is a room whose records are printed as they arrive.
type followedRoom struct {
	firstPrinted uint64 // the record from which on no "for you" line is needed; 0 if none
	wasOpen      bool   // input has gone to the room
	isLeftNoted  bool   // the controller has confirmed that the user has left
}

func (p *lineClient) follow(room string) *followedRoom {
	if p.rooms[room] == nil {
		p.rooms[room] = &followedRoom{}
	}
	return p.rooms[room]
}

// updateFollowedRooms adds the room that is open and the private rooms, and removes those that the session is not in.
func (p *lineClient) updateFollowedRooms() {
	if p.roomsAtLogin == nil && p.st.Personal.Known {
		p.roomsAtLogin = map[string]bool{}
		for _, r := range p.st.Rooms {
			p.roomsAtLogin[r.Name] = r.Joining
		}
	}
	for _, r := range p.st.Rooms {
		isOpen := r.Name == p.st.Active && p.st.Pending.Destination().Phase() != pending.PhaseFailed
		if (r.Joined || r.Joining) && (isOpen || comms.IsPrivate(r.Name) || r.Level == state.NotifyAlways) {
			p.follow(r.Name)
			p.st = p.st.PrintsNewRecords(r.Name)
		}
	}
	for room := range p.rooms {
		if r := p.st.Room(room); r == nil || !(r.Joined || r.Joining) {
			delete(p.rooms, room)
			p.observeOutage(client.Left{Room: room}) // A room that was never joined produces no Left event.
		}
	}
}

// printJoined announces a room that is followed without being open.
func (p *lineClient) printJoined(room string) {
	isNew := p.roomsAtLogin != nil && !p.roomsAtLogin[room]
	delete(p.roomsAtLogin, room)                                       // The user may leave it, and be invited again.
	if room == p.st.Active || (!isNew && state.IsConversation(room)) { // A user may have hundreds of conversations.
		return
	}
	p.say("also following %s (%s switches to it)", p.label(room), p.st.ReopenCommand(room))
	if comms.IsPrivate(room) && isNew { // An invitation follows the first messages.
		p.rooms[room].firstPrinted = 1 // Only /mentions prints the older part of a resumed conversation.
		p.printBacklog(p.st.Room(room), comms.MaxPage, p.st.Since.Add(p.st.ClockOffset-comms.ClockSkew).UnixMilli())
	}
}

// printBacklog prints up to limit of a room's newest records, except those that are older than since, in Unix
// milliseconds. It waits for them, because they must precede the records that arrive next.
func (p *lineClient) printBacklog(r *state.Room, limit int, since int64) {
	if limit == 0 || r.Last == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(p.effects.Ctx, p.requestTimeout())
	defer cancel()
	page, err := p.Session.History(ctx, comms.History{Room: r.Name, Before: r.Last + 1, Limit: limit})
	if err != nil {
		p.say("cannot load the earlier messages of %s: %s", p.st.Label(r.Name), chat.ErrorText(err))
		return
	}
	p.st = p.st.WithHistory(r.Name, page) // so that commands accept these messages
	for _, rec := range page.Records {
		if rec.Time >= since {
			m := client.Message{Room: r.Name, Record: rec}
			p.loadNamesIn(m)
			p.printRecord(m)
		}
	}
}

// noteLeftNotice keeps the Left event of a room from repeating a notice of the controller.
func (p *lineClient) noteLeftNotice(notice string) {
	for room, followed := range p.rooms {
		followed.isLeftNoted = followed.isLeftNoted || notice == p.st.LeftNotice(room)
	}
}
