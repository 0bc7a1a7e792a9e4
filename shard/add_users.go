package shard

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/group"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// A user's room list is stored in the user's personal room. To add a room to it, the room's shard checks that the user
// may read the room, and sends a comms.Call to the shard of the personal room, which checks the user's own settings.

const (
	// addTimeout is how long adding a user is retried. It outlasts a failover.
	addTimeout    = 30 * time.Second
	addRetryDelay = 500 * time.Millisecond
)

// addRecipients puts a room in the lists of the absent users whom a stored message addresses: all members of a group,
// and on a private server the users whom it mentions as @name in a public room. The caller holds mu.
func (p *partition) addRecipients(r *openRoom, rec *roomlog.Record) {
	s, isGroup := p.server, group.HasName(r.Name())
	mayMention := strings.Contains(rec.Content, "@") || strings.Contains(rec.Content, "＠")
	if !rec.IsMessage() || !isGroup && !(mayMention && s.addsMentionedUsers(r.Name())) {
		return
	}
	text, _ := rec.Text()
	users := r.Facts().GroupMembers()
	if !isGroup {
		users = atname.Find(text, s.opts.Accounts.IsReachable)
	}
	for _, user := range users {
		if user == rec.User || r.IsPresent(user) || !s.opts.Accounts.IsReachable(user) || !mayBeNotified(r.Facts(), user) {
			continue
		}
		call := comms.Call{User: user, Room: r.Name(), Seq: rec.Seq, By: rec.User, Time: rec.Time, Add: true}
		s.wg.Go(func() {
			if isGroup || atname.Mentions(text, user) {
				s.requestAddition(call)
			}
		})
	}
}

// addsMentionedUsers reports whether @name adds a user to a room. On a public server, strangers could use it for spam.
func (s *Server) addsMentionedUsers(name string) bool {
	return s.opts.Accounts.Private() && !comms.IsPrivate(name)
}

// addUser handles comms.FactAdd. The response does not reveal whether the user is banned or ignores the sender.
func (req request) addUser(c comms.SetFact) {
	s, a, user := req.session.server, req.actor, strings.TrimPrefix(c.Key, comms.FactAdd)
	isOperator := a.Operator || s.opts.Accounts.IsOperator(a.User, a.Key)
	if !isOperator && (a.Key == "" || a.Webhook || !s.opts.Accounts.Private()) {
		req.reject(room.NotAllowed("#"+c.Room+" is public, so "+user+" can join without an invitation"), c.Room)
		return
	}
	if !s.isRegistered(s.ctx, user) {
		req.reject(room.NotAllowed("no account is registered as "+user), c.Room)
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
	if err == nil && s.opts.Accounts.IsReachable(user) && mayBeNotified(r.Facts(), user) {
		call := comms.Call{User: user, Room: c.Room, Seq: r.Head().Seq + 1, By: a.User, Time: time.Now().UnixMilli(), Add: true}
		s.wg.Go(func() { s.requestAddition(call) })
	}
	p.mu.Unlock()
	req.replyToChange(err, c.Room)
}

// requestAddition sends a comms.Call with Add set. Unlike a push request, it can be repeated safely.
func (s *Server) requestAddition(call comms.Call) {
	if s.opts.SendPush == nil {
		return
	}
	ctx, cancel := context.WithTimeout(s.ctx, addTimeout)
	defer cancel()
	for {
		err := s.opts.SendPush(ctx, call)
		if err == nil || s.ctx.Err() != nil {
			return
		}
		if ctxtime.Sleep(ctx, addRetryDelay) != nil {
			s.logger.Warn("cannot add a room to a user's room list", "user", call.User, "err", err)
			return
		}
	}
}

// storeAddition adds the room of a comms.Call to the room list in the personal room r. The caller holds p.mu.
func (req request) storeAddition(p *partition, r *openRoom, c comms.Call) {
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
