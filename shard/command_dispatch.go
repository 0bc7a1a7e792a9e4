package shard

import (
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// request is a command being handled. Its methods are the command handlers. Responses go through reply, send
// or reject, except those that attach or detach an event buffer. They echo the request ID (tag) that the client chose.
// A message or a topic is instead acknowledged or rejected under its own ID.
type request struct {
	session *session
	actor   *actor // the user on whose behalf the command was sent
	tag     string // client's request ID, echoed in the response; may be empty

	retryAsOperator func()        // reruns a denied SetFact command with operator permissions; nil for non-operators
	audit           *commandAudit // set for a SetFact that may need an audit entry
	head            uint64        // see comms.Done
}

// commandHandler describes how the shard handles one type of command after the hello.
type commandHandler struct {
	role string // required role: comms.AsMember or AsOperator, or "" for any
	// before is called ahead of run. It hands the session's pending commits to other goroutines, in case the command
	// blocks, and for some commands also waits for them. It is nil if run does that itself, or never blocks.
	before func(*session)
	run    func(request, comms.Command) // handles the command and responds
}

// commandTable returns the handlers of all commands, by wire name. A new command needs a type in package comms, a
// method of request, and a row here.
func commandTable() map[string]commandHandler {
	return map[string]commandHandler{
		"send_message":  {"", nil, typedHandler(request.sendMessage)},
		"set_topic":     {"", nil, typedHandler(request.setTopic)},
		"join_room":     {"", (*session).delegateCommits, asyncForRouters(typedHandler(request.join))},
		"leave_room":    {"", (*session).awaitAcks, typedHandler(request.leave)},
		"history":       {"", (*session).awaitCommits, asyncForRouters(typedHandler(request.history))},
		"search_room":   {"", (*session).awaitCommits, asyncForRouters(typedHandler(request.search))},
		"threads":       {"", (*session).awaitCommits, asyncForRouters(typedHandler(request.listThreads))},
		"unread":        {"", (*session).awaitCommits, asyncForRouters(typedHandler(request.listUnread))},
		"create_room":   {"", (*session).flushAndDelegate, asyncForRouters(typedHandler(request.createRoom))},
		"set":           {"", (*session).flushAndDelegate, asyncForRouters(typedHandler(request.dispatchSetFact))},
		"facts":         {"", (*session).flushAndDelegate, asyncForRouters(typedHandler(request.listFacts))},
		"whois":         {"", (*session).flushAndDelegate, asyncForRouters(typedHandler(request.whois))},
		"name":          {"", (*session).flushAndDelegate, typedHandler(request.changeAccount)},
		"devices":       {"", (*session).flushAndDelegate, typedHandler(request.listDevices)},
		"invitations":   {"", (*session).flushAndDelegate, typedHandler(request.listInvitations)},
		"acts":          {"", (*session).flushAndDelegate, asyncForRouters(typedHandler(request.listAuditEntries))},
		"locate":        {"", (*session).flushAndDelegate, asyncForRouters(typedHandler(request.locate))},
		"list_rooms":    {"", (*session).delegateCommits, typedHandler(request.listRooms)},
		"hello":         {"", (*session).delegateCommits, typedHandler(request.rejectSecondHello)},
		"ping":          {"", (*session).delegateCommits, typedHandler(request.ping)},
		"pong":          {"", (*session).delegateCommits, func(request, comms.Command) {}},
		"renew":         {"", (*session).delegateCommits, typedHandler(request.renewTicket)},
		"status":        {"", (*session).delegateCommits, typedHandler(request.status)},
		"quit":          {"", nil, typedHandler(request.quit)},
		"yield":         {comms.AsMember, (*session).delegateCommits, typedHandler(request.yieldPartition)},
		"offer":         {comms.AsMember, (*session).delegateCommits, typedHandler(request.answerPartitionOffer)},
		"call":          {comms.AsMember, (*session).delegateCommits, typedHandler(request.handleCall)},
		"rooms_changed": {comms.AsMember, (*session).delegateCommits, typedHandler(request.noteChangedRooms)},
		"find_unread":   {comms.AsMember, (*session).delegateCommits, typedHandler(request.findUnread)},
		"watch_rooms":   {comms.AsMember, (*session).delegateCommits, typedHandler(request.watchRooms)},
		"drain":         {comms.AsOperator, (*session).delegateCommits, typedHandler(request.drain)},
	}
}

// typedHandler adapts a handler for one command type to the signature of commandHandler.run.
func typedHandler[C comms.Command](handle func(request, C)) func(request, comms.Command) {
	return func(req request, c comms.Command) { handle(req, c.(C)) }
}

// asyncForRouters wraps a handler that may block, so that it runs in its own goroutine if a router sent the command. Other
// clients share a router's connection, and the router matches responses by tag.
func asyncForRouters(run func(request, comms.Command)) func(request, comms.Command) {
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
		req.reply(comms.Error{Code: comms.CodeNotAllowed, Message: "a shard does not handle this command; send it to a router"})
		return
	}
	switch {
	case s.role == comms.AsRouter:
		// A router's connection carries many clients, so skip row.before, which may wait, and only hand off the pending
		// commits.
		s.delegateCommits()
	case row.before != nil:
		row.before(s)
	}
	if row.role != "" && row.role != s.role {
		refused := comms.Error{Code: comms.CodeNotAllowed, Message: "only cluster nodes may send this command"}
		if row.role == comms.AsOperator {
			refused.Message = "only operators may drain a shard; use px drain with the cluster's secret"
		}
		req.reply(refused)
		return
	}
	if err := req.checkExternal(c); err != nil {
		req.reply(*comms.AsError(err))
		return
	}
	row.run(req, c)
}

