package room

import (
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/shard/roomlog"
)

// Admission is the effect of an invitation that leads an external user into a private room. It has two steps: the
// user's personal room lists the room, and the room grants membership. Each stores roomlog.FactAdmitted in the same
// record, so it happens once, and a user who has left or was removed stays out.
type Admission struct {
	User, Room string
	Inviter    string // comms.OperatorUser for the cluster secret
}

// CheckInviter returns nil if an operator, or the cluster secret as comms.OperatorUser, may invite external users to
// this room.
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

// IsDue reports whether the room with these settings must store its step of an admission.
func (f *Facts) IsDue(a Admission) bool {
	switch {
	case f.Set[roomlog.FactAdmitted+a.User] != "" || f.Closed():
		return false
	case f.Room == comms.PersonalRoom(a.User):
		return true
	}
	return f.Room == a.Room && f.role(a.User) == "" && f.CheckInviter(a.Inviter) == nil
}

// Admit queues this room's step of an admission, unless it is no longer due by then. answer receives the outcome.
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
		return externalRoleContent(roomlog.RoleChange{User: a.User, Role: comms.RoleMember}, "made {} a member of the room")
	})
	if a.Inviter != comms.OperatorUser {
		q.from.Key = "any" // Otherwise the record would be marked as a guest's.
	}
	q.change.Answer = answer
	r.queue = append(r.queue, q)
}

// externalRoleContent returns the content of a record that changes an external user's role in a private room. Its text
// warns the users of every client. It also ends the user's admission, which must not overrule an owner's decision.
func externalRoleContent(change roomlog.RoleChange, words string) string {
	if change.Role == comms.RoleMember {
		words += "; this external user can read the room's whole history"
	}
	return roomlog.WithAdmission(fillUser(change.Content(words), change.User), change.User)
}
