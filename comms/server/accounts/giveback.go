package accounts

import (
	"cmp"
	"time"

	"positivity-exchange/comms"
)

// unregisterWindow is how long after registration an account can be unregistered.
const giveBackWithin = time.Hour

// InUse reports whether a name is permanently registered, because data by or about the user may have been stored.
// Until then, a shard must commit a comms.UseName before it stores such data. Both UseName and unregistration are
// records of Room, so whichever comes second is rejected.
func (d *Directory) InUse(name string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	return e.Name == name && e.Claimed && !e.returnable
}

// markUsed makes the registration permanent. The key is the one with which the owner logged in, or "" if another
// user's action involves the owner. The error is a *comms.Error.
func (e *Entry) use(key string) error {
	switch {
	case !e.Claimed && key != "":
		return &comms.Error{Code: comms.CodeNotAllowed, Message: "the name " + e.Name + " was given back, and is not yours any more"}
	case key != "" && e.indexOf(key) < 0 && !e.hasHook(key):
		return e.refuse(e.Name)
	}
	e.returnable = false
	return nil
}

// unregister releases the name, provided that a later owner would inherit nothing. The key is the one with which the
// owner logged in. The error is a *comms.Error.
func (e *Entry) giveBack(key string, now time.Time) error {
	why := ""
	switch {
	case e.free(): // A retry after a lost response.
		return nil
	case e.isBlocked() || e.indexOf(key) < 0:
		return e.refuse(e.Name)
	case !e.returnable:
		why = "something was said or done under it, or it has a role, a private room or an invitation"
	case len(e.Devices) > 1:
		why = "another computer has it, too"
	case now.Sub(time.UnixMilli(cmp.Or(e.Since, e.Devices[0].Added))) > giveBackWithin:
		why = "it was claimed more than an hour ago"
	default:
		*e = Entry{Name: e.Name, Keyless: e.Keyless}
		return nil
	}
	return &comms.Error{Code: comms.CodeNotAllowed, Message: "the name " + e.Name + " stays yours: " + why}
}
