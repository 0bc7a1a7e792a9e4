package router

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/accounts"
)

// The members and the last activity of public rooms are known only from a scan of all rooms. A router scans when a client
// asks, one scan at a time, and keeps the result for a while.

const (
	usageLifetime = time.Minute
	// usageRestFactor extends the lifetime after a long scan, so that scans take only a small part of the time.
	usageRestFactor = 10
	// usageGrace is how long an expired result is still served while the next scan runs.
	usageGrace = 5 * time.Minute
	// usageRetryDelay is the lifetime of a failure.
	usageRetryDelay = 5 * time.Second
	// usageWait is how long a request waits for the scan. It delays the connection's later commands, such as a relayed
	// client's messages, so the client has to ask again instead.
	usageWait = 20 * time.Millisecond
)

var (
	errUsagePending    = &comms.Error{Code: comms.CodeNotReady, Message: "the rooms' members are being counted; try again", Retry: 200}
	errUsageUnreadable = &comms.Error{Code: comms.CodeStorage, Message: "cannot read the rooms' members from storage; try again", Retry: 5000}
	errMembersPrivate  = &comms.Error{Code: comms.CodeNotAllowed, Message: "only a private server lists the members of public rooms"}
)

// usageCache holds the newest scan.
type usageCache struct {
	mu       sync.Mutex
	scan     *usageScan // nil before the first
	previous *usageScan // the newest successful scan before it, or nil
}

// usageScan is one scan. Its other fields are set once done is closed.
type usageScan struct {
	done     chan struct{}
	rooms    map[string]roomlist.Usage
	accounts accounts.State // with which the rooms' members were filtered
	err      error
	expires  time.Time
}

func (s *usageScan) hasExpired() bool {
	select {
	case <-s.done:
		return time.Now().After(s.expires)
	default:
		return false
	}
}

// roomUsage returns a finished scan, whose rooms the caller must not modify. The error is a *comms.Error.
func (r *Router) roomUsage() (usageScan, error) {
	if r.opts.ReadRoomUsage == nil {
		return usageScan{}, nil
	}
	r.usage.mu.Lock()
	scan := r.usage.scan
	if scan == nil || scan.hasExpired() {
		if scan != nil && scan.err == nil {
			r.usage.previous = scan
		}
		scan = &usageScan{done: make(chan struct{})}
		r.usage.scan = scan
		r.wg.Go(func() { r.runUsageScan(r.ctx, scan) })
	}
	previous := r.usage.previous
	r.usage.mu.Unlock()
	select {
	case <-scan.done:
		return *scan, scan.err
	case <-time.After(usageWait):
	}
	if previous != nil && time.Since(previous.expires) < usageGrace {
		return *previous, nil
	}
	return usageScan{}, errUsagePending
}

func (r *Router) runUsageScan(ctx context.Context, scan *usageScan) {
	defer close(scan.done)
	began := time.Now()
	rooms, err := r.opts.ReadRoomUsage(ctx)
	if err != nil {
		if ctx.Err() == nil {
			r.logger.Warn("cannot read the members of the public rooms", "err", comms.HidePrivateRooms(err.Error()))
		}
		scan.err, scan.expires = errUsageUnreadable, time.Now().Add(usageRetryDelay)
		return
	}
	r.refreshAccounts(ctx) // A member may have registered just now.
	scan.accounts = r.opts.Names.State()
	for name, usage := range rooms {
		usage.Members = r.opts.Names.FullMembers(usage.Members)
		rooms[name] = usage
	}
	scan.rooms, scan.expires = rooms, time.Now().Add(max(usageLifetime, usageRestFactor*time.Since(began)))
}

// listRooms handles comms.ListRooms. If storage is unreadable, the rooms lack their usage.
func (c *conn) listRooms(command comms.ListRooms) comms.Event {
	if c.router.directory.IsLoading() { // A search of all rooms would silently omit some.
		return comms.Error{Code: comms.CodeNotReady, Message: "the list of rooms is being loaded; try again", Retry: 100}
	}
	list := c.router.directory.List(command)
	if !command.Usage {
		return list
	}
	scan, err := c.router.roomUsage()
	if errors.Is(err, errUsagePending) {
		return *errUsagePending
	}
	for i, room := range list.Rooms {
		list.Rooms[i].Active = scan.rooms[room.Name].Active
		if c.router.opts.Names.Private() {
			list.Rooms[i].Size = len(scan.rooms[room.Name].Members)
		}
	}
	return list
}

// listMembers handles a comms.ListPeople that names a room.
func (c *conn) listMembers(command comms.ListPeople, isOperator bool) comms.Event {
	names := c.router.opts.Names
	if !names.Private() {
		return *errMembersPrivate
	}
	scan, err := c.router.roomUsage()
	if err != nil {
		return *comms.AsError(err)
	}
	room := scan.rooms[command.In]
	botOwner, _ := names.BotOwner(c.user)
	switch {
	case !c.router.directory.Has(command.In):
		return comms.Error{Code: comms.CodeNoRoom, Message: "there is no room #" + command.In}
	case room.Bans(c.user), room.Bans(botOwner):
		return comms.Error{Code: comms.CodeNotAllowed, Message: "you are banned from #" + command.In, Reason: comms.ReasonBanned}
	}
	members := room.Members
	if names.State() != scan.accounts {
		members = names.FullMembers(slices.Clone(members))
	}
	list, err := names.PeopleAmong(members, command, isOperator)
	if err != nil {
		return *comms.AsError(err)
	}
	list.In, list.Size = command.In, len(members)
	return list
}
