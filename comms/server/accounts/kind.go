package accounts

import (
	"slices"
	"time"
)

// An account is a full member unless there is evidence that its user is an outsider. That evidence arrives in several
// ways, and a way that ignored some of it would open all public rooms to the outsider. The handlers therefore only
// record the evidence in the entry. Every change then passes through decideKind, which draws the conclusion.

// decideKind makes an account external if a change from before to after has brought new evidence. Old evidence does
// not count, because it would undo an operator's promotion. The caller holds d.mu. The error is a *comms.Error.
func (d *Directory) decideKind(before, after *Entry, now time.Time) error {
	isNew := !before.Claimed && after.Claimed
	byInvitation := isNew && d.invitations[after.invitationHash].room != ""
	byClaims := after.Identity.claimsExternal() && !before.Identity.claimsExternal()
	byImport := after.importedGuest && !after.Blocked && (isNew || before.Blocked)
	byEarlierAccount := false
	if isNew && after.Identity != nil {
		for _, earlier := range d.unlinkedFrom(after.Identity) {
			if earlier.wasBlocked {
				return notAllowed("this identity belonged to a blocked account; ask an operator for access")
			}
			if earlier.isBlocked() && !earlier.Deleted {
				return earlier.rejectionError(earlier.Name)
			}
			byEarlierAccount = byEarlierAccount || earlier.External
		}
	}
	if byImport {
		after.importedGuest = false
	}
	switch {
	case !byInvitation && !byClaims && !byImport && !byEarlierAccount:
	case d.isPrivate():
		d.demote(after, now)
	case byInvitation || byClaims || byEarlierAccount:
		return ErrPublicServer
	case isNew: // A public server has no external accounts, so an operator must unblock the guest, and gets a warning.
		after.Blocked, after.importedGuest = true, true
	}
	return nil
}

// unlinkedFrom returns the accounts from which a recovery or a deletion has removed an identity. The caller holds d.mu.
func (d *Directory) unlinkedFrom(i *Identity) (accounts []Entry) {
	current, previous := i.fingerprint(), (&Identity{issuer: i.previousIssuer, Subject: i.Subject}).fingerprint()
	for _, e := range d.byFoldedName {
		if slices.Contains(e.unlinked, current) || slices.Contains(e.unlinked, previous) {
			accounts = append(accounts, e)
		}
	}
	return accounts
}
