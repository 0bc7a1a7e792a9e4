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
	Until  time.Time     // when the policy reverts to open; zero means never
	For    time.Duration // in a change request: if nonzero, the shard sets Until this far ahead by its own clock
}

// Prefixes of the tokens that follow the state in an encoded policy.
const (
	tokenMinAge   = "young:" // followed by the minimum account age in milliseconds
	tokenUntil    = "until:" // followed by the expiry time in Unix milliseconds
	tokenDuration = "for:"   // followed by the policy's duration in milliseconds
)

// String returns the stored form of the policy.
func (policy Policy) String() string {
	text := policy.State
	if policy.MinAge != DefaultMinAge {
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

// Parse parses the format of String. For invalid input, ok is false.
func Parse(text string) (policy Policy, ok bool) {
	words := strings.Fields(text)
	if len(words) == 0 || !slices.Contains([]string{Open, Known, Invited, Closed}, words[0]) {
		return Policy{}, false
	}
	policy = Policy{State: words[0], MinAge: DefaultMinAge}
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
