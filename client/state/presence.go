package state

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
)

// applyPresence applies joins and leaves to a room.
func (s State) applyPresence(e client.Presence) State {
	return s.Update(e.Room, func(r *Room) {
		before, withJoined := r.Users, r.Users.With(e.Joined...)
		r.Users, r.Count = withJoined.Without(e.Left...), e.Count
		if s.OmitJoins || r.IsGroup() { // In a group, "left" would read as a change of its members.
			return
		}
		joined := slices.DeleteFunc(slices.Clone(e.Joined), func(u string) bool { return before.Has(u) || u == s.User })
		left := slices.DeleteFunc(slices.Clone(e.Left), func(u string) bool { return !withJoined.Has(u) })
		r.addPresenceLine(joined, left, s.Now)
		if s.Watches(r) {
			r.markEndRead() // A removed presence line may have been the only line below the screen.
		}
	})
}

// SharesRoomWith reports whether a user is present in any joined room. If not, the user may still be online.
func (s State) SharesRoomWith(user string) bool {
	return slices.ContainsFunc(s.Rooms, func(r *Room) bool { return r.Users.Has(user) })
}

// replaceParticipants sets a new list of the users who are present, as after a reconnect. It adds no line to the
// conversation, but corrects a final join/leave line that the list contradicts.
func (r *Room) replaceParticipants(users []string, count int, now time.Time) {
	r.Participants = Participants{Names{}.With(users...), count}
	n := len(r.Lines)
	if n == 0 || r.Lines[n-1].Kind != LinePresence {
		return
	}
	isComplete := len(users) >= count
	back := slices.DeleteFunc(slices.Clone(r.Lines[n-1].presence.left), func(u string) bool { return !r.Users.Has(u) })
	gone := slices.DeleteFunc(slices.Clone(r.Lines[n-1].presence.joined), func(u string) bool { return r.Users.Has(u) || !isComplete })
	r.addPresenceLine(back, gone, now)
}

// addPresenceLine adds a line for joins and leaves. If the last line is a presence line too, the two are merged, and
// users who both joined and left are omitted.
func (r *Room) addPresenceLine(joined, left []string, now time.Time) {
	if len(joined)+len(left) == 0 {
		return
	}
	n := len(r.Lines)
	if n == 0 || r.Lines[n-1].Kind != LinePresence {
		l := localLine(LinePresence, "", r.Last, now)
		l.presence = &presenceChange{joined, left}
		r.add(l, maxLines)
		return
	}
	l := *r.Lines[n-1]
	joined, left = foldPresence(l.presence.joined, l.presence.left, joined, left)
	l.presence = &presenceChange{joined, left}
	r.Lines = slices.Clone(r.Lines)
	r.Lines[n-1] = &l
	if len(joined)+len(left) > 0 {
		return
	}
	r.Lines = r.Lines[:n-1]
	if r.Scroll--; r.Scroll < 0 { // The removed line was on the screen.
		r.ToEnd()
	}
}

// foldPresence adds later joins and leaves to earlier ones. A user who has joined and
// left, or left and joined, is in neither list.
func foldPresence(joined, left, joinedLater, leftLater []string) (in, out []string) {
	in, out = slices.Clone(joined), slices.Clone(left)
	move := func(users []string, from, to *[]string) {
		for _, u := range users {
			if i := slices.Index(*from, u); i >= 0 {
				*from = slices.Delete(*from, i, i+1)
			} else if !slices.Contains(*to, u) {
				*to = append(*to, u)
			}
		}
	}
	move(joinedLater, &out, &in)
	move(leftLater, &in, &out)
	return in, out
}

// PresenceText describes joins and leaves, with up to three names each, and otherwise a count.
func (s State) PresenceText(joined, left []string) string {
	return presenceText(joined, left, s.Profiles.Name)
}

func presenceText(joined, left []string, name func(user string) string) string {
	var parts []string
	add := func(names []string, what string) {
		if n := len(names); n > 3 {
			parts = append(parts, fmt.Sprintf("%d %s", n, what))
		} else if n > 0 {
			parts = append(parts, joinNames(names, name)+" "+what)
		}
	}
	add(joined, "joined")
	add(left, "left")
	return strings.Join(parts, " · ")
}
