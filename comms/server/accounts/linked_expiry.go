package accounts

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// px does not learn that a provider has disabled a user. On a private server, a linked account therefore expires unless
// its user signs in again, even while sign-on is optional. A Requirement takes precedence over this rule.

const (
	// tokenLinkedExpiry, in the server's settings, is followed by SINCE:MAXAGE:URL, with the first two in milliseconds.
	tokenLinkedExpiry = "sso-linked:"

	defaultLinkedAge = 30 * 24 * time.Hour
	linkedAgeOff     = -time.Millisecond
)

// linkedExpiry is the stored setting for the expiry of linked accounts.
type linkedExpiry struct {
	since  int64         // when the setting took effect, Unix milliseconds
	maxAge time.Duration // 0 for defaultLinkedAge, or linkedAgeOff
	url    string        // of a gateway with a provider; no account expires before one has reported it
}

func (l linkedExpiry) isOn() bool { return l.url != "" && l.maxAge != linkedAgeOff }

func (l linkedExpiry) token() string {
	return fmt.Sprintf("%s%d:%d:%s", tokenLinkedExpiry, l.since, l.maxAge.Milliseconds(), url.QueryEscape(l.url))
}

// parseLinkedExpiry parses a token without its prefix. An invalid field gets its zero value.
func parseLinkedExpiry(text string) (l linkedExpiry) {
	since, rest, _ := strings.Cut(text, ":")
	age, web, _ := strings.Cut(rest, ":")
	milliseconds, _ := strconv.ParseInt(age, 10, 64)
	l.since, _ = strconv.ParseInt(since, 10, 64)
	l.url, _ = url.QueryUnescape(web)
	l.maxAge = time.Duration(milliseconds) * time.Millisecond
	return l
}

// changeLinkedExpiry returns the record for a comms.OfferSignOn or a comms.SetSignOnAge.
func (d *Directory) changeLinkedExpiry(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	s := d.settings()
	next := s.linked
	switch {
	case c.Do == comms.OfferSignOn && d.lastSignIn == 0: // A record could get in the way of a new server's setup.
		return fact, nil
	case c.Do == comms.OfferSignOn:
		next.url = c.Value
	case s.signOn.IsOn():
		return fact, notAllowed("this server requires single sign-on; to change the period, run px sso require --max-age TIME")
	case c.Value == SignOnOff:
		next.maxAge = linkedAgeOff
	default:
		next.maxAge, _ = time.ParseDuration(c.Value) // An invalid duration becomes 0.
		if next.maxAge < MinSignOnAge || next.maxAge > MaxSignOnAge {
			return fact, &comms.Error{Code: comms.CodeBadField, Message: "invalid period; see px sso max-age --help"}
		}
	}
	if next == s.linked {
		return fact, nil
	}
	if !s.linked.isOn() {
		next.since = now.UnixMilli()
	}
	s.linked = next
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// Expiry returns the rule by which accounts expire. It is zero if none do.
func (d *Directory) Expiry() Requirement {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.expiry()
}

// ExpiryAfter returns what Expiry would return after a change of the server's settings. The error is a *comms.Error.
func (d *Directory) ExpiryAfter(c comms.ChangeName) (Requirement, error) {
	fact, err := d.Change(c, time.Now())
	if fact.Key != serverKey {
		return d.Expiry(), err
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.expiryUnder(serverSettings{}.with(fact.Value)), nil
}

// expiry is Expiry for a caller that holds d.mu.
func (d *Directory) expiry() Requirement { return d.expiryUnder(d.settings()) }

func (d *Directory) expiryUnder(s serverSettings) Requirement {
	if s.signOn.IsOn() || !s.linked.isOn() || !d.isPrivate() {
		return s.signOn
	}
	return Requirement{
		Since: s.linked.since, MaxAge: cmp.Or(s.linked.maxAge, defaultLinkedAge), URL: s.linked.url,
		isOptional: true, lastSignIn: d.lastSignIn,
	}
}

// expiryOfKey returns the rule for a device's or a webhook's key. A webhook that only posts reveals nothing, so it
// expires only where sign-on is required. The caller holds d.mu.
func (d *Directory) expiryOfKey(key string) Requirement {
	if h, isWebhook := d.webhooks[key]; isWebhook && !h.Reads {
		return d.settings().signOn
	}
	return d.expiry()
}

// noteSignIn updates d.lastSignIn after an account's entry has been replaced. The caller holds d.mu for writing.
func (d *Directory) noteSignIn(before, after *Identity) {
	if before.lastSignIn() == after.lastSignIn() {
		return
	}
	d.deadline.Store(0)
	if after.lastSignIn() > before.lastSignIn() {
		d.lastSignIn = max(d.lastSignIn, after.lastSignIn())
		return
	}
	d.lastSignIn = 0 // A node that starts from a snapshot must get the same result.
	for _, e := range d.byFoldedName {
		d.lastSignIn = max(d.lastSignIn, e.Identity.lastSignIn())
	}
}

// providerGoneAt returns when a whole period will have passed without any sign-in, in Unix milliseconds.
func (r Requirement) providerGoneAt() int64 {
	if !r.isOptional || r.lastSignIn == 0 {
		return never
	}
	return max(r.Since, r.lastSignIn) + r.MaxAge.Milliseconds()
}

// spares reports whether an account keeps working because the provider is probably gone. That is no excuse if another
// user has signed in since the account's reminder: a disabled user must not return when the others are idle.
func (r Requirement) spares(e *Entry, now time.Time) bool {
	return now.UnixMilli() >= r.providerGoneAt() && r.lastSignIn < r.reminderTime(e)
}

// SignOnFaults returns a fault if accounts do not expire because the provider is probably gone.
func (d *Directory) SignOnFaults(now time.Time) []comms.Fault {
	r := d.Expiry()
	if now.UnixMilli() < r.providerGoneAt() {
		return nil
	}
	return []comms.Fault{{
		What:   "no user has signed in at the single sign-on provider for " + comms.InWords(r.MaxAge) + ", so linked accounts do not expire",
		Remedy: "sign in at " + r.link() + "; if the provider is gone, block former users, and run px sso max-age off",
		Since:  r.providerGoneAt(),
	}}
}
