package shard

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// setFact stores a key-value room setting. The sender need not have joined the room. The record is queued like a
// message, and the committer sends the response.
func (req request) setFact(c comms.SetFact) {
	s, a := req.session, req.actor
	req.retryAsOperator = req.operatorRetry(c)
	if a.Webhook && !strings.HasPrefix(c.Key, comms.FactMessage) {
		req.reject(room.NotAllowed("webhooks cannot change room settings"), c.Room)
		return
	}
	if c.Key == comms.FactClosed && comms.IsPersonal(c.Room) && !s.server.isDeleted(s.ctx, comms.RoomPeople(c.Room)[0]) {
		req.reject(room.NotAllowed("a personal room cannot be closed; to remove it, delete the user's account with px user delete"), c.Room)
		return
	}
	if c.Key == comms.FactPage && c.Value != comms.PageNone && s.server.opts.Accounts.Private() {
		req.reject(room.NotAllowed("this server is private, so its rooms cannot be published on the web"), c.Room)
		return
	}
	if comms.IsPersonal(c.Room) && a.IsStranger(c.Room, nil, room.ActSet) {
		req.invite(c)
		return
	}
	fact := comms.Fact{Key: c.Key, Value: c.Value}
	if err := a.markAccountsUsed(c.Room, fact); err != nil {
		req.replyToChange(err, c.Room)
		return
	}
	if room.RequiresAccount(c.Room, fact) {
		// isRegistered is called for its side effect: it reloads the accounts if the user is unknown. The later
		// permission check cannot do I/O.
		s.server.isRegistered(s.ctx, strings.TrimPrefix(c.Key, comms.FactRole))
	}
	var err error
	if req.audit, err = a.beginAudit(c); err != nil {
		req.replyToChange(err, c.Room)
		return
	}
	if strings.HasPrefix(c.Key, comms.FactMessage) {
		req.changeMessages(c)
		return
	}
	p, r, _, err := a.enterRoom(c.Room, room.ActSet)
	if err != nil {
		req.replyToChange(err, c.Room)
		return
	}
	if c.Live {
		r.ring.Notice(comms.AppendEvent(nil, comms.FactTold{Room: c.Room, Key: c.Key, Value: c.Value}))
		if s.server.isNotified(a.User) {
			p.recordUserActive(a.User, time.Now().UnixMilli())
		}
		p.mu.Unlock()
		r.ring.Wake()
		req.replyToChange(nil, c.Room)
		return
	}
	defer p.mu.Unlock()
	if entry, isScheduled := schedule.Parse(c.Key, c.Value); isScheduled {
		req.changeScheduled(p, r, entry)
		return
	}
	req.proposeFact(p, r, &room.Change{
		Decide: func(record *roomlog.Record) (bool, error) {
			return r.DecideFact(&a.Person, fact, r.targetIsRegistered(fact), r.partition.server.recordTime(), record)
		},
		Answer: func(err error) {
			if c.Key == comms.FactClosed && err == nil {
				s.server.deleteRoomFiles(c.Room)
				p.blankRoom(c.Room)
			}
			req.replyWithHead(err, r)
		},
	})
}

// targetIsRegistered reports whether a setting is the role of a user who has an account.
func (r *openRoom) targetIsRegistered(fact comms.Fact) bool {
	user, isRole := roles.UserOf(fact.Key)
	return isRole && r.partition.server.opts.Accounts.Claimed(user)
}

// listFacts responds with all of a room's settings. Operators get them even if they are banned from the room, because
// /unban lists the settings first.
func (req request) listFacts(c comms.ListFacts) {
	a := cmp.Or(req.actor.asOperator(c.Room), req.actor)
	p, r, _, err := a.enterRoom(c.Room, room.ActJoin)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	defer p.mu.Unlock()
	s := req.session.server
	facts := r.Facts().SortedList(s.limits())
	if _, confined := a.BotOwner(); confined && comms.IsPersonal(c.Room) {
		facts = slices.DeleteFunc(facts, mayNamePrivateRoom)
	}
	readOnly, namesAt := r.Facts().ReadOnly(&req.actor.Person)
	response := comms.RoomFacts{
		Room: c.Room, Facts: facts, Unreachable: s.unreachableOwners(facts), ReadOnly: readOnly, ReadOnlyNamesAt: namesAt,
		Audience: r.currentAudience(),
	}
	if !a.IsExternal() {
		response.Operators = s.opts.Accounts.Operators(3)
	}
	req.reply(response)
}

// mayNamePrivateRoom reports whether an entry of a personal room is anything but a bot's place in a public room.
func mayNamePrivateRoom(fact comms.Fact) bool {
	kind, name, _ := strings.Cut(fact.Key, ".")
	isPlace := kind+"." == comms.FactJoined || kind+"." == comms.FactInbox
	return !isPlace || comms.IsPrivate(name)
}

// unreachableOwners returns the room owners listed in facts who must not get an abuse report: those who cannot log in,
// and so would never read it, and external users, who cannot act as owners.
func (s *Server) unreachableOwners(facts []comms.Fact) []string {
	return slices.DeleteFunc(roles.In(facts).Users(comms.RoleOwner), func(owner string) bool {
		return s.opts.Accounts.CanLogIn(owner) && !s.opts.Accounts.IsExternal(owner)
	})
}
