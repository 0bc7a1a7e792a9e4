package router

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
)

// accountsPollInterval is how often the router checks whether the accounts or the cluster secret have changed.
const accountsPollInterval = 250 * time.Millisecond

// refreshAccounts brings the account directory up to date.
func (r *Router) refreshAccounts(ctx context.Context) {
	if r.opts.ReadNames == nil {
		return
	}
	if err := r.opts.ReadNames(ctx); err != nil {
		r.logger.Debug("the names cannot be read", "err", err)
	}
}

// changeAccount submits a change to the shard that owns the accounts room. The error is a *comms.Error.
func (r *Router) changeAccount(ctx context.Context, change comms.ChangeName) error {
	return r.opts.Peers.ChangeName(ctx, func() string {
		m, _ := r.opts.Gossip.Table().Owner(membership.Partition(accounts.Room))
		return m.Client
	}, change)
}

// errNotAccountOwner rejects a command that only the account's owner may send.
var errNotAccountOwner = comms.Error{Code: comms.CodeNotAllowed, Message: "only somebody with a name of their own can add and remove its devices, hooks and phone"}

// changeAccount handles comms.ChangeName. Users can create device codes, remove devices, and manage their own
// webhooks, invitations, push notifications and account. Operators can also reserve and block names, and change other
// users' webhooks.
func (c *conn) changeAccount(command comms.ChangeName) comms.Event {
	c.mu.Lock()
	user, key, hasSecret := c.user, c.key, c.hasSecret
	c.mu.Unlock()
	command.By = ""
	if hasSecret && (command.Do == comms.AdmitKey || command.Do == comms.SetHostKey) {
		if _, err := c.registerKey(command); err != nil {
			return *comms.AsError(err)
		}
		return comms.Done{}
	}
	aboutHooks := slices.Contains([]string{comms.AddHook, comms.AddReader, comms.RemoveKey}, command.Do)
	forOperators := accounts.OperatorsMay(command.Do) || aboutHooks && key != "" && command.User != user // accounts.Directory.Change checks whose webhooks the user may change
	switch {
	case forOperators && !c.router.opts.Names.IsOperator(user, key):
		return *accounts.ErrNotOperator
	case forOperators:
		command.By = user
	case (command.Do == comms.Invite || command.Do == comms.RevokeInvitation) && key != "" && command.User == user:
	case key == "" || command.User != user || !aboutHooks && !slices.Contains([]string{comms.AddCode, comms.SetPhone, comms.UnclaimName, comms.LeaveName, comms.StayName}, command.Do):
		return errNotAccountOwner
	}
	if made, counts := map[string]limits.Quota{comms.AddCode: limits.DeviceCodeQuota, comms.SetPhone: limits.PushQuota}[command.Do]; counts {
		if err := c.router.limiter.TakeQuota(made, c.userAddr); err != nil {
			return *comms.AsError(err)
		}
	}
	command.Key = key
	if err := c.router.changeAccount(c.ctx, command); err != nil {
		return *comms.AsError(err)
	}
	if command.Do == comms.UnclaimName {
		c.router.refreshAccounts(c.ctx) // otherwise the name stays unavailable until the next poll
	}
	return comms.Done{}
}

// listDevices returns the user's devices and webhooks. Operators can also list those of accounts that were created
// for webhooks.
func (c *conn) listDevices(command comms.ListDevices) comms.Event {
	c.mu.Lock()
	user, key := c.user, c.key
	c.mu.Unlock()
	c.router.refreshAccounts(c.ctx) // the user may have changed their devices just now
	names := c.router.opts.Names
	switch {
	case key != "" && command.User == user:
		return comms.DeviceList{Devices: names.Devices(user, key), Phone: names.PushTarget(user).String()}
	case !names.IsOperator(user, key):
		return errNotAccountOwner
	case !names.IsWebhookAccount(command.User):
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
	if err != nil {
		return *comms.AsError(err)
	}
	return list
}

// listAudit returns a page of the audit log. It requires an operator.
func (c *conn) listAudit(command comms.ListActs) comms.Event {
	if !c.isOperator() || c.router.opts.ReadAudit == nil {
		return *accounts.ErrNotOperator
	}
	acts, err := c.router.opts.ReadAudit(c.ctx, command.Before, command.Limit)
	if err != nil {
		return comms.Error{Code: comms.CodeStorage, Message: "what operators have done cannot be read just now; try again", Retry: 500}
	}
	return comms.ActList{Acts: acts}
}

// watchAccounts calls closeUnauthorized when the accounts change, and closeConnsWithStaleSecret when the cluster secret
// changes, until ctx ends.
func (r *Router) watchAccounts(ctx context.Context) {
	tick := time.NewTicker(accountsPollInterval)
	defer tick.Stop()
	var seen accounts.State
	keysSeen, staleRemain := r.opts.Keys.Version(), false
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if now := r.opts.Keys.Version(); now != keysSeen {
			keysSeen, staleRemain = now, true
			r.renewTickets()
		}
		staleRemain = staleRemain && r.closeConnsWithStaleSecret()
		if now := r.opts.Names.State(); now != seen {
			seen = now
			r.closeUnauthorized()
			if r.api != nil {
				r.api.CloseRevokedStreams()
			}
		}
	}
}

// closeUnauthorized closes every connection whose user name and key may no longer log in.
func (r *Router) closeUnauthorized() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.conns {
		c.mu.Lock()
		err := r.opts.Names.CheckLogin(c.user, c.key)
		helloDone, hasSecret := c.helloDone, c.hasSecret
		c.mu.Unlock()
		switch {
		case err == nil || c.isRelay || hasSecret:
		case helloDone:
			refused := comms.AsError(err)
			c.out.Close(comms.AppendEvent(comms.AppendEvent(nil, *refused), comms.Goodbye{Reason: refused.Code}), goodbyeTimeout)
		default: // a legacy client, which gets a new name when it reconnects
			c.cancel()
		}
	}
}
