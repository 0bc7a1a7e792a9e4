package admin

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// Purge finds, and on request deletes, user activity since a given time. It reads storage directly, and makes all
// changes through the shards. Its changes are idempotent, so an interrupted purge can be run again.
type Purge struct {
	client  *Client
	session *client.Session
	log     roomlog.Log
	names   *accounts.Directory
	since   time.Time
}

// NewPurge returns a purge of the activity since a time. session is a router session with c.SessionOptions, and names
// holds the accounts that are stored in log.
func NewPurge(c *Client, session *client.Session, log roomlog.Log, names *accounts.Directory, since time.Time) *Purge {
	return &Purge{client: c, session: session, log: log, names: names, since: since}
}

// failoverTimeout is how long a step of a purge waits for storage. It allows for an election.
const failoverTimeout = 30 * time.Second

// RetryDuringFailover repeats an idempotent step while storage does not respond, as after the loss of a machine.
func RetryDuringFailover(ctx context.Context, step func() error) error {
	err := step()
	for deadline := time.Now().Add(failoverTimeout); errors.Is(err, roomlog.ErrNoAnswer); err = step() {
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("storage does not respond (%w): start the servers that px status reports as down, "+
				"and then repeat this command, which resumes the work", err)
		}
	}
	return err
}

// SelectUsers returns the users to remove: those in listed, which the operator has named, or else all recent guests
// and new accounts from networks. The result names maps each user name to whether it is a registered account. Older
// accounts that logged in recently are not removed, and neither are users whose login no router recorded (uncertain;
// see RecentLogins).
func (p *Purge) SelectUsers(ctx context.Context, listed []string, networks []netip.Prefix) (names, older map[string]bool, uncertain []string, err error) {
	names, older = map[string]bool{}, map[string]bool{}
	if len(listed) > 0 {
		for _, name := range listed {
			names[name] = p.names.Claimed(name)
		}
		return names, nil, nil, nil
	}
	all, uncertain, err := p.RecentLogins(ctx, networks)
	for _, n := range all {
		if n.IsNew(p.since) {
			names[n.User] = n.Own
		} else {
			older[n.User] = true
		}
	}
	return names, older, uncertain, err
}

// RemoveUsers blocks the users that SelectUsers returned, and deletes their activity. rejected has an error for each
// name that could not be blocked.
func (p *Purge) RemoveUsers(ctx context.Context, names map[string]bool) (rejected []error, err error) {
	if rejected, err = p.blockUsers(ctx, names); err != nil {
		return nil, err
	}
	return rejected, RetryDuringFailover(ctx, func() error { return p.revertActivity(ctx, names, purgeFacts) })
}

// guestBlockTime is how long a purge blocks a guest's name. It is limited because someone else may want the name
// later.
const guestBlockTime = 24 * time.Hour

// blockUsers blocks accounts permanently and guests for guestBlockTime. A name that the cluster refuses to block does not
// stop the others: rejected has an error for each such name.
func (p *Purge) blockUsers(ctx context.Context, names map[string]bool) (rejected []error, err error) {
	var mu sync.Mutex
	var tasks []func() error
	for name, isAccount := range names {
		change := comms.ChangeName{User: name, Do: comms.BlockName, Why: p.client.opts.Why}
		if !isAccount {
			change.Value = guestBlockTime.String()
		}
		tasks = append(tasks, func() error {
			err := p.client.Change(ctx, p.session, change)
			refused, ok := errors.AsType[*comms.Error](err)
			if !ok {
				return err
			}
			// These two codes mean that a look-alike name is blocked or registered, which makes this one unusable too.
			if refused.Code != comms.CodeNameBlocked && refused.Code != comms.CodeNameTaken {
				mu.Lock()
				defer mu.Unlock()
				rejected = append(rejected, fmt.Errorf("deleted the messages of %s, but cannot block that username: %w", name, err))
			}
			return nil
		})
	}
	err = runParallel(tasks)
	return rejected, err
}

// purgeFacts returns the room state changes (facts) that revert the users' activity in one room. A room that only the
// purged users have used is closed.
func purgeFacts(d query.UserActivity) []comms.Fact {
	if d.SoleAuthor {
		return []comms.Fact{{Key: comms.FactClosed, Value: "yes"}}
	}
	return d.UndoFacts()
}