// checkExternal applies the table of the requests that external accounts may make.
func (req request) checkExternal(c comms.Command) error {
	s, a := req.session, req.actor
	if !a.IsExternal() {
		return nil
	}
	check := func() error { return s.server.opts.Accounts.CheckRequest(a.User, c) }
	return s.server.checkWithAccountReload(s.ctx, a.Key, check) // The account may just have been promoted.
}

// listRooms rejects the command, because only routers have the list of all rooms.
func (req request) listRooms(comms.ListRooms) {
	req.reply(comms.Error{Code: comms.CodeNotAllowed, Message: "a shard does not have the list of all rooms; send this command to a router"})
}

// rejectSecondHello rejects a second hello. See login_handshake.go for the first.
func (req request) rejectSecondHello(comms.Hello) {
	req.reply(comms.Error{Code: comms.CodeHelloTwice, Message: "hello was already sent on this connection"})
}

// ping responds with a pong that has the same number.
func (req request) ping(c comms.Ping) { req.reply(comms.PongEvent(c)) }

// renewTicket sends a client a fresh login token (ticket). Nodes and operators sign their tokens themselves.
func (req request) renewTicket(comms.Renew) {
	if s := req.session; s.role == comms.AsClient {
		req.reply(s.server.clientTicket(&s.actor))
	}
}

// status responds with this shard's part of the cluster status. Only nodes and holders of the cluster secret may
// request the activity report.
func (req request) status(c comms.Status) {
	s := req.session
	if c.Focus != nil && s.role != comms.AsMember && s.role != comms.AsOperator {
		req.reply(comms.Error{Code: comms.CodeNotAllowed, Message: "a shard reports its status only to cluster nodes; send this command to a router"})
		return
	}
	report, isJoining := s.server.Status(), c.Rooms && s.role == comms.AsMember
	if c.Focus != nil {
		report.Activity = s.server.activityReport(*c.Focus)
	} else if describe := s.server.opts.DescribeSettings; describe != nil && (s.role == comms.AsOperator || isJoining) {
		report.Settings = describe(s.ctx)
	}
	if isJoining {
		for partition := range membership.Partitions {
			report.Rooms = append(report.Rooms, s.server.fileRoomsOf(partition)...)
		}
	}
	req.reply(report)
}

// quit stores the request in session.quit, which makes handleLine end the session.
func (req request) quit(comms.Quit) { req.session.quit = &req }

// yieldPartition releases a partition if another shard should own it. A move is slow, so it runs in its own goroutine
// while the session's reader goroutine continues.
func (req request) yieldPartition(c comms.Yield) {
	s := req.session
	s.server.wg.Go(func() {
		req.send(comms.Yielded{Partition: c.Partition, Answer: s.server.manager.Yield(s.ctx, c.Partition, c.Name, c.Boot)})
	})
}

// answerPartitionOffer responds with whether this shard would accept a partition.
func (req request) answerPartitionOffer(c comms.Offer) {
	ok := c.Partition >= 0 && c.Partition < membership.Partitions && req.session.server.manager.Offered(c.Partition, c.Draining)
	if ok {
		req.session.server.scheduler.WatchOwner(c.Partition)
		req.session.server.checker.OwnerChanged(c.Partition)
	}
	req.reply(comms.Offered{Partition: c.Partition, OK: ok})
}

// locate confirms that this shard serves the room. It does so even if storage cannot tell whether the room exists,
// because the command is used to diagnose outages.
func (req request) locate(c comms.Locate) {
	s := req.session
	p, err := s.server.acquirePartition(s.ctx, membership.Partition(c.Room))
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	p.mu.Lock()
	epoch, isOpen := p.epoch, p.rooms[c.Room] != nil
	p.mu.Unlock()
	if !isOpen && !comms.IsPrivate(c.Room) { // The response must not reveal whether a private room exists.
		if _, _, err := s.server.opts.Log.Head(s.ctx, p.id, c.Room); errors.Is(err, roomlog.ErrNoRoom) {
			req.reject(storageError(err, c.Room), c.Room)
			return
		}
	}
	self := s.server.opts.Gossip.Self()
	table := s.server.opts.Gossip.Table()
	owner, assigned := table.Owner(p.id)
	pinned := table.Pinned(p.id)
	if s.server.opts.Accounts.Pin(p.id).Exception {
		pinned = "" // The table also pins partitions to balance the load, but only an operator's pins are reported.
	}
	req.reply(comms.Located{
		Room: c.Room, Partition: p.id, Shard: s.server.opts.Name, Addr: self.Client, Epoch: epoch,
		Pinned: pinned, Moving: assigned && owner.Boot != self.Boot,
	})
}
