package router

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// refreshAccounts brings the account directory up to date. Concurrent callers share one read.
func (r *Router) refreshAccounts(ctx context.Context) {
	if r.opts.ReadNames == nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)() // The refresher stops with the router.
	r.accountsRefresher.await(ctx)
}

// recheck runs a check that depends on the cached accounts or settings. If the check fails, recheck refreshes them and
// runs it again, so that a grant holds as soon as it is stored. A guest, whose key is "", waits only briefly, because
// px status must get its rejection even if storage hangs.
func (r *Router) recheck(ctx context.Context, key string, check func() error) error {
	if err := check(); err == nil || r.opts.ReadNames == nil {
		return err
	}
	if key == "" {
		r.accountsRefresher.awaitBriefly(ctx)
	} else {
		r.refreshAccounts(ctx)
	}
	return check()
}

// readAccounts reads account changes from storage. Only accountsRefresher calls it.
func (r *Router) readAccounts(ctx context.Context) {
	if r.opts.ReadNames == nil {
		return
	}
	if err := r.opts.ReadNames(ctx); err != nil {
		r.logger.Debug("cannot read accounts", "err", err)
	}
}

// changeAccount submits a change to the shard that owns the accounts room. The error is a *comms.Error.
func (r *Router) changeAccount(ctx context.Context, change comms.ChangeName) error {
	return r.opts.Peers.ChangeName(ctx, func() string {
		m, _ := r.opts.Gossip.Table().Owner(membership.Partition(accounts.Room))
		return m.Client
	}, change)
}

// changeAccount handles comms.ChangeName. The table of actions in package accounts decides who may make a change.
func (c *conn) changeAccount(command comms.ChangeName) comms.Event {
	c.mu.Lock()
	user, key, hasSecret := c.user, c.key, c.hasSecret
	c.mu.Unlock()
	command.By = ""
	if hasSecret && accounts.GatewaysMay(command.Do) {
		if _, err := c.registerKey(command); err != nil {
			return *comms.AsError(err)
		}
		return comms.Done{}
	}
	err := c.router.recheck(c.ctx, key, func() (err error) {
		command.By, err = c.router.opts.Names.Authorize(command, user, key)
		return err
	})
	if err != nil {
		return *comms.AsError(err)
	}
	if err := c.checkWebhookRoom(command); err != nil {
		return *comms.AsError(err)
	}
	if quota, counts := accounts.QuotaOf(command); counts {
		if err := c.router.limiter.TakeQuota(quota, c.router.opts.Names.Payer(user, c.userAddr)); err != nil {
			return *comms.AsError(err)
		}
	}
	command.Key = key
	if command.Do == comms.AcceptInvitation {
		if err := c.acceptInvitation(comms.Person{User: user, Key: key}, command.Code); err != nil {
			return *comms.AsError(err)
		}
		return comms.Done{}
	}
	if command.Do == comms.SetPicture {
		return c.setPicture(command)
	}
	if err := c.router.changeAccount(c.ctx, command); err != nil {
		return *comms.AsError(err)
	}
	if command.Do == comms.ClearProfile {
		return c.clearProfileDetails(command.User)
	}
	if command.Do == comms.UnclaimName {
		c.router.refreshAccounts(c.ctx) // otherwise the name stays unavailable until the next poll
	}
	return comms.Done{}
}

// checkWebhookRoom rejects a webhook that an operator creates for another account, unless the operator may read its
// room. The operator could otherwise post in any private room or conversation of that account, or despite a ban.
func (c *conn) checkWebhookRoom(command comms.ChangeName) error {
	if command.Do != comms.AddHook || command.By == "" {
		return nil
	}
	_, err := c.readAsUser(comms.History{Room: command.Value, From: 1, Limit: 1})
	if err == nil || comms.AsError(err).Code != comms.CodeNoRoom {
		return err
	}
	if !comms.IsPrivate(command.Value) {
		return nil // The room may be created later.
	}
	const why = "a webhook for another account requires the cluster secret unless you are a member of its private room"
	return &comms.Error{Code: comms.CodeNotAllowed, Message: why}
}

// listDevices returns the user's devices and webhooks. It also lists those of the user's bots and, for operators,
// of all bots and of accounts that were created for webhooks.
func (c *conn) listDevices(command comms.ListDevices) comms.Event {
	c.mu.Lock()
	user, key := c.user, c.key
	c.mu.Unlock()
	c.router.refreshAccounts(c.ctx) // the user may have changed their devices just now
	names := c.router.opts.Names
	botOwner, _ := names.BotOwner(command.User)
	switch {
	case command.Access:
		return c.listAccess(command.User)
	case (command.Webhooks || command.Unsent) && !c.isOperator():
		return *accounts.ErrNotOperator
	case command.Unsent:
		return comms.DeviceList{Devices: []comms.Device{}, Unsent: names.AwaitingEmail(time.Now())}
	case command.Webhooks:
		list := comms.DeviceList{}
		list.Devices, list.Next = names.AllWebhooks(command.After)
		return list
	case key != "" && command.Bots:
		list := comms.DeviceList{Devices: []comms.Device{}, BotsByOperators: names.BotsByOperators()}
		list.Bots, list.MayCreateBots = names.Bots(user)
		return list
	case key != "" && command.User == user && !command.Remaining:
		list := comms.DeviceList{Devices: names.Devices(user, key), Phone: names.PushTarget(user).String(), Recoveries: names.Recoveries(user)}
		list.PushKey = names.PushKey().Public
		account, _ := names.Entry(user)
		list.Identity, list.Email = account.Identity.Label(), account.Email()
		if own := names.Subscriptions(user, key); len(own) > 0 {
			list.PushEndpoint = own[0].Endpoint
		}
		return list
	case key != "" && botOwner == user && !command.Remaining:
	case !names.IsOperator(user, key):
		return *accounts.ErrNotOwner
	case command.Remaining:
		return comms.DeviceList{Devices: []comms.Device{}, Remaining: names.RemainingWebhooks(command.User)}
	case botOwner == "" && !names.IsWebhookAccount(command.User):
		return *accounts.ErrNeedsSecret
	}
	return comms.DeviceList{Devices: names.Devices(command.User, "")}
}

// listKeys returns the keys that a gateway needs to authenticate a user. It requires the cluster secret.
func (c *conn) listKeys(command comms.ListKeys) comms.Event {
	c.mu.Lock()
	hasSecret := c.hasSecret
	c.mu.Unlock()
	if !hasSecret {
		return *accounts.ErrNeedsSecret
	}
	c.router.refreshAccounts(c.ctx) // the user may have added a key just now
	list, err := c.router.opts.Names.Keys(command.User)
	if err == nil && command.Key != "" {
		list.Users, err = c.router.opts.Names.UsersOfKey(command.Key)
	}
	if err == nil && command.Invitation != "" {
		list.Invitation = c.router.opts.Names.DescribeInvitation(command.Invitation)
		err = c.router.opts.Names.CheckInvitation(command.Invitation, time.Now())
	}
	if err == nil && command.Identity != "" {
		list.Users, err = c.router.opts.Names.UsersOfIdentity(command.Identity)
	}
	if err != nil {
		return *comms.AsError(err)
	}
	return list
}
