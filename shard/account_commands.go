package shard

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/mail"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// changeAccount handles an account change, such as registering, blocking or unregistering a name. Routers send the
// command on behalf of their clients, and operators send it directly. The change is a record in accounts.Room, so the
// shard that owns that room validates it.
func (req request) changeAccount(c comms.ChangeName) {
	s := req.session
	act, err := s.auditEntry(c)
	if err != nil {
		req.reject(err, "")
		return
	}
	err = s.server.notifier.CheckChange(c)
	if err == nil && c.Do == comms.PinPartition {
		err = s.server.checkPin(requestedPin(c))
	} else if err == nil && c.Do == comms.SetException {
		err = s.server.checkException(requestedException(c))
	} else if err == nil && c.Do == comms.SetAccess {
		err = s.server.prepareAccess(s.ctx, c)
	} else if err == nil && c.Do == comms.RequireSignOn {
		err = s.server.prepareRequirement(s.ctx, c)
	} else if err == nil && accounts.MayMakeExternal(c.Do) {
		err = s.server.prepareExternal(s.ctx, c)
	}
	if err == nil {
		err = s.server.checkInvitedRoom(s.ctx, c)
	}
	if err != nil {
		req.reject(err, "")
		return
	}
	var former []roomlog.Record
	// One command redacts at most comms.MaxChanged of the account's records. If there are more, the sender repeats the
	// command.
	if c.Do == comms.DeleteName {
		former, err = query.RedactAccountEntries(s.ctx, s.server.opts.Log, membership.Partition(accounts.Room), c.User, comms.MaxChanged)
		if err != nil {
			req.reject(storageError(err, accounts.Room), accounts.Room)
			return
		}
	}
	p, r, err := s.server.enterAccountsRoom(s.ctx)
	if err != nil {
		req.reject(err, accounts.Room)
		return
	}
	defer p.mu.Unlock()
	var email *mail.Request
	if comms.SendsEmail(c.Do) {
		if email = req.acceptEmail(c); email == nil {
			return
		}
		c = email.Change
	}
	var before accounts.Entry
	known := s.server.opts.Accounts
	p.queueChange(req.actor, r, roomlog.KindName, &room.Change{
		Replaced: former,
		Decide: func(record *roomlog.Record) (bool, error) {
			if known.LastApplied().Seq != r.Head().Seq {
				return false, errAccountsStale
			}
			if c.Do == comms.NoteAct {
				record.Content = roomlog.NoteContent(act, c.Code, roomlog.Outcome(c.Value))
				return true, nil
			}
			if c.Do == comms.NoteFiles {
				record.Content = roomlog.NameContent(comms.Fact{}, act)
				return true, nil
			}
			if c.Do == comms.PinPartition {
				pin := known.ChangePin(requestedPin(c))
				record.Content = roomlog.NameContent(pin, act)
				return pin.Key != "", nil
			}
			if c.Do == comms.SetException {
				exception, err := s.decideException(c)
				record.Content = roomlog.NameContent(exception, act)
				return exception.Key != "", err
			}
			before, _ = known.Entry(c.User)
			entry, err := known.Change(c, s.server.recordTime())
			if err != nil || entry.Key == "" && len(former) == 0 {
				return false, err
			}
			if act.By == "" && accounts.IsAboutInvitation(c.Do) && known.IsOperator(c.User, c.Key) {
				// Every account may create invitations, so a router leaves c.By empty for them. Fill it in to audit an
				// operator's invitations.
				act.By = c.User
			}
			if c.Do == comms.SignOn || c.Do == comms.SignOnExternal || c.Do == comms.SignOnInvited {
				act = auditSignOn(known, c, entry)
			}
			record.Content = roomlog.NameContent(entry, act)
			return true, nil
		},
		Answer: func(err error) {
			if err == nil && (c.Do == comms.SetPhone || c.Do == comms.SetSubscription) {
				changedAt := time.Now()
				s.server.wg.Go(func() { s.server.notifier.SendTest(s.server.ctx, c, changedAt) })
			}
			if err == nil && c.Do == comms.SetException {
				s.server.logger.Info("rebalancing", "change", act.Did, "reason", c.Why)
			}
			if err == nil {
				s.server.warnFormerAddress(c, &before)
			}
			if email != nil {
				err = s.server.sendEmail(email, err)
			}
			req.replyToChange(err, accounts.Room)
		},
	})
}

