package shard

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
	"positivity-exchange/shard/stored"
)

// A message stores which of its @names were teams when it was sent (comms.Fields.Teams), and addresses the readers whose
// room lists have one of those rooms. The members themselves are needed only to limit mentions of a large team, and to
// add the message's room to the lists that lack it.

const (
	// teamTimeout is how long a message waits for the settings of the rooms that it names, and then for their members.
	teamTimeout = 2 * time.Second
	// teamSizeLifetime is how old a scan may be that decides whether a team is large.
	teamSizeLifetime = time.Minute
	// scanRestFactor keeps scans to a small part of the time: after one, the next waits this many times as long.
	scanRestFactor = 10
	scanTimeout    = time.Minute
	maxScanRest    = 10 * time.Second // also the rest after a failure
)

// mayMentionTeams is a quick test for the texts that findTeams must examine.
func (a *actor) mayMentionTeams(name, text string) bool {
	hasSign := strings.Contains(text, "@") || strings.Contains(text, "＠")
	if !hasSign || comms.RoomPeople(name) != nil || group.HasName(name) {
		return false
	}
	accounts := a.session.server.opts.Accounts
	return accounts.Private() && !accounts.IsExternal(a.User) // External users must not learn the names of public rooms.
}

// withTeams returns a new message with the teams that it mentions. Only the session's reader goroutine calls it.
func (a *actor) withTeams(rec roomlog.Record) roomlog.Record {
	if !a.mayMentionTeams(rec.Room, rec.Content) || !rec.IsMessage() || rec.HasFile() {
		return rec
	}
	a.session.flushAndDelegate() // The reads may block, and must not delay commits.
	return room.WithTeams(rec, a.session.server.findTeams(a.session.ctx, rec.Body()))
}

// findTeams returns the teams that a text mentions. It cannot fail, because no message may depend on another room's storage.
func (s *Server) findTeams(ctx context.Context, text string) (teams comms.Teams) {
	names := s.findTeamNames(ctx, text)
	if len(names) == 0 {
		return teams
	}
	ctx, cancel := context.WithTimeout(ctx, teamTimeout)
	defer cancel()
	rooms := s.roomUsage(ctx, time.Now().Add(-teamSizeLifetime))
	for _, name := range names {
		if len(s.opts.Accounts.FullMembers(slices.Clone(rooms[name].Members))) > comms.MaxSmallTeam {
			teams.Large = append(teams.Large, name)
		} else {
			teams.Small = append(teams.Small, name)
		}
	}
	return teams
}

// findTeamNames returns those of the first atname.Max names in a text that are teams. A room that cannot be read counts as
// a team unless an account has its name, because a needless notification is better than a missed one.
func (s *Server) findTeamNames(ctx context.Context, text string) (teams []string) {
	ctx, cancel := context.WithTimeout(ctx, teamTimeout)
	defer cancel()
	var seen []string
	for _, name := range comms.UnquotedAtNames(text) {
		isNew := len(seen) < atname.Max && !slices.Contains(seen, name)
		if !isNew || textformat.MeansRoom(name) || comms.CheckRoomName(name) != nil {
			continue
		}
		seen = append(seen, name)
		facts, err := stored.Facts(ctx, s.opts.Log, name)
		if facts.IsTeam() || (err != nil && !s.opts.Accounts.IsReachable(name)) {
			teams = append(teams, name)
		}
	}
	return teams
}

// teamMembers returns the members of teams, including those who have joined just now.
func (s *Server) teamMembers(teams []string) (users []string) {
	if len(teams) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, addTimeout)
	defer cancel()
	rooms := s.roomUsage(ctx, time.Now())
	for _, team := range teams {
		users = append(users, rooms[team].Members...)
	}
	return users
}

// usageScans runs query.ReadRoomUsage on demand, one scan at a time.
type usageScans struct {
	mu      sync.Mutex
	rooms   map[string]roomlist.Usage // the newest result, which is never modified
	began   time.Time                 // of the scan that has found it
	nextAt  time.Time
	running chan struct{} // closed when the current scan ends; nil if there is none
}

// roomUsage returns the result of a scan that began after since. If ctx ends first, it returns the newest result,
// which may be nil.
func (s *Server) roomUsage(ctx context.Context, since time.Time) map[string]roomlist.Usage {
	u := &s.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	for u.began.Before(since) && ctx.Err() == nil && s.ctx.Err() == nil {
		if u.running == nil {
			u.running = make(chan struct{})
			rest := time.Until(u.nextAt)
			s.wg.Go(func() { s.scanUsage(rest) })
		}
		running := u.running
		u.mu.Unlock()
		select {
		case <-running:
		case <-ctx.Done():
		}
		u.mu.Lock()
	}
	return u.rooms
}

// scanUsage runs the scan that roomUsage has started.
func (s *Server) scanUsage(rest time.Duration) {
	ctxtime.Sleep(s.ctx, rest) //nolint:errcheck // If the shard stops, the scan fails at once.
	began := time.Now()
	ctx, cancel := context.WithTimeout(s.ctx, scanTimeout)
	defer cancel()
	rooms, err := query.ReadRoomUsage(ctx, s.opts.Log, membership.Partitions)
	if err != nil && s.ctx.Err() == nil {
		s.logger.Warn("cannot read the members of teams", "err", comms.HidePrivateRooms(err.Error()))
	}
	u := &s.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	rest = maxScanRest
	if err == nil {
		u.rooms, u.began = rooms, began
		rest = min(rest, scanRestFactor*time.Since(began))
	}
	u.nextAt = time.Now().Add(rest)
	close(u.running)
	u.running = nil
}
