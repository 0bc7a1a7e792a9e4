package accounts

import (
	"slices"
	"time"

	"positivity-exchange/comms"
)

// An external invitation has two effects: it makes a new account external, and it leads its user into a private room.
// The user may register with it, sign on at a provider, or have an account already. In each case the account's entry
// records the invitation, and the room's shard derives the membership from that; see room.Admission.

// DescribeInvitation returns the author and the room of the invitation with this code hash, or zero if there is none.
func (d *Directory) DescribeInvitation(code string) comms.Invitation {
	d.mu.RLock()
	defer d.mu.RUnlock()
	i := d.invitations[code]
	return comms.Invitation{By: i.author, External: i.room != "", Room: i.room}
}

// InvitationOf describes the invitation that a change would use, or returns zero.
func (d *Directory) InvitationOf(c comms.ChangeName) comms.Invitation {
	return d.DescribeInvitation(invitationCodeOf(c))
}

func invitationCodeOf(c comms.ChangeName) string {
	switch c.Do {
	case comms.ClaimName, comms.SignOnInvited, comms.AcceptInvitation:
		return c.Code
	case comms.AdmitKey:
		return c.Value
	}
	return ""
}

// EarlierInvitees returns the other accounts that have used the invitation that a change would use.
func (d *Directory) EarlierInvitees(c comms.ChangeName) (users []string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for e := range d.usersOf(invitationCodeOf(c)) {
		if e.Name != c.User {
			users = append(users, e.Name)
		}
	}
	return users
}

// HasUsed reports whether the account has used the invitation with this code hash.
func (e *Entry) HasUsed(code string) bool { return slices.Contains(e.usedInvitations(), code) }

// recordInvitation uses an invitation for an account that single sign-on registers. Such a user needs no invitation, so
// an expired one for a full member is ignored. Any other may be meant for an outsider. The caller holds d.mu.
func (d *Directory) recordInvitation(e *Entry, code string, now time.Time) error {
	i, isKnown := d.invitations[code]
	switch err := d.checkInvitation(code, now); {
	case !isKnown:
		return errPrivateCode
	case err == nil:
		e.InvitedBy, e.invitationHash = i.author, code
	case i.room != "":
		return err
	}
	return nil
}

// acceptInvitation applies comms.AcceptInvitation.
func (d *Directory) acceptInvitation(e *Entry, c comms.ChangeName, now time.Time) error {
	switch i, isKnown := d.invitations[c.Code]; {
	case e.isBlocked() || e.deviceIndex(c.Key) < 0:
		return e.rejectionError(c.User)
	case e.Owner != "":
		return errBotMayNot
	case !isKnown:
		return errPrivateCode
	case i.room == "" && e.External && !e.HasUsed(c.Code):
		return notAllowed("you already have an external account, which an invitation does not change; ask an operator")
	case i.room == "", e.HasUsed(c.Code):
		return nil
	case d.policyAt(now).State == PolicyClosed:
		return errRegistrationClosed(now, d.policyAt(now))
	}
	if err := d.checkInvitation(c.Code, now); err != nil {
		return err
	}
	e.spentInvitations, e.provisional = append(slices.Clone(e.spentInvitations), c.Code), false
	return nil
}

// Admission returns the private room to which the invitation of a user's registration leads, and the inviter. room is
// "" if there is none, or the invitation has since lost its effect.
func (d *Directory) Admission(user string, now time.Time) (room, inviter string) {
	if !d.hasExternals.Load() {
		return "", ""
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(user)]
	i := d.invitations[e.invitationHash]
	if e.Name != user || !e.External || e.age(now) > invitationLifetime || !d.leadsToRoom(i) {
		return "", ""
	}
	return i.room, i.author
}

// AcceptedInvitation returns the ID and the author of the last invitation to a room that a user has accepted with an
// existing account. id is "" if there is none, or the invitation has since lost its effect.
func (d *Directory) AcceptedInvitation(user, room string, now time.Time) (id, inviter string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, code := range slices.Backward(d.byFoldedName[Fold(user)].spentInvitations) {
		switch i := d.invitations[code]; {
		case i.room != room:
		case d.leadsToRoom(i) && !now.After(i.expires):
			return invitationID(code), i.author
		default:
			return "", ""
		}
	}
	return "", ""
}

// leadsToRoom reports whether an invitation has a room, is not revoked, and has an author who is still an operator.
// The caller holds d.mu.
func (d *Directory) leadsToRoom(i invitation) bool {
	author := d.byFoldedName[Fold(i.author)]
	return i.room != "" && !i.revoked && (i.author == comms.OperatorUser || author.holdsRole())
}
