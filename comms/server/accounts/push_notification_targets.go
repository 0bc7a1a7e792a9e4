package accounts

import (
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// PushTarget returns a user's ntfy topic. It is zero if there is none or the account is blocked or expired.
func (d *Directory) PushTarget(name string) comms.Phone {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if !d.pushUsers[name] {
		return comms.Phone{}
	}
	e := d.byFoldedName[Fold(name)]
	if e.isBlocked() || d.hasExpired(&e) {
		return comms.Phone{}
	}
	return e.Phone
}

// HasPushTargets reports whether any user has push notifications enabled.
func (d *Directory) HasPushTargets() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return len(d.pushUsers) > 0
}

// PushUsers returns the users who have push notifications enabled.
func (d *Directory) PushUsers() []string {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.Collect(maps.Keys(d.pushUsers))
}

// indexPushTarget updates d.pushUsers after a change to an account.
func (d *Directory) indexPushTarget(e *Entry) {
	delete(d.pushUsers, e.Name)
	if e.Phone.URL != "" || slices.ContainsFunc(e.Devices, func(device Device) bool { return device.subscription != nil }) {
		d.pushUsers[e.Name] = true
	}
}

// setPushTarget sets or removes the account's push notification target. The error is a *comms.Error.
func (e *Entry) setPushTarget(c comms.ChangeName, _ time.Time) (err error) {
	if err := e.checkOwnDevice(c); err != nil {
		return err
	}
	e.Phone, err = comms.ParsePhone(c.Value)
	return err
}
