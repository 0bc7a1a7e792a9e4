// Package follow holds the rules by which a client keeps up with its account's personal room: which rooms to join and
// leave, what to store about them, when to report that it is idle, and whom to invite. It does no I/O.
package follow

import (
	"context"
	"errors"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// IdleAfter is the time without input after which a client reports that it is idle.
const IdleAfter = 5 * time.Minute

// Follower follows the personal room of one login. Pass it every event of the session. The zero value follows only
// private rooms.
type Follower struct {
	Public bool // follow the public rooms of the room list too

	away      bool            // the idle report that was sent last
	forgotten bool            // the shard may have forgotten that report
	reporting bool            // a report is in flight; sending one at a time keeps them in order
	invited   map[string]bool // the conversations to which the other user has been invited
}

// Rooms tells which rooms a client is in.
type Rooms interface {
	Membership(room string) (isIn, isJoining bool)
}

// Steps is what a client must do after an event.
type Steps struct {
	IsPersonal bool       // the event belongs to the personal room; otherwise there is nothing to do
	Reload     bool       // load the account settings again, because storage has lost the newest records
	Fact       comms.Fact // the account setting that has changed, if any
	Join       string     // a room that the user has joined on another client, or has been invited to
	Leave      string     // a room that the user has left on another client
}

// Apply takes the next event of a room.
func (f *Follower) Apply(room string, e client.Event, rooms Rooms) (steps Steps) {
	if p, is := e.(client.Presence); is && len(p.Left) > 0 {
		delete(f.invited, room)
	}
	if steps.IsPersonal = comms.IsPersonal(room); !steps.IsPersonal {
		return steps
	}
	switch e := e.(type) {
	case client.Joined, client.RoomLink: // The shard forgets an idle report when the client rejoins the room.
		f.forgotten = true
	case client.FactTold:
		f.forgotten = f.forgotten || e.Clients > 0
	case client.Cut:
		steps.Reload = true
	case client.Message:
		steps.Fact, _ = e.Fields.Fact()
		steps.Join, steps.Leave = f.roomChange(steps.Fact, rooms)
	}
	return steps
}

func (f *Follower) roomChange(fact comms.Fact, rooms Rooms) (join, leave string) {
	entry := roomlist.Parse(fact)
	if entry.Room == "" || (!f.Public && !comms.IsPrivate(entry.Room)) {
		return "", ""
	}
	switch isIn, isJoining := rooms.Membership(entry.Room); {
	case isJoining: // A pending join is newer than the removal of an entry.
	case entry.IsListed && !isIn:
		return entry.Room, ""
	case !entry.IsListed && isIn && !strings.HasPrefix(fact.Key, comms.FactInvited):
		return "", entry.Room
	}
	return "", ""
}

// Missing returns the rooms that the facts of a personal room list, and that the client is neither in nor joining.
func (f *Follower) Missing(facts []comms.Fact, rooms Rooms) (missing []string) {
	found := map[string]bool{"": true}
	for _, fact := range facts {
		if room, _ := f.roomChange(fact, rooms); !found[room] {
			missing, found[room] = append(missing, room), true
		}
	}
	return missing
}

// IsLost reports whether the error of a join or a client.Left means that the user was removed from a private room. A
// guest's session is denied every private room, so it proves nothing.
func IsLost(room string, err error, isAccount bool) bool {
	return isAccount && comms.IsPrivate(room) && errors.Is(err, client.ErrNoRoom)
}

// Removals returns the changes to store when the user has left or lost a private room. Without them, the invitation
// would bring the room back, and the next one would change nothing and go unnoticed. value returns an account setting.
func Removals(room string, value func(key string) string) (changes []comms.Fact) {
	for _, prefix := range []string{comms.FactRoom, comms.FactInvited, comms.FactUnread, comms.FactStar} {
		if value(prefix+room) != "" {
			changes = append(changes, comms.Fact{Key: prefix + room})
		}
	}
	return changes
}

// KeepFindable makes the user's searches cover a conversation that a script writes in, without adding it to the room list.
// The message matters more, so it ignores errors.
func KeepFindable(ctx context.Context, s *client.Session, conversation string) {
	_ = s.SetFact(ctx, comms.PersonalRoom(s.User()), comms.Fact{Key: comms.FactUnlisted + conversation, Value: "#"})
}

// BeginIdleReport reports whether to send client.Session.SetAway now, and its value. If so, call EndIdleReport afterwards.
// idle is the time since the user's last input.
func (f *Follower) BeginIdleReport(idle time.Duration) (away, isDue bool) {
	away = idle >= IdleAfter
	isKnown := away == f.away && (!away || !f.forgotten)
	if f.reporting || isKnown {
		return away, false
	}
	f.away, f.forgotten, f.reporting = away, false, true
	return away, true
}

// EndIdleReport allows the next report.
func (f *Follower) EndIdleReport() { f.reporting = false }

// BeginInvitation reports whether the other user of a conversation must be invited: once, and again after leaving.
func (f *Follower) BeginInvitation(room string) bool {
	if f.invited[room] {
		return false
	}
	if f.invited == nil {
		f.invited = map[string]bool{}
	}
	f.invited[room] = true
	return true
}

// EndInvitation takes the invitation's result. A failed one is repeated with the next message.
func (f *Follower) EndInvitation(room string, err error) {
	if err != nil {
		delete(f.invited, room)
	}
}
