package accounts

import (
	"cmp"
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
	why := ""
	switch {
	case e.isAvailable(): // A retry after a lost response.
		return nil
	case e.isBlocked() || e.deviceIndex(c.Key) < 0:
		return e.rejectionError(e.Name)
	case !e.provisional:
		why = "it has messages or other activity, a role, a private room or an invitation"
	case len(e.Devices) > 1:
		why = "it has more than one device"
	case now.Sub(time.UnixMilli(cmp.Or(e.Since, e.Devices[0].Added))) > unregisterWindow:
		why = "it was registered more than an hour ago"
	default:
		spent := e.spentInvitations
		if d.isPrivate() {
			spent = e.usedInvitations()
		}
		*e = Entry{Name: e.Name, Keyless: e.Keyless, spentInvitations: spent}
		return nil
	}
	return &comms.Error{Code: comms.CodeNotAllowed, Message: "the name " + e.Name + " cannot be unregistered: " + why}
}
