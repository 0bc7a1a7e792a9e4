package accounts

import (
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/comms"
)

// maxNotified is the maximum number of users that one message can send push notifications to.
const maxNotified = 20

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

// HasPushTargets reports whether any user has push notifications enabled. It is called for every stored message.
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

// PushCandidates returns the users with push notifications whose names occur as words in text. It is a fast prefilter for
// comms.Mentions.
func (d *Directory) PushCandidates(text string) (users []string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for word := range strings.FieldsFuncSeq(text, isWordSeparator) {
		if user := strings.ToLower(word); d.pushUsers[user] && len(users) < maxNotified && !slices.Contains(users, user) {
			users = append(users, user)
		}
	}
	return users
}

// isWordSeparator reports whether r cannot be part of a name, or of a longer word that contains one. Letters of
// other scripts than Latin may touch an @name; see comms.Mentions.
func isWordSeparator(r rune) bool {
	return r != '-' && !unicode.Is(unicode.Latin, r) && !unicode.IsDigit(r)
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
	if e.isBlocked() || c.Key == "" || e.deviceIndex(c.Key) < 0 {
		return e.rejectionError(c.User)
	}
	e.Phone, err = comms.ParsePhone(c.Value)
	return err
}
