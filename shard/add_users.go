package shard

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/stored"
)

// A user's room list is stored in the user's personal room. To add a room to it, the room's shard checks that the user
// may read the room, and sends a comms.Call to the shard of the personal room, which checks the user's own settings.

const (
	// addTimeout is how long adding a user is retried. It outlasts a restart, since a room notifies only once it is listed.
	addTimeout    = 5 * time.Minute
	addRetryDelay = 500 * time.Millisecond
	// repeatWindow is how long before a room's last record under its previous owner a request may have been pending.
	repeatWindow = time.Minute
	// maxRepeatAge keeps an upgrade or an import from adding users because of old messages.
	maxRepeatAge = 24 * time.Hour
)

// addRecipients puts a room in the lists of the users whom a stored message or edit addresses: all members of a
// group or direct conversation, and otherwise those of addedByMention and addAuthor. The caller holds mu.
func (p *partition) addRecipients(r *openRoom, record *roomlog.Record) {
	s, name := p.server, r.Name()
	if !s.mayAddUsers(record) {
		return
	}
	rec, members := room.HistoryRecord(record, s.opts.Accounts), r.Facts().GroupMembers()
	if isConversation(name) {
		members = comms.RoomPeople(name)
	}
	s.wg.Go(func() {
		users, isMention := members, members == nil || rec.Fields.ChangesMessages()
		if !isMention {
			p.addUsers(r, rec, users, false)
			return
		}
		p.addUsers(r, rec, s.addedByMention(name, rec), true) // This parses markup, which is too slow for mu.
		s.wg.Go(func() { p.addAuthor(r, rec) })
		p.addUsers(r, rec, s.teamMembers(rec.Fields.Teams().All()), true)
	})
}

// addUsers asks for the room of rec to be put in the lists of those users who may read it.
func (p *partition) addUsers(r *openRoom, rec comms.Record, users []string, isMention bool) {
	s := p.server
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, user := range users {
		// A bot, px tail or a script is present without the room in its list. Only a mention is rare enough to ask always.
		mayLackRoom := isMention || !r.IsPresent(user) || s.opts.Accounts.IsBot(user)
		if mayLackRoom && s.mayBeAdded(r, rec, user) {
			s.wg.Go(func() { s.requestAddition(additionFor(user, r.Name(), rec)) })
		}
	}
}

// mayBeAdded reports whether rec may put its room in a user's list. The caller holds mu.
func (s *Server) mayBeAdded(r *openRoom, rec comms.Record, user string) bool {
	mayRead := s.opts.Accounts.IsReachable(user) && s.notifier.MayBeNotified(r.Facts(), user)
	return mayRead && !s.reader(user).IsOwn(rec)
}

func additionFor(user, name string, rec comms.Record) comms.Call {
	return comms.Call{User: user, Room: name, Seq: rec.Seq, By: rec.User, Time: rec.Time, Add: true}
}

// addAuthor puts the room of a reply in the list of the user whom it answers, who may have posted with a script, without
// joining. A user who has left the room stays out.
func (p *partition) addAuthor(r *openRoom, reply comms.Record) {
	s := p.server
	to, _, isReply := reply.Answer()
	p.mu.Lock()
	isNeeded := isReply && !r.addedAuthors[to.User] && s.mayBeAdded(r, reply, to.User)
	p.mu.Unlock()
	if !isNeeded {
		return
	}
	// The sender chooses the name in a reply, so only the stored message shows that the user has posted here.
	original, err := stored.Record(s.ctx, s.opts.Log, r.Name(), to.Seq)
	if err != nil || !original.Own || original.User != to.User {
		return
	}
	call := additionFor(to.User, r.Name(), reply)
	call.Reason = comms.ReasonReply
	if !s.requestAddition(call) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.addedAuthors == nil {
		r.addedAuthors = map[string]bool{}
	}
	r.addedAuthors[to.User] = true
}

func isConversation(name string) bool { return len(comms.RoomPeople(name)) == 2 }

// mayAddUsers is a quick test for the records that addRecipients must examine.
func (s *Server) mayAddUsers(rec *roomlog.Record) bool {
	if rec.IsMessage() && (group.HasName(rec.Room) || isConversation(rec.Room)) {
		return true
	}
	mayBeReply := rec.IsMessage() && rec.Kind != roomlog.KindMessage && strings.Contains(rec.Content, " #")
	if mayBeReply && !comms.IsPersonal(rec.Room) && rec.Target() != 0 {
		return true
	}
	mayMention := rec.IsMessage() && (strings.Contains(rec.Content, "@") || strings.Contains(rec.Content, "＠"))
	isMentioningEdit := rec.Kind == roomlog.KindSet &&
		(strings.Contains(rec.Content, `"mentions"`) || strings.Contains(rec.Content, `"teams"`))
	return (mayMention || isMentioningEdit) && s.addsMentionedUsers(rec.Room)
}

