package accounts

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/registration"
)

// Policy is the cluster's registration policy.
type Policy = registration.Policy

// Registration policies; see package registration.
const (
	PolicyOpen    = registration.Open
	PolicyKnown   = registration.Known
	PolicyInvited = registration.Invited
	PolicyClosed  = registration.Closed
)

// policyKey is the key of the record that holds the registration policy. It cannot collide with a username.
const policyKey = "@door"

// ParsePolicy parses the stored form of a policy. For invalid input, ok is false.
func ParsePolicy(text string) (policy Policy, ok bool) { return registration.Parse(text) }

// changePolicy parses a new registration policy and returns the record to store for it.
func (d *Directory) changePolicy(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	policy, ok := ParsePolicy(c.Value)
	if !ok {
		return fact, &comms.Error{Code: comms.CodeBadField, Message: "invalid registration policy; see px registration --help"}
	}
	if policy.For != 0 {
		policy.Until, policy.For = now.Add(policy.For), 0
	}
	policy.Then = nil
	// A temporary policy returns to whichever would be in effect just after its end.
	then := d.policyAt(now).At(policy.Until.Add(time.Millisecond))
	if !policy.Until.IsZero() && then != policy.Next() {
		policy.Then = &then
	}
	return comms.Fact{Key: policyKey, Value: policy.String()}, nil
}

// reopenHint returns the end of a rejection message, which says when the policy expires or who can change it.
func reopenHint(policy Policy, now time.Time) string {
	if policy.Until.IsZero() || policy.Next().State == policy.State {
		return "; ask an operator for access"
	}
	return " for the next " + comms.InWords(policy.Until.Sub(now))
}

// Policy returns the current registration policy.
func (d *Directory) Policy() Policy { return d.policyAt(time.Now()) }

func (d *Directory) policyAt(now time.Time) Policy {
	switch policy := d.policy.Load(); {
	case policy == nil:
		return Policy{}.At(now)
	case policy.countdown.isOver():
		return policy.Next().At(now)
	default:
		return policy.At(now)
	}
}

// CheckPolicy returns nil if the registration policy lets the user post. The key is "" for a guest. It is called for
// every message, so the usual open policy takes no lock. The error is a *comms.Error.
func (d *Directory) CheckPolicy(name, key string) error {
	if d.policy.Load() == nil {
		return nil
	}
	now := time.Now()
	policy := d.policyAt(now)
	if policy.State == PolicyOpen {
		return nil
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	age := e.age(now)
	switch {
	case key == "" && !e.Keyless:
		hint := "; if you have an invitation, register with /claim"
		if policy.State == PolicyKnown {
			hint = "; register with /claim, then post once your account is " + comms.InWords(policy.MinAge) + " old"
		}
		return notAllowed("guests have read-only access" + reopenHint(policy, now) + hint)
	case key == "" || e.Operator || age >= policy.MinAge || (e.InvitedBy != "" || e.Identity != nil) && policy.State == PolicyInvited:
		return nil
	case policy.State == PolicyKnown:
		return notAllowed("your account is new: you can post in " + comms.InWords(policy.MinAge-age))
	case d.isPrivate(): // Strangers cannot register here, so a new team can close registration and keep talking.
		return nil
	}
	return notAllowed("new accounts have read-only access" + reopenHint(policy, now))
}

// Age returns the time since a name was registered, or 0 if it is unregistered.
func (d *Directory) Age(name string) time.Duration {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	if !e.Claimed || e.Name != name {
		return 0
	}
	return e.age(time.Now())
}

func notAllowed(why string) error { return &comms.Error{Code: comms.CodeNotAllowed, Message: why} }

// errRegistrationClosed returns the error for a user without an account under PolicyClosed.
func errRegistrationClosed(now time.Time, policy Policy) error {
	return &comms.Error{Code: comms.CodeNameTaken, Message: "registration is closed" + reopenHint(policy, now)}
}

// checkRegistration returns nil if the policy allows registering a new account. The code is the hash of an invitation
// code, or "".
func (d *Directory) checkRegistration(name, code string, now time.Time) error {
	policy := d.policyAt(now)
	switch {
	case d.settings().signOn.IsOn() && d.invitations[code].room != "":
		return errInvited
	case d.settings().signOn.IsOn():
		return d.errPrivate()
	case policy.State == PolicyClosed:
		return errRegistrationClosed(now, policy)
	case code != "":
		return d.checkInvitation(code, now)
	case d.isPrivate():
		return d.errPrivate()
	case policy.State == PolicyInvited:
		why := "the name " + name + " is available, but registration requires an invitation: ask an existing user for a code"
		return &comms.Error{Code: comms.CodeNameTaken, Reason: comms.ReasonInvitation, Message: why}
	}
	return nil
}
