package plain

import (
	"time"

	"cmp"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// A screen always shows where the next line goes. This file prints that whenever it changes.

// announcements has what was printed last about each lasting condition.
type announcements struct {
	room       string               // the room to which input goes; "" if there is none
	isRoomless bool                 // the user was told to choose a room
	failure    *pending.Destination // the destination that has failed
	question   string               // the open question, and its line
	askedAt    time.Time            // when that question was printed
	externals  string               // the active room, and the notice of announceExternals
	isOutage   bool                 // an interactive user was told of the current outage
	rejected   map[string]bool      // the IDs and texts of the rejected messages
}

// printDestination prints a new question, the lack of a room, or the room to which input now goes.
func (p *lineClient) printDestination() {
	d, r, last := p.st.Pending.Destination(), p.st.Current(), &p.announced
	p.updateFollowedRooms()
	question, isAsking := d.Question()
	if !isAsking {
		last.question = ""
	}
	hasFailed := d.Phase() == pending.PhaseFailed
	isOpening := !hasFailed && (r.Joining || d.IsOpening() || (p.st.IsWithoutRoom() && !p.st.HasNoRooms()))
	switch {
	case isAsking:
		p.printQuestion(question)
	case isOpening:
	case hasFailed || !r.In():
		p.printNoRoom(d)
	case r.Name != last.room:
		last.room, last.isRoomless = r.Name, false
		p.announceRoom(r)
	}
}

// printNoRoom asks the user to choose a room, once for each failure. failure is nil if the active room is not joined.
func (p *lineClient) printNoRoom(failure *pending.Destination) {
	last := &p.announced
	isNew := !last.isRoomless || (failure != nil && failure != last.failure)
	// After /part, the controller tells the user how to continue.
	hasLeft := failure == nil && p.st.Current().Parted
	// At the start, the controller may yet find a private room with the missing room's name.
	mayRecover := !p.input.hasBegun
	if isNew && !hasLeft && !mayRecover && !p.ended {
		last.room, last.isRoomless, last.failure = "", true, failure
		p.say("%s", p.chooseRoomHint())
	}
}

func (p *lineClient) printQuestion(question pending.Intent) {
	if p.announced.question == question.Does+question.Typed {
		return
	}
	p.announced.question, p.announced.room = question.Does+question.Typed, ""
	p.announced.askedAt = time.Now()
	p.say("%s", question.Does)
	for i, option := range question.Options {
		p.say("/%d %s", i+1, option.Label)
	}
}

func (p *lineClient) chooseRoomHint() string {
	switch {
	case p.st.Current().In():
		reopen := p.st.ReopenCommand(p.st.Active)
		return "nothing is sent until you choose a room; " + reopen + " opens " + p.st.Label(p.st.Active)
	case p.st.HasNoRooms():
		return state.NoRoomsText
	case p.st.Server.External:
		return "a room opens when a member of the team adds you; /join ROOM opens one of yours"
	}
	return "/rooms finds other rooms, /join ROOM opens one"
}

// announceRoom prints that input goes to a joined room. The first time, it adds the room's details and its backlog.
func (p *lineClient) announceRoom(r *state.Room) {
	followed := p.follow(r.Name)
	if followed.wasOpen {
		if !p.Script {
			p.say("what you write goes to %s", p.label(r.Name))
		}
		return
	}
	followed.wasOpen = true
	p.say("you are in %s, %d here: %s", p.label(r.Name), r.Count, r.Description)
	if r.Keeps > 0 {
		p.say("%s: retention is %s", p.st.Label(r.Name), comms.InWords(r.Keeps))
	}
	p.printBacklog(r, p.Backlog, 0)
}

// announceExternals prints who outside the team reads the active room, and whether it lacks an owner, after each change.
func (p *lineClient) announceExternals() {
	st := p.st
	st.Profiles = cmp.Or(st.Profiles, &p.unprintedProfiles)
	if readers := st.Current().Readers; readers != nil && st.Server.Private {
		due := st.Profiles.Due(st.Now) // An account may have become external.
		p.loadProfiles(st.Profiles, readers.With(due...)...)
	}
	notice := st.ExternalNotice(st.Current())
	if st.Current().Audience.Ownerless {
		notice = strings.TrimPrefix(notice+". "+state.OwnerlessNotice, ". ")
	}
	if notice != "" && st.Active+notice != p.announced.externals {
		p.say("%s: %s", st.Label(st.Active), notice)
	}
	p.announced.externals = st.Active + notice
}