// addedByMention returns the users whom a message or edit adds to its room by mentioning them as @name.
func (s *Server) addedByMention(name string, rec comms.Record) []string {
	if !s.addsMentionedUsers(name) {
		return nil
	}
	accounts := s.opts.Accounts
	addsAnyone := accounts.Private() || comms.IsPrivate(name)
	if rec.Fields.ChangesMessages() {
		return slices.DeleteFunc(rec.Fields.AddedMentions(), func(user string) bool { return !addsAnyone && !accounts.IsBot(user) })
	}
	_, text, _ := rec.Answer()
	users := atname.Find(text, func(user string) bool { return addsAnyone && accounts.IsReachable(user) && !accounts.IsBot(user) })
	return append(users, atname.Find(text, accounts.IsBot)...) // Bots have a limit of their own.
}

// addsMentionedUsers reports whether @name can add a room to a user's list. In the public rooms of a public server it
// adds only bots, because strangers could use it for spam. In a private room it adds members who got no invitation.
func (s *Server) addsMentionedUsers(name string) bool {
	if comms.IsPrivate(name) {
		return comms.RoomPeople(name) == nil
	}
	return s.opts.Accounts.Private() || s.opts.Accounts.HasBots()
}

// repeatAdditions sends the requests again that may have been lost with the partition's previous owner.
func (p *partition) repeatAdditions() {
	s := p.server
	if s.opts.SendPush == nil || ctxtime.Sleep(s.ctx, s.timing.indexDelay) != nil { // Clients rejoin first.
		return
	}
	s.findLastAdditions(p.id, p.firstEpoch, func(rec *roomlog.Record) error { //nolint:errcheck // It logs its errors.
		r, err := p.openRoom(s.ctx, rec.Room)
		if err == nil {
			p.addRecipients(r, rec)
			p.mu.Unlock()
		}
		return err
	})
}

// openPartitionsWithAdditions runs until the shard stops. It opens each partition that is assigned to the shard if
// repeatAdditions has work there, because a bot or an absent user who is first mentioned opens no room.
func (s *Server) openPartitionsWithAdditions() {
	var isChecked [membership.Partitions]bool
	for s.opts.SendPush != nil && ctxtime.Sleep(s.ctx, indexDelay) == nil {
		table, self := s.opts.Gossip.Table(), s.opts.Gossip.Self()
		for id := range isChecked {
			owner, _ := table.Owner(id)
			switch {
			case owner.Boot != self.Boot, !s.opts.Accounts.HasBots() && !s.opts.Accounts.HasNotifiedUsers():
				isChecked[id] = false
			case isChecked[id], s.findPartition(id) != nil:
				isChecked[id] = true
			default:
				err := s.findLastAdditions(id, comms.MaxSeq, func(*roomlog.Record) error {
					_, err := s.acquirePartition(s.ctx, id)
					return err
				})
				isChecked[id] = err == nil || errors.Is(err, roomlog.ErrDamaged)
			}
		}
	}
}

// findLastAdditions calls found for a partition's last records before an epoch that may have added users. It continues
// after an error in one room.
func (s *Server) findLastAdditions(id int, epoch uint64, found func(*roomlog.Record) error) (lastErr error) {
	for listed, err := range roomlog.EachRoom(s.ctx, s.opts.Log, id, "") {
		if err == nil && !comms.IsPersonal(listed.Name) {
			err = s.findLastAdditionsIn(id, listed.Name, epoch, found)
		}
		if errors.Is(err, errPartitionEnded) || s.ctx.Err() != nil {
			return err
		}
		if err != nil {
			s.logger.Debug("cannot repeat the additions to room lists", "partition", id, "err", err)
			lastErr = err
		}
	}
	return lastErr
}

// findLastAdditionsIn is findLastAdditions for one room.
func (s *Server) findLastAdditionsIn(id int, name string, epoch uint64, found func(*roomlog.Record) error) error {
	ctx, since := s.ctx, time.Now().Add(-maxRepeatAge).UnixMilli()
	newest, err := s.opts.Log.ReadBack(ctx, id, name, comms.MaxSeq, 1, 1)
	if len(newest) == 0 || newest[0].Time < since { // Most rooms need no more than this small read.
		return err
	}
	for rec, err := range roomlog.EachRecordBackward(ctx, s.opts.Log, id, name, comms.MaxSeq) {
		if err != nil || rec.Time < since {
			return err
		}
		if rec.Epoch >= epoch {
			continue
		}
		since = max(since, rec.Time-repeatWindow.Milliseconds())
		if s.mayAddUsers(rec) {
			if err := found(rec); err != nil {
				return err
			}
		}
	}
	return nil
}

