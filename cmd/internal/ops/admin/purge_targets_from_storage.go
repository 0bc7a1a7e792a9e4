package admin

import (
	"context"
	"errors"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/timeline"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// Routers keep recent logins in memory only, so a router that restarts or fails loses them. Storage still shows which
// accounts are new and which guests have posted, but not their addresses.

// unrecordedLogins returns the new accounts and the posting guests whose login no router has recorded. recent lists
// those who count as having logged in during the purge's period. A guest is listed in uncertain unless a router's
// restart explains the missing login, because the guest may have been connected for longer than routers keep logins, or
// through a router that does not answer.
func (p *Purge) unrecordedLogins(ctx context.Context, known routerLogins) (recent []Login, uncertain []string, err error) {
	guests, err := p.postingGuests(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range p.names.All() {
		if e.Claimed || e.Keyless {
			delete(guests, e.Name)
		}
		if _, recorded := known.byName[e.Name]; !recorded && e.Claimed && !e.WebhookOnly && !e.Deleted && !e.Operator && !e.Keyless && e.Since >= p.since.UnixMilli() {
			recent = append(recent, Login{Arrival: comms.Arrival{User: e.Name, Time: e.Since, Own: true}, InvitedBy: e.InvitedBy, since: e.Since, Lost: true})
		}
	}
	for name, posted := range guests {
		switch _, recorded := known.byName[name]; {
		case recorded:
		case !known.incomplete && time.UnixMilli(posted).Before(known.lastStart):
			recent = append(recent, Login{Arrival: comms.Arrival{User: name, Time: posted}, Lost: true})
		default:
			uncertain = append(uncertain, name)
		}
	}
	return recent, uncertain, nil
}

// postingGuests returns the guests who have messages or topics from the purge's period that are not deleted, each with
// the time of the oldest one in Unix milliseconds.
func (p *Purge) postingGuests(ctx context.Context) (map[string]int64, error) {
	var mu sync.Mutex
	guests := map[string]int64{}
	note := func(r *roomlog.Record) {
		if _, isText := r.Text(); !isText || r.Own || r.IsDeleted() || r.User == "" || accounts.CheckNotReserved(r.User) != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if oldest, seen := guests[r.User]; !seen || r.Time < oldest {
			guests[r.User] = r.Time
		}
	}
	var tasks []func() error
	for partition := range membership.Partitions {
		tasks = append(tasks, func() error { return p.eachRecentPublicRecord(ctx, partition, note) })
	}
	return guests, runParallel(tasks)
}

// eachRecentPublicRecord calls visit for each record from the purge's period in a partition's public rooms. Guests
// cannot enter private ones.
func (p *Purge) eachRecentPublicRecord(ctx context.Context, partition int, visit func(*roomlog.Record)) error {
	for room, err := range roomlog.EachRoom(ctx, p.log, partition, "") {
		if err != nil {
			return err
		}
		if room.IsClosed() || comms.IsPrivate(room.Name) {
			continue
		}
		recent := timeline.Recent[roomlog.Record]{Since: p.since.UnixMilli()}
		for r, err := range roomlog.EachRecordBackward(ctx, p.log, partition, room.Name, comms.MaxSeq) {
			if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
				return err
			}
			if err != nil || !recent.Look(r.Time, *r) {
				break
			}
		}
		for _, r := range recent.Found {
			visit(&r)
		}
	}
	return nil
}
