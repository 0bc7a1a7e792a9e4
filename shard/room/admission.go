package room

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/shard/roomlog"
)

// Normally an owner adds a user to a private room. An invitation link does that without the owner, when a user accepts
// it. This is called an admission, and requires two records, which different shards may store:
//
//   - The private room makes the user a member.
//   - The user's personal room, which holds the account's room list, adds the private room to that list.
//
// No transaction covers both. Instead, each room checks at the user's requests whether its record is missing, so a
// crash only delays the admission. The record also sets roomlog.FactAdmitted, so that it is stored only once: a user
// who leaves or is removed later stays out.

// Admission describes an invitation that a user has accepted.
type Admission struct {
	User, Room string
	Inviter    string // the invitation's author, or comms.OperatorUser if it was created with the cluster secret

	// These are set only if the account is older than the invitation. The router then updates the user's room list.
	ID           string // of the invitation
	IsFullMember bool
}

// key follows roomlog.FactAdmitted. It includes the ID, so that a new invitation works for a user who was removed.
func (a Admission) key() string { return strings.TrimSuffix(a.User+"."+a.ID, ".") }

// CheckInviter returns nil if the author of an invitation may add users to this room, which requires owning the room
// or holding the cluster secret. A non-member gets the same error as for a room that does not exist.
func (f *Facts) CheckInviter(inviter string) error {
	role, hasSecret := f.role(inviter), inviter == comms.OperatorUser
	switch {
	case len(f.Set) == 0, f.Closed(), !hasSecret && !isMembership(role):
		return comms.NoRoom(f.Room)
	case group.IsDirect(f.Room, f.Set):
		return NotAllowed("users cannot be added to a conversation; create a private room")
	case !hasSecret && role != comms.RoleOwner:
		return NotAllowed("only owners of " + f.label() + " can add users" + f.suggestOwners("make you an owner"))
	}
	return nil
}

// IsDue reports whether this room has yet to store its record of an admission. The private room admits only a user
// without a role or a ban, and only while the inviter may still add users.
func (f *Facts) IsDue(a Admission) bool {
	switch {
	case f.Set[roomlog.FactAdmitted+a.key()] != "" || f.Closed():
		return false
	case f.Room == comms.PersonalRoom(a.User):
		return true
	}
	// If an owner has added the user meanwhile, the invitation must still end, or it would undo a later removal.
	wasAdded := a.ID != "" && f.role(a.User) == comms.RoleMember
	return f.Room == a.Room && (f.role(a.User) == "" || wasAdded) && f.CheckInviter(a.Inviter) == nil
}

// IsFormerInvitee reports whether a user who has accepted an invitation to this room was banned, was removed or has
// left. A user whose admission is still due is not.
func (f *Facts) IsFormerInvitee(user string) bool {
	if role := f.role(user); role != "" {
		return !isMembership(role)
	}
	for key := range f.Set {
		admitted, isAdmission := strings.CutPrefix(key, roomlog.FactAdmitted)
		if name, _, _ := strings.Cut(admitted, "."); isAdmission && name == user {
			return true
		}
	}
	return false
}

// Admit queues this room's record of an admission, with the inviter as its author. IsDue is checked again when the
// record's turn comes, because a ban may be queued before it. answer receives the outcome.
func (r *Room) Admit(a Admission, answer func(error)) {
	q := r.recordBy(a.Inviter, new(bool), func() string {
		if !r.facts.IsDue(a) {
			return ""
		}
		if r.Name() != a.Room {
			invitation := comms.Fact{Key: comms.FactInvited + a.Room, Value: a.Inviter}
			text := "invites " + a.User + " to #" + comms.RoomTitle(a.Room, a.User)
			return roomlog.WithAdmission(roomlog.SetContent(text, invitation), a.User)
		}
		change, words := roomlog.RoleChange{User: a.User, Role: comms.RoleMember}, "made {} a member of the room"
		if !a.IsFullMember {
			words += historyWarning
		}
		return roomlog.WithAdmission(fillUser(change.Content(words), a.User), a.key())
	})
	if a.Inviter != comms.OperatorUser {
		q.from.Key = "any" // Otherwise the record would be marked as a guest's.
	}
	q.change.Answer = answer
	r.queue = append(r.queue, q)
}

const historyWarning = "; this external user can read the room's whole history"

// externalRoleContent returns the content of a record that changes an external user's role in a private room. words
// describes the change, with {} for the user. The warning is part of that text, so that every client displays it.
// The record also sets roomlog.FactAdmitted, so that a pending admission cannot undo an owner's decision.
func externalRoleContent(change roomlog.RoleChange, words string) string {
	if change.Role == comms.RoleMember {
		words += historyWarning
	}
	return roomlog.WithAdmission(fillUser(change.Content(words), change.User), change.User)
}