// addUser handles comms.FactAdd. The response does not reveal whether the user is banned or ignores the sender.
func (req request) addUser(c comms.SetFact) {
	s, a, user := req.session.server, req.actor, strings.TrimPrefix(c.Key, comms.FactAdd)
	isOperator := a.Operator || s.opts.Accounts.IsOperator(a.User, a.Key)
	mayBeAdded := s.opts.Accounts.Private() || s.opts.Accounts.IsBot(user)
	if !isOperator && (a.Key == "" || a.Webhook || !mayBeAdded) {
		req.reject(room.NotAllowed("#"+c.Room+" is public, so "+user+" can join without an invitation"), c.Room)
		return
	}
	if !s.isRegistered(s.ctx, user) {
		req.reject(room.NotAllowed("no account is registered as "+user), c.Room)
		return
	}
	if s.opts.Accounts.IsExternal(user) {
		req.reject(room.NotAllowed(user+" is an external user, and can be added only to private rooms"), c.Room)
		return
	}
	p, r, _, err := a.enterRoom(c.Room, room.ActSet)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	if !isOperator {
		err = r.Facts().AllowedToSend(&a.Person)
	}
	if err == nil && s.opts.Accounts.IsReachable(user) && s.notifier.MayBeNotified(r.Facts(), user) {
		call := comms.Call{User: user, Room: c.Room, Seq: r.Head().Seq + 1, By: a.User, Time: time.Now().UnixMilli(), Add: true}
		s.wg.Go(func() { s.requestAddition(call) })
	}
	p.mu.Unlock()
	req.replyToChange(err, c.Room)
}

// requestAddition sends a comms.Call with Add set, and reports whether it was answered. It can be repeated safely.
func (s *Server) requestAddition(call comms.Call) bool {
	if s.opts.SendPush == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(s.ctx, addTimeout)
	defer cancel()
	for {
		err := s.opts.SendPush(ctx, call)
		if err == nil || s.ctx.Err() != nil {
			return err == nil
		}
		if ctxtime.Sleep(ctx, addRetryDelay) != nil {
			s.logger.Warn("cannot add a room to a user's room list", "user", call.User, "err", err)
			return false
		}
	}
}

// storeAddition adds the room of a comms.Call to the room list in the personal room r, unless the user has left that
// room since. The caller holds p.mu, and storeAddition releases it.
func (req request) storeAddition(p *partition, r *openRoom, c comms.Call) {
	_, adds := r.Facts().Addition(c, p.server.opts.Accounts)
	p.mu.Unlock()
	var err error
	if adds {
		adds, err = p.hasNotLeftSince(c)
	}
	if adds {
		r, err = p.openRoom(p.server.ctx, r.Name())
	}
	if !adds || err != nil {
		req.replyToChange(clientError(err, comms.PersonalRoom(c.User)), comms.PersonalRoom(c.User))
		return
	}
	defer p.mu.Unlock()
	// Clients announce an entry by another user as an invitation to a private room.
	author := c.User
	if comms.IsPrivate(c.Room) {
		author = c.By
	}
	p.queueChange(newActor(req.session, comms.Person{User: author}), r, roomlog.KindSet, &room.Change{
		Decide: func(record *roomlog.Record) (bool, error) {
			fact, adds := r.Facts().Addition(c, p.server.opts.Accounts)
			record.Content = roomlog.SetContent(c.By+" added "+c.User+" to #"+comms.RoomTitle(c.Room, c.User), fact)
			return adds, nil
		},
		Answer: func(err error) { req.replyToChange(err, r.Name()) },
	})
}

// hasNotLeftSince reports whether the user's personal room has no record of leaving the room of c after c.Time.
func (p *partition) hasNotLeftSince(c comms.Call) (bool, error) {
	s := p.server
	for rec, err := range roomlog.EachRecordBackward(s.ctx, s.opts.Log, p.id, comms.PersonalRoom(c.User), comms.MaxSeq) {
		if err != nil || rec.Time < c.Time {
			return err == nil, err
		}
		fact, _ := rec.Fact()
		if entry := roomlist.Parse(fact); entry.Room == c.Room && entry.IsLeft {
			return false, nil
		}
	}
	return true, nil
}
