package router

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/ctxtime"
)

// accountsPollInterval is how often the router checks whether the accounts or the cluster secret have changed.
const accountsPollInterval = 250 * time.Millisecond

// probeSignOn is the name under which the health.Registry has the faults of single sign-on.
const probeSignOn = "sign-on"

// watchAccounts calls closeUnauthorized when the accounts change, and closeConnsWithStaleSecret when the cluster secret
// changes, until ctx ends.
func (r *Router) watchAccounts(ctx context.Context) {
	var seen accounts.State
	keysSeen, staleRemain := r.opts.Keys.Version(), false
	for ctxtime.Tick(ctx, accountsPollInterval) == nil {
		if now := r.opts.Keys.Version(); now != keysSeen {
			keysSeen, staleRemain = now, true
			r.renewTickets()
		}
		staleRemain = staleRemain && r.closeConnsWithStaleSecret()
		if now := r.opts.Names.State(); now != seen {
			users := r.opts.Names.ConcernedSince(seen)
			seen = now
			r.closeUnauthorized(users)
			r.announceServerInfo(users)
			r.api.CloseRevokedStreams()
			r.opts.Health.Set(probeSignOn, r.opts.Names.SignOnFaults(time.Now())...)
		}
	}
}

// closeUnauthorized closes those of the users' connections whose user name and key may no longer log in.
func (r *Router) closeUnauthorized(users accounts.Concerned) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.conns {
		var err error
		c.mu.Lock()
		if users.Has(c.user) {
			err = c.checkLogin(c.user, c.key)
		}
		helloDone, hasSecret, isLegacy := c.helloDone, c.hasSecret, c.isLegacy
		c.mu.Unlock()
		switch {
		case err == nil || c.isRelay || hasSecret:
		case helloDone:
			refused := comms.AsError(err)
			c.out.Close(comms.AppendEvent(comms.AppendEvent(nil, *refused), comms.Goodbye{Reason: refused.Code}), goodbyeTimeout)
		case isLegacy: // It gets a new name when it reconnects. Other connections are checked when they log in.
			c.cancel()
		}
	}
}
