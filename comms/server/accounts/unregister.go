package accounts

import (
	"cmp"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// unregisterWindow is how long after registration an account can be unregistered.
const unregisterWindow = time.Hour

// InUse reports whether a name is permanently registered, because data by or about the user may have been stored.
// Before a shard first stores such data, it must commit a comms.UseName. That change and unregistration are ordered
// in the accounts room, so whichever comes second is rejected.
func (d *Directory) InUse(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	return e.Name == name && e.Claimed && !e.provisional
}

// IsTiedToName reports whether a room's setting makes the accounts that it involves permanent. A read position, the
// room list and saved client state do not, because a later holder of the username would not inherit them.
func IsTiedToName(room string, fact comms.Fact) bool {
	isPosition := fact.TellsRead() || fact.Key == comms.FactSeen || fact.Key == comms.FactThreadsSince
	isClientState := isPosition || fact.Key == comms.FactVisit || strings.HasPrefix(fact.Key, comms.FactJoined)
	return !comms.IsPersonal(room) || !isClientState
}

// makePermanent makes the registration permanent. c.Key is the one with which the owner logged in, or "" if another
// user's action involves the owner. The error is a *comms.Error.
func (e *Entry) makePermanent(c comms.ChangeName, _ time.Time) error {
	switch key := c.Key; {
	case !e.Claimed && key != "":
		return &comms.Error{Code: comms.CodeNotAllowed, Message: "the name " + e.Name + " was unregistered and no longer belongs to you"}
	case key != "" && e.deviceIndex(key) < 0 && !e.hasWebhook(key):
		return e.rejectionError(e.Name)
	}
	e.provisional = false
	return nil
}

// unregister releases the name, provided that a later owner would inherit nothing. c.Key is the one with which the
// owner logged in. On a private server the invitation stays used, or its holder could read without leaving an account
// behind. The error is a *comms.Error.
func (d *Directory) unregister(e *Entry, c comms.ChangeName, now time.Time) error {
	switch why := d.whyPermanent(e, now); {
	case e.isAvailable(): // A retry after a lost response.
		return nil
	case e.isBlocked() || e.deviceIndex(c.Key) < 0:
		return e.rejectionError(e.Name)
	case why != "":
		return notAllowed("the name " + e.Name + " cannot be unregistered: " + why)
	}
	spent := e.spentInvitations
	if d.isPrivate() {
		spent = e.usedInvitations()
	}
	*e = Entry{Name: e.Name, Keyless: e.Keyless, spentInvitations: spent}
	return nil
}

// whyPermanent returns why an account cannot be unregistered, or "" if it can. The caller holds d.mu.
func (d *Directory) whyPermanent(e *Entry, now time.Time) string {
	switch {
	case !e.provisional || len(e.Devices) == 0:
		return "it has messages or other activity, a role, a private room or an invitation"
	case len(e.Devices) > 1:
		return "it has more than one device"
	case now.Sub(time.UnixMilli(cmp.Or(e.Since, e.Devices[0].Added))) > unregisterWindow:
		return "it was registered more than an hour ago"
	case !d.mayRegisterAgain(e, now):
		return "you could not register another name, because registration is closed or requires a new invitation; " +
			"you can set a display name instead"
	}
	return ""
}

// mayRegisterAgain reports whether an account's owner could register another name after unregistering.
func (d *Directory) mayRegisterAgain(e *Entry, now time.Time) bool {
	switch {
	case d.policyAt(now).State == PolicyClosed:
		return false
	case e.Identity != nil, d.checkRegistration(e.Name, "", now) == nil:
		return true
	case d.isPrivate():
		return e.invitationHash != "" && d.checkRegistration(e.Name, e.invitationHash, now) == nil
	}
	return d.isInvitationLive(d.invitations[e.invitationHash], now) // Unregistering frees the invitation's use.
}
