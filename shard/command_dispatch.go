package shard

import (
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// request is a command being handled. Its methods are the command handlers. Every response goes through reply, send
// or reject, which echo the tag.
type request struct {
	session *session
	actor   *actor // the user on whose behalf the command was sent
	tag     string // client's request ID, echoed in the response; may be empty

	retryAsOperator func() // reruns a denied SetFact command with operator permissions; nil for non-operators
	audit           *audit // set for a SetFact that may need an audit entry
}

// command describes how the shard handles one type of command after the hello.
type command struct {
	role   string                       // required role: comms.AsMember or AsOperator, or "" for any
	before func(*session)               // hands off pending commits in case the command blocks; nil if run does that itself
	run    func(request, comms.Command) // handles the command and responds
}

// commandTable returns the handlers of all commands, by wire name. A new command needs a type in package comms, a
// method of request, and a row here.
func commandTable() map[string]command {
	return map[string]command{
		"send_message": {"", nil, handler(request.sendMessage)},
		"set_topic":    {"", nil, handler(request.setTopic)},
		"join_room":    {"", (*session).delegateCommits, async(handler(request.join))},
		"leave_room":   {"", (*session).awaitAcks, handler(request.leave)},
		"history":      {"", (*session).awaitCommits, async(handler(request.history))},
		"search_room":  {"", (*session).awaitCommits, async(handler(request.search))},
		"create_room":  {"", (*session).flushAndDelegate, async(handler(request.create))},
		"set":          {"", (*session).flushAndDelegate, async(handler(request.set))},
		"facts":        {"", (*session).flushAndDelegate, async(handler(request.listFacts))},
		"name":         {"", (*session).flushAndDelegate, handler(request.changeAccount)},
		"devices":      {"", (*session).flushAndDelegate, handler(request.listDevices)},
		"invitations":  {"", (*session).flushAndDelegate, handler(request.listInvitations)},
		"acts":         {"", (*session).flushAndDelegate, async(handler(request.listAuditEntries))},
		"locate":       {"", (*session).flushAndDelegate, async(handler(request.locate))},
		"list_rooms":   {"", (*session).delegateCommits, handler(request.listRooms)},
		"hello":        {"", (*session).delegateCommits, handler(request.helloAgain)},
		"ping":         {"", (*session).delegateCommits, handler(request.ping)},
		"pong":         {"", (*session).delegateCommits, func(request, comms.Command) {}},
		"renew":        {"", (*session).delegateCommits, handler(request.renew)},
		"status":       {"", (*session).delegateCommits, handler(request.status)},
		"quit":         {"", nil, handler(request.quit)},
		"yield":        {comms.AsMember, (*session).delegateCommits, handler(request.yield)},
		"offer":        {comms.AsMember, (*session).delegateCommits, handler(request.offer)},
		"call":         {comms.AsMember, (*session).delegateCommits, handler(request.handleCall)},
		"watch_rooms":  {comms.AsMember, (*session).delegateCommits, handler(request.watchRooms)},
		"drain":        {comms.AsOperator, (*session).delegateCommits, handler(request.drain)},
	}
}

// handler adapts a handler for one command type to the signature of command.run.
func handler[C comms.Command](handle func(request, C)) func(request, comms.Command) {
	return func(req request, c comms.Command) { handle(req, c.(C)) }
}

// async wraps a handler that may block, so that it runs in its own goroutine if a router sent the command. Other
// clients share a router's connection, and the router matches responses by tag.
func async(run func(request, comms.Command)) func(request, comms.Command) {
	return func(req request, c comms.Command) {
		s := req.session
		if s.role != comms.AsRouter {
			run(req, c)
			return
		}
		s.server.wg.Go(func() {
			run(req, c)
			s.out.Flush()
		})
	}
}

// handle runs a command from a session that has completed the hello.
func (req request) handle(c comms.Command) {
	s := req.session
	row, known := s.server.commands[c.CommandType()]
	if !known {
		req.reply(comms.Error{Code: comms.CodeNotAllowed, Message: "a shard does not know this command; ask a router"})
		return
	}
	switch {
	case s.role == comms.AsRouter:
		s.delegateCommits() // A router's other clients must not wait.
	case row.before != nil:
		row.before(s)
	}
	if row.role != "" && row.role != s.role {
		refused := comms.Error{Code: comms.CodeNotAllowed, Message: "only members of the cluster may ask this"}
		if row.role == comms.AsOperator {
			refused.Message = "only operators may drain; use px drain with the cluster's secret"
		}
		req.reply(refused)
		return
	}
	row.run(req, c)
}

// listRooms rejects the command, because only routers have the list of all rooms.
func (req request) listRooms(comms.ListRooms) {
	req.reply(comms.Error{Code: comms.CodeNotAllowed, Message: "a shard knows only its own rooms; ask a router for the list"})
}

// helloAgain rejects a second hello. See login_handshake.go for the first.
func (req request) helloAgain(comms.Hello) {
	req.reply(comms.Error{Code: comms.CodeHelloTwice, Message: "you said hello already"})
}

// ping responds with a pong that has the same number.
func (req request) ping(c comms.Ping) { req.reply(comms.PongEvent(c)) }

// renew sends a client a fresh login token (ticket). Nodes and operators sign their tokens themselves.
func (req request) renew(comms.Renew) {
	if s := req.session; s.role == comms.AsClient {
		req.reply(s.server.clientTicket(&s.actor))
	}
}

// status responds with this shard's part of the cluster status. Only nodes and holders of the cluster secret may
// request the activity report.
func (req request) status(c comms.Status) {
	s := req.session
	if c.Focus != nil && s.role != comms.AsMember && s.role != comms.AsOperator {
		req.reply(comms.Error{Code: comms.CodeNotAllowed, Message: "a shard tells only members what goes on; ask a router"})
		return
	}
	report := s.server.Status()
	if c.Focus != nil {
		report.Activity = s.server.activity(*c.Focus)
	}
	req.reply(report)
}

// quit records the command, after which handleLine ends the session.
func (req request) quit(comms.Quit) { req.session.quit = &req }

// yield releases a partition if another shard should own it. A move is slow, so it runs in its own goroutine while the
// session's reader goroutine continues.
func (req request) yield(c comms.Yield) {
	s := req.session
	s.server.wg.Go(func() {
		req.send(comms.Yielded{Partition: c.Partition, Answer: s.server.manager.Yield(s.ctx, c.Partition, c.Name, c.Boot)})
	})
}

// offer responds with whether this shard would accept a partition.
func (req request) offer(c comms.Offer) {
	ok := c.Partition >= 0 && c.Partition < membership.Partitions && req.session.server.manager.Offered(c.Partition, c.Draining)
	req.reply(comms.Offered{Partition: c.Partition, OK: ok})
}

// locate confirms that this shard serves the room. It does so even if storage cannot tell whether the room exists,
// because the command is used to diagnose outages.
func (req request) locate(c comms.Locate) {
	s := req.session
	p, err := s.server.holdPartition(s.ctx, membership.Partition(c.Room))
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	p.mu.Lock()
	epoch, known := p.epoch, p.rooms[c.Room] != nil || comms.IsPrivate(c.Room) // Do not reveal whether a private room exists.
	p.mu.Unlock()
	if !known {
		if _, _, err := s.server.opts.Log.Head(s.ctx, p.id, c.Room); errors.Is(err, roomlog.ErrNoRoom) {
			req.reject(storageError(err, c.Room), c.Room)
			return
		}
	}
	req.reply(comms.Located{Room: c.Room, Partition: p.id, Shard: s.server.opts.Name, Addr: s.server.opts.Gossip.Self().Client, Epoch: epoch})
}
