package relay

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// refreshTimeout limits how long records are delayed while the accounts are reloaded. After the timeout, the router
// uses the accounts that it already has, as all nodes do.
const refreshTimeout = 2 * time.Second

// tokenGate delays a feed's records until the router has reloaded the accounts. Without it, accounts are only polled,
// and an HTTP reader whose token was just revoked would receive the messages posted before the next poll. Records that
// arrive during one reload all wait for a single further reload. Only Relay.Run uses a tokenGate. The methods add and
// remove do nothing on a nil tokenGate.
type tokenGate struct {
	feed    *Feed
	readers map[Reader]struct{}
	held    []comms.Record // delayed records; non-empty exactly while the accounts are being reloaded
	checked accounts.State // version of the accounts against which the readers were last checked
}

func (g *tokenGate) add(l Reader) {
	if g != nil {
		g.readers[l] = struct{}{}
	}
}

// remove unregisters a reader. Removing the last reader removes the feed, so that new records no longer trigger
// reloads of the accounts.
func (g *tokenGate) remove(l Reader) {
	if g == nil {
		return
	}
	if delete(g.readers, l); len(g.readers) == 0 {
		a := g.feed.Room
		a.feeds = slices.DeleteFunc(a.feeds, func(f *Feed) bool { return f == g.feed })
	}
}

// hold queues a record, which is published to the feed after the accounts have been reloaded.
func (g *tokenGate) hold(r comms.Record) {
	if g.held = append(g.held, r); len(g.held) == 1 {
		g.refresh()
	}
}

// refresh reloads the accounts in the background, and then releases the records that the gate held when refresh was
// called.
func (g *tokenGate) refresh() {
	r, n := g.feed.relay, len(g.held)
	r.opts.Go(func() {
		r.RefreshTokens()
		r.Do(func() { g.release(n) })
	})
}

// release disconnects the HTTP readers whose access is revoked, and publishes the oldest n held records to the
// remaining readers.
func (g *tokenGate) release(n int) {
	f := g.feed
	if now := f.relay.opts.Names.State(); now != g.checked {
		g.checked = now
		for l := range g.readers {
			if l.IsRevoked() {
				l.HangUp()
			}
		}
	}
	for _, r := range g.held[:n] {
		if r.Fields.ChangesMessages() { // An edit or deletion: the old text may have been published after Room.handleRecord cleared the ring buffer, so clear it again.
			f.ring.Invalidate()
		}
		f.publish(r)
	}
	f.markDirty()
	if g.held = slices.Clone(g.held[n:]); len(g.held) > 0 {
		g.refresh()
	}
}

// RefreshTokens brings the accounts, and so the valid tokens, up to date.
func (r *Relay) RefreshTokens() {
	ctx, cancel := context.WithTimeout(r.ctx, refreshTimeout)
	defer cancel()
	r.opts.RefreshAccounts(ctx)
}
