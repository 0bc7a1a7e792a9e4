package room

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// An invitation is open until the user has joined the room. Accepted invitations do not count towards these limits,
// so there is no lifetime limit.
const (
	MaxOpenFromOne = 10  // open invitations per user from one sender, on a public server
	MaxOpen        = 900 // open invitations per user in total
)

// Inviters describes the accounts that send invitations; see accounts.Directory.
type Inviters interface {
	Since(user string) int64 // when the name was registered, in Unix milliseconds
	Private() bool           // whether the server is private
}

// openInvitations returns the invitations in a personal room that its user has not accepted.
func (f *Facts) openInvitations() (open []comms.Fact) {
	for key, sender := range f.Set {
		if to, invites := strings.CutPrefix(key, comms.FactInvited); invites && f.Set[comms.FactRoom+to] == "" {
			open = append(open, comms.Fact{Key: key, Value: sender})
		}
	}
	return open
}

// AcceptsInvitation reports whether the personal room with these settings accepts an invitation to room. A user has at
// most one invitation to each room. If the user already has MaxOpen open invitations, displaced is the room of an
// invitation that must be removed first.
//
// The displaced invitation is from the sender who has the most. Ties go against the newest account, so that
// new accounts displace each other rather than established users.
func (f *Facts) AcceptsInvitation(from, room string, accounts Inviters) (takes bool, displaced string) {
	known := f.Set[comms.FactInvited+room] != "" || f.Set[comms.FactRoom+room] != ""
	if known || f.Set[comms.FactIgnored+from] != "" {
		return false, ""
	}
	open, by := f.openInvitations(), map[string]int{from: 1} // count per sender, including the new invitation
	for _, invitation := range open {
		by[invitation.Value]++
	}
	// A sender has only one conversation with the user, and colleagues may add a new user to many rooms at once.
	if by[from] > MaxOpenFromOne && !accounts.Private() && comms.RoomPeople(room) == nil {
		return false, ""
	}
	if len(open) < MaxOpen {
		return true, ""
	}
	most := from
	for sender, n := range by {
		if n > by[most] || n == by[most] && accounts.Since(sender) > accounts.Since(most) {
			most = sender
		}
	}
	if most == from {
		return false, ""
	}
	return true, open[slices.IndexFunc(open, func(invitation comms.Fact) bool { return invitation.Value == most })].PrivateRoom()
}
