// Package registration defines the registration policy and its encoding, which servers and clients share.
package registration

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Registration policies. Users who may not post can still read, except for guests under Closed.
const (
	Open    = "open"    // anyone can register and post
	Known   = "known"   // only accounts of the minimum age can post
	Invited = "invited" // registration requires an invitation; new accounts can post only if invited
	Closed  = "shut"    // no registration, and no guests
)

// DefaultMinAge is the age at which an account stops being new, unless an operator sets another.
const DefaultMinAge = 24 * time.Hour

// Policy is the cluster's registration policy, which controls who can register and who can post. It relies on account
// age, because a blocked user can get a new account within seconds but cannot get an old one.
type Policy struct {
	State  string        // one of the policy constants, such as Open
	MinAge time.Duration // accounts younger than this count as new
	Until  time.Time     // when the policy ends; zero means never
	For    time.Duration // in a change request: if nonzero, the shard sets Until this far ahead by its own clock
	Then   *Policy       // the policy that returns at Until; nil means open
}

// states lists the policies. Their indexes are stored, so never reorder them.
var states = []string{Open, Known, Invited, Closed}

// Next returns the policy that follows a temporary one.
func (policy Policy) Next() Policy {
	if policy.Then == nil {
		return Policy{State: Open, MinAge: DefaultMinAge}
	}
	return *policy.Then
}

// At returns the policy that is in effect at a time. The zero Policy counts as open.
func (policy Policy) At(now time.Time) Policy {
	for policy.State == "" || (!policy.Until.IsZero() && now.After(policy.Until)) {
		policy = policy.Next()
	}
	return policy
}

// Prefixes of the tokens that follow the state in an encoded policy.
const (
	tokenMinAge   = "young:" // followed by the minimum account age in milliseconds
	tokenUntil    = "until:" // followed by the expiry time in Unix milliseconds
	tokenDuration = "for:"   // followed by the policy's duration in milliseconds

	// tokenThen is followed by the index of Policy.Then in states. That policy's own tokens come next, each after
	// thenPrefix.
	tokenThen  = "then:"
	thenPrefix = "then-"
)

// String returns the stored form of the policy.
func (policy Policy) String() string {
	text := policy.State + policy.tokens("")
	for next := policy.Then; next != nil; next = next.Then {
		text += fmt.Sprint(" ", tokenThen, slices.Index(states, next.State), next.tokens(thenPrefix))
	}
	return text
}

func (policy Policy) tokens(prefix string) (text string) {
	if policy.MinAge != DefaultMinAge {
		text += fmt.Sprint(" ", prefix, tokenMinAge, policy.MinAge.Milliseconds())
	}
	if !policy.Until.IsZero() {
		text += fmt.Sprint(" ", prefix, tokenUntil, policy.Until.UnixMilli())
	}
	if policy.For != 0 {
		text += fmt.Sprint(" ", prefix, tokenDuration, policy.For.Milliseconds())
	}
	return text
}

// Parse parses the format of String. For invalid input, ok is false.
func Parse(text string) (policy Policy, ok bool) {
	words := strings.Fields(text)
	if len(words) == 0 || !slices.Contains(states, words[0]) {
		return Policy{}, false
	}
	policy = Policy{State: words[0], MinAge: DefaultMinAge}
	last := &policy
	for _, word := range words[1:] {
		kind, rest, _ := strings.Cut(strings.TrimPrefix(word, thenPrefix), ":")
		number, err := strconv.ParseInt(rest, 10, 64)
		switch {
		case err != nil || number < 0:
			return Policy{}, false
		case kind+":" == tokenThen && number < int64(len(states)):
			last.Then = &Policy{State: states[number], MinAge: DefaultMinAge}
			last = last.Then
		case kind+":" == tokenMinAge:
			last.MinAge = time.Duration(number) * time.Millisecond
		case kind+":" == tokenUntil:
			last.Until = time.UnixMilli(number)
		case kind+":" == tokenDuration:
			last.For = time.Duration(number) * time.Millisecond
		}
	}
	return policy, true
}
