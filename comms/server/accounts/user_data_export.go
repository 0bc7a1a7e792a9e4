package accounts

import (
	"time"

	"positivity-exchange/comms"
)

// Export returns the data stored about an account, without secrets, for the user's data export. It returns nil for an
// unregistered name.
func (d *Directory) Export(name string) (facts []comms.Fact) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	if e.Name != name || !e.Claimed {
		return nil
	}
	add := func(key, value string) {
		if value != "" {
			facts = append(facts, comms.Fact{Key: key, Value: value})
		}
	}
	add("claimed", formatTime(e.Since))
	add("display name", e.Profile().Name)
	add("invited by", e.InvitedBy)
	add("email address", e.Email().Address)
	add("unconfirmed email address", e.Email().Next)
	if e.Operator {
		add("operator", "yes")
	}
	if e.External {
		add("external", "yes")
	}
	if e.Deleted {
		add("deleted", "yes")
	} else if e.isBlocked() {
		add("blocked", "yes")
	}
	if e.DeletionRequested != 0 {
		add("asks to be deleted since", formatTime(e.DeletionRequested))
	}
	if i := e.Identity; i != nil {
		add("single sign-on subject", i.Subject)
		add("single sign-on e-mail address", i.Email)
		add("last single sign-on", formatTime(i.SignedIn))
	}
	for _, r := range e.Recoveries {
		add("recovered by "+r.By, formatTime(r.Time))
	}
	for _, device := range e.Devices {
		add("computer "+device.Name, "added "+formatTime(device.Added))
		if s := device.subscription; s != nil {
			add("push service of "+device.Name, s.host())
		}
	}
	for _, p := range e.passkeys {
		add("passkey "+p.name, "added "+formatTime(p.added))
	}
	for _, h := range e.Webhooks {
		does := "speaks"
		if h.Reads {
			does = "reads"
		}
		add("hook "+h.Device, does+" in #"+h.Room+", added "+formatTime(h.added))
	}
	add("phone", e.Phone.Redacted().String())
	return facts
}

// formatTime formats Unix milliseconds as RFC 3339. Zero means that the time is unknown.
func formatTime(ms int64) string {
	if ms == 0 {
		return "at a time that was not kept"
	}
	return time.UnixMilli(ms).UTC().Format(time.RFC3339)
}
