package accounts

import (
	"time"

	"positivity-exchange/comms"
)

// Account deletion takes two steps: the user requests it, and a holder of the cluster secret performs it. Otherwise
// anyone who found a user's laptop could delete the account.

// requestDeletion records or cancels the user's request for deletion. The error is a *comms.Error.
func (e *Entry) requestDeletion(c comms.ChangeName, now time.Time) error {
	switch {
	case e.isBlocked() || !e.Claimed || c.Key != "" && e.deviceIndex(c.Key) < 0:
		return e.rejectionError(c.User)
	case c.Do == comms.StayName:
		e.DeletionRequested = 0
	case e.DeletionRequested == 0:
		e.DeletionRequested = now.UnixMilli()
	}
	return nil
}

// delete reduces the entry to a tombstone that retires the name. If the user's
// invitation is still live, the entry keeps counting as one of its uses; otherwise the code would work again.
// The tombstone of a blocked or external account keeps a hash of its identity, so that decideKind recognizes the user.
func (d *Directory) delete(e *Entry, c comms.ChangeName, now time.Time) error {
	if !e.Claimed {
		return &comms.Error{Code: comms.CodeBadField, Message: "no account is registered as " + c.User}
	}
	if !d.isInvitationLive(d.invitations[e.invitationHash], now) {
		e.invitationHash = ""
	}
	var identities []string
	if e.isBlocked() || e.External {
		identities = e.formerIdentities()
	}
	*e = Entry{
		Name: e.Name, Since: e.Since, Claimed: true, Blocked: true, Deleted: true,
		invitationHash: e.invitationHash, spentInvitations: e.spentInvitations,
		External: e.External, // The user's connections stay open for a moment.
		unlinked: identities, wasBlocked: identities != nil && e.isBlocked(),
	}
	return nil
}

// IsDeleted reports whether the account was deleted.
func (d *Directory) IsDeleted(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	return e.Name == name && e.Deleted
}

// IsTombstone reports whether a stored entry is the tombstone of a deleted account.
func IsTombstone(entry comms.Fact) bool {
	e := parseEntry(entry.Key, entry.Value)
	return e.Deleted
}

// DeletedCount returns the number of deleted accounts.
func (d *Directory) DeletedCount() (n int) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.deletedCount
}
