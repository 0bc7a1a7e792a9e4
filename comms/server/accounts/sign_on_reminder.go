package accounts

import (
	"time"

	"positivity-exchange/comms"
)

// signOnStage is how close an account is to its expiry.
type signOnStage int

const (
	stageCurrent signOnStage = iota
	stageDue
	stageExpired
)

// SignOnStages holds what AdvanceSignOnStages has last seen of each user with push notifications.
type SignOnStages map[string]signOnStage

// SignOnReminder is a push notification that asks for a sign-in. It is the only one that an expired account gets.
type SignOnReminder struct {
	Text, Link string
	Topic      comms.Phone
	Browsers   []*Subscription
}

func (r Requirement) stage(e *Entry, now time.Time) signOnStage {
	switch {
	case !r.Applies(e), now.UnixMilli() < r.reminderTime(e):
		return stageCurrent
	case r.HasExpired(e, now):
		return stageExpired
	}
	return stageDue
}

// AdvanceSignOnStages updates seen, and returns the users whose sign-in has become due or has expired since the last
// call. It omits those who had expired before the first call, so that a restart does not remind former users.
func (d *Directory) AdvanceSignOnStages(seen SignOnStages) (users []string) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	required, now := d.expiry(), time.Now()
	if !required.IsOn() {
		clear(seen)
		return nil
	}
	for user := range d.pushUsers {
		e := d.byFoldedName[Fold(user)]
		stage := required.stage(&e, now)
		before, isKnown := seen[user]
		if stage > before && (isKnown || stage == stageDue) {
			users = append(users, user)
		}
		seen[user] = stage
	}
	return users
}

// SignOnReminder returns a user's reminder. It is zero if none is due.
func (d *Directory) SignOnReminder(user string) SignOnReminder {
	d.mu.RLock()
	defer d.mu.RUnlock()
	required, e := d.expiry(), d.byFoldedName[Fold(user)]
	stage := required.stage(&e, time.Now())
	if stage == stageCurrent || e.isBlocked() {
		return SignOnReminder{}
	}
	text := "Your sign-in expires soon. Sign in to keep getting notifications."
	if stage == stageExpired {
		text = "Your sign-in has expired. Sign in to get notifications again."
	}
	return SignOnReminder{Text: text, Link: required.link(), Topic: e.Phone, Browsers: d.subscriptionsOf(&e, "")}
}
