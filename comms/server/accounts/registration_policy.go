package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Registration policies. Users who may not post can still read, except for guests under PolicyClosed.
const (
	PolicyOpen    = "open"    // anyone can register and post
	PolicyKnown   = "known"   // only accounts of the minimum age can post
	PolicyInvited = "invited" // registration requires an invitation; new accounts can post only if invited
	PolicyClosed  = "shut"    // no registration, and no guests
)

// defaultMinAge is the age at which an account stops being new, unless an operator sets another.
const defaultMinAge = 24 * time.Hour

// Policy is the cluster's registration policy, which controls who can register and who can post. It relies on account
// age, because a blocked user can get a new account within seconds but cannot get an old one.
type Policy struct {
	State  string        // one of the policy constants, such as PolicyOpen
	MinAge time.Duration // accounts younger than this count as new
	Until  time.Time     // when the policy reverts to open; zero means never
	For    time.Duration // in a change request: if nonzero, the shard sets Until this far ahead by its own clock
}

// policyKey is the key of the record that holds the registration policy. It cannot collide with a username.
const policyKey = "@door"

// Prefixes of the tokens that follow the state in an encoded policy.
const (
	tokenMinAge   = "young:" // followed by the minimum account age in milliseconds
	tokenUntil    = "until:" // followed by the expiry time in Unix milliseconds
	tokenDuration = "for:"   // followed by the policy's duration in milliseconds
)

// String returns the stored form of the policy.
func (policy Policy) String() string {
	text := policy.State
	if policy.MinAge != defaultMinAge {
		text += fmt.Sprint(" ", tokenMinAge, policy.MinAge.Milliseconds())
	}
	if !policy.Until.IsZero() {
		text += fmt.Sprint(" ", tokenUntil, policy.Until.UnixMilli())
	}
	if policy.For != 0 {
		text += fmt.Sprint(" ", tokenDuration, policy.For.Milliseconds())
	}
	return text
}

// ParsePolicy parses the format of String. For invalid input, ok is false.
func ParsePolicy(text string) (policy Policy, ok bool) {
	words := strings.Fields(text)
	if len(words) == 0 || !slices.Contains([]string{PolicyOpen, PolicyKnown, PolicyInvited, PolicyClosed}, words[0]) {
		return Policy{}, false
	}
	policy = Policy{State: words[0], MinAge: defaultMinAge}
	for _, word := range words[1:] {
		kind, rest, _ := strings.Cut(word, ":")
		number, err := strconv.ParseInt(rest, 10, 64)
		switch {
		case err != nil || number < 0:
			return Policy{}, false
		case kind+":" == tokenMinAge:
			policy.MinAge = time.Duration(number) * time.Millisecond
		case kind+":" == tokenUntil:
			policy.Until = time.UnixMilli(number)
		case kind+":" == tokenDuration:
			policy.For = time.Duration(number) * time.Millisecond
		}
	}
	return policy, true
}

// changePolicy parses a new registration policy and returns the record to store for it.
func (*Directory) changePolicy(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	policy, ok := ParsePolicy(c.Value)
	if !ok {
		return fact, &comms.Error{Code: comms.CodeBadField, Message: "invalid registration policy; see px registration --help"}
	}
	if policy.For != 0 {
		policy.Until, policy.For = now.Add(policy.For), 0
	}
	return comms.Fact{Key: policyKey, Value: policy.String()}, nil
}

// effectiveAt returns the policy in effect at the given time.
func (policy Policy) effectiveAt(now time.Time) Policy {
	if policy.State == "" || !policy.Until.IsZero() && now.After(policy.Until) {
		return Policy{State: PolicyOpen, MinAge: defaultMinAge}
	}
	return policy
}

// reopenHint returns the end of a rejection message, which says when the policy expires or who can change it.
func (policy Policy) reopenHint(now time.Time) string {
	if policy.Until.IsZero() {
		return "; ask an operator for access"
	}
	return " for the next " + comms.InWords(policy.Until.Sub(now))
}

// Policy returns the current registration policy.
func (d *Directory) Policy() Policy { return d.policyAt(time.Now()) }

func (d *Directory) policyAt(now time.Time) Policy {
	if policy := d.policy.Load(); policy != nil {
		return policy.effectiveAt(now)
	}
	return Policy{}.effectiveAt(now)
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
		return notAllowed("guests have read-only access" + policy.reopenHint(now) + hint)
	case key == "" || e.Operator || age >= policy.MinAge || (e.InvitedBy != "" || e.Identity != nil) && policy.State == PolicyInvited:
		return nil
	case policy.State == PolicyKnown:
		return notAllowed("your account is new: you can post in " + comms.InWords(policy.MinAge-age))
	case d.isPrivate(): // Strangers cannot register here, so a new team can close registration and keep talking.
		return nil
	}
	return notAllowed("new accounts have read-only access" + policy.reopenHint(now))
}

// age returns the time since registration. An account without a registration time counts as very old.
func (e *Entry) age(now time.Time) time.Duration { return now.Sub(time.UnixMilli(e.Since)) }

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
	return &comms.Error{Code: comms.CodeNameTaken, Message: "registration is closed" + policy.reopenHint(now)}
}

// checkRegistration returns nil if the policy allows registering a new account. The code is the hash of an invitation
// code, or "".
func (d *Directory) checkRegistration(name, code string, now time.Time) error {
	policy := d.policyAt(now)
	switch {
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