// auditEntry returns the audit entry for an account change. Its By field is empty unless an operator makes the
// change. It returns an error if the session may not change accounts.
func (s *session) auditEntry(c comms.ChangeName) (act comms.Act, err error) {
	act = comms.Act{By: c.By, Did: accounts.AuditText(c), Why: c.Why}
	switch {
	case s.role == comms.AsClient, s.role == comms.AsOperator && (c.By != "" || c.Do == comms.NoteAct):
		return act, room.NotAllowed("only cluster nodes and operators can change accounts")
	case s.role == comms.AsOperator:
		act.By, act.Device = comms.OperatorUser, s.device
	case c.Do == comms.NoteAct:
		act.By, act.Device, act.Did = c.User, c.Device, c.Did
	}
	switch c.Do { // Package accounts cannot import what these texts need.
	case comms.PinPartition:
		act.Did = describePin(requestedPin(c))
	case comms.SetException:
		act.Did = describeException(requestedException(c))
	case comms.RemoveKey:
		act.Did = roomlog.DeviceRemovedText(c.Device, c.User)
	}
	return act, nil
}

// listDevices responds with an account's devices. Clients must ask a router instead.
func (req request) listDevices(c comms.ListDevices) {
	s := req.session
	if s.role == comms.AsClient {
		req.reject(room.NotAllowed("only operators can list accounts on a shard; to look up your own account, send this command to a router"), "")
		return
	}
	s.server.refreshAccounts(s.ctx)
	if c.Remaining {
		remaining := s.server.opts.Accounts.RemainingWebhooks(c.User)
		req.reply(comms.DeviceList{Devices: []comms.Device{}, Remaining: remaining})
		return
	}
	req.reply(comms.DeviceList{Devices: s.server.opts.Accounts.Devices(c.User, ""), Recoveries: s.server.opts.Accounts.Recoveries(c.User)})
}

// errAccountsStale rejects an account change while the account directory is out of date. The caller should retry.
var errAccountsStale = &comms.Error{Code: comms.CodeNotReady, Message: "accounts are being loaded; try again", Retry: 200}

// enterAccountsRoom opens accounts.Room, creating it if necessary, and brings the account directory up to date with
// it. On success it returns with p.mu held.
func (s *Server) enterAccountsRoom(ctx context.Context) (p *partition, r *openRoom, err error) {
	if p, err = s.acquirePartition(ctx, membership.Partition(accounts.Room)); err != nil {
		return nil, nil, err
	}
	r, err = p.openRoom(ctx, accounts.Room)
	if errors.Is(err, roomlog.ErrNoRoom) {
		if _, err = p.createRoom(ctx, systemRoomRecords(accounts.Room)); err == nil || errors.Is(err, roomlog.ErrRoomExists) {
			r, err = p.openRoom(ctx, accounts.Room)
		}
	}
	if err != nil {
		return nil, nil, storageError(err, accounts.Room)
	}
	behind := s.opts.Accounts.LastApplied().Seq != r.Head().Seq
	if !behind {
		return p, r, nil
	}
	p.mu.Unlock()
	if err := query.ReadAccounts(ctx, s.opts.Log, p.id, s.opts.Accounts); err != nil {
		return nil, nil, storageError(err, accounts.Room)
	}
	if r, err = p.openRoom(ctx, accounts.Room); err != nil {
		return nil, nil, storageError(err, accounts.Room)
	}
	return p, r, nil
}
