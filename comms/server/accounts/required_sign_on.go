package accounts

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

const (
	// tokenRequirement, in the server's settings, is followed by SINCE:MAXAGE:URL, with the first two in milliseconds.
	tokenRequirement = "sso:"
	// tokenExempt marks an account that needs no sign-on.
	tokenExempt = "sso-exempt"

	// SignOnOff is the value with which comms.RequireSignOn and comms.ExemptName are reverted.
	SignOnOff = "off"

	// Limits of Requirement.MaxAge.
	MinSignOnAge = 10 * time.Second
	MaxSignOnAge = 366 * 24 * time.Hour

	// expiredRetry is the comms.Error.Retry of an expired account, by which clients tell it from a blocked one.
	expiredRetry = 2000

	never = math.MaxInt64
)

// Requirement is a rule that makes accounts expire unless their users sign in at the provider. The zero value makes
// none expire.
type Requirement struct {
	Since  int64         // when the requirement began, Unix milliseconds
	MaxAge time.Duration // how long a sign-in lasts
	URL    string        // of the web client

	isOptional bool  // only linked accounts expire; see linked_expiry.go
	lastSignIn int64 // with isOptional: the newest sign-in of any user, Unix milliseconds
}

// IsOn reports whether any accounts expire.
func (r Requirement) IsOn() bool { return r != Requirement{} }

// Value returns the value of the comms.RequireSignOn that sets r.
func (r Requirement) Value() string { return r.MaxAge.String() + " " + r.URL }

// ParseRequirement parses the value of a comms.RequireSignOn. The error is a *comms.Error.
func ParseRequirement(value string) (r Requirement, err error) {
	if value == SignOnOff {
		return r, nil
	}
	age, web, _ := strings.Cut(value, " ")
	r.URL = web
	r.MaxAge, _ = time.ParseDuration(age) // An invalid duration becomes 0.
	u, err := url.Parse(web)
	if err != nil || u.Host == "" || r.MaxAge < MinSignOnAge || r.MaxAge > MaxSignOnAge {
		return Requirement{}, &comms.Error{Code: comms.CodeBadField, Message: "invalid sign-on requirement; see px sso require --help"}
	}
	return r, nil
}

func (r Requirement) token() string {
	return fmt.Sprintf("%s%d:%d:%s", tokenRequirement, r.Since, r.MaxAge.Milliseconds(), url.QueryEscape(r.URL))
}

// parseRequirementToken parses a token without its prefix. An invalid one makes every account expire.
func parseRequirementToken(text string) (r Requirement) {
	since, rest, _ := strings.Cut(text, ":")
	age, web, _ := strings.Cut(rest, ":")
	milliseconds, _ := strconv.ParseInt(age, 10, 64)
	r.Since, _ = strconv.ParseInt(since, 10, 64)
	r.URL, _ = url.QueryUnescape(web)
	r.MaxAge = time.Duration(max(milliseconds, 1)) * time.Millisecond
	return r
}

// Applies reports whether an account expires.
func (r Requirement) Applies(e *Entry) bool {
	isUser := e.Claimed && !e.Deleted && !e.WebhookOnly && e.Owner == ""
	return r.IsOn() && isUser && !e.SignOnExempt && (!r.isOptional || e.Identity != nil)
}

// needsLink reports whether an account expires, and has no identity with which its user could renew it.
func (r Requirement) needsLink(e *Entry) bool { return r.Applies(e) && e.Identity == nil }

// Expiry returns when an account stops working, in Unix milliseconds. It is far in the future unless r applies.
func (r Requirement) Expiry(e *Entry) int64 {
	if !r.Applies(e) {
		return never
	}
	return max(r.Since, e.Identity.lastSignIn()) + r.MaxAge.Milliseconds()
}

// HasExpired reports whether an account has stopped working.
func (r Requirement) HasExpired(e *Entry, now time.Time) bool {
	return now.UnixMilli() >= r.Expiry(e) && !r.spares(e, now)
}

// reminderTime returns when clients begin to ask for a renewal, which is for the last third of a sign-in. They ask for a
// link at once.
func (r Requirement) reminderTime(e *Entry) int64 {
	if r.needsLink(e) {
		return 0
	}
	return r.Expiry(e) - r.MaxAge.Milliseconds()/3
}

// nextDeadline returns the next time at which an account's sessions must be reminded or closed.
func (r Requirement) nextDeadline(e *Entry, now time.Time) int64 {
	switch {
	case !r.Applies(e), now.UnixMilli() >= r.Expiry(e):
		return never
	case now.UnixMilli() < r.reminderTime(e):
		return r.reminderTime(e)
	}
	return r.Expiry(e)
}

// link returns the page at which users sign in, or "" if no accounts expire.
func (r Requirement) link() string {
	if !r.IsOn() {
		return ""
	}
	return r.URL + signon.Path
}

// errExpired rejects a proven key of an expired account. With CodeNameTaken, clients would erase their private rooms.
func (r Requirement) errExpired(e *Entry) error {
	reason, why := comms.ReasonExpired, "your sign-in has expired"
	if r.needsLink(e) {
		reason = comms.ReasonUnlinked
		why = "your account must be linked to single sign-on, in a browser that has used it or with a code from an operator"
	}
	return &comms.Error{Code: comms.CodeNameBlocked, Reason: reason, Message: why + signon.Advice + r.link(), Retry: expiredRetry}
}

// errRequired rejects a client without an account's key.
func (r Requirement) errRequired(code string) error {
	why := "this server requires single sign-on" + signon.DeviceAdvice(r.link())
	return &comms.Error{Code: code, Reason: comms.ReasonSignOn, Message: why}
}

// errInvited rejects a registration with an invitation. It omits the usual link, at which an external user could become a
// full member.
var errInvited = &comms.Error{
	Code: comms.CodeNameTaken, Reason: comms.ReasonSignOn,
	Message: "this server requires single sign-on; open your invitation link in a browser, " +
		"and then choose Link another device there to get a device code",
}

// checkNewDevice returns nil if the account e may keep a device that a change has just added.
func (r Requirement) checkNewDevice(e *Entry, now time.Time) error {
	switch {
	case !r.needsLink(e) && !r.HasExpired(e, now):
		return nil
	case r.isOptional:
		why := "your sign-in has expired" + signon.Advice + r.link() + signon.ForDevice + " to get a device code"
		return &comms.Error{Code: comms.CodeBadCode, Reason: comms.ReasonExpired, Message: why}
	}
	return r.errRequired(comms.CodeBadCode)
}

// Requirement returns the sign-on requirement, which is zero while sign-on is optional. See also Expiry.
func (d *Directory) Requirement() Requirement {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.settings().signOn
}

// hasExpired reports whether an account lacks a current sign-in that it needs. The caller holds d.mu.
func (d *Directory) hasExpired(e *Entry) bool {
	r := d.expiry()
	return r.IsOn() && r.HasExpired(e, time.Now())
}

// nextDeadline returns the earliest Requirement.nextDeadline of all accounts. It scans them only when the last result
// has passed.
func (d *Directory) nextDeadline(now time.Time) int64 {
	if next := d.deadline.Load(); now.UnixMilli() < next {
		return next
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	next := int64(never)
	if r := d.expiry(); r.IsOn() {
		if now.UnixMilli() < r.providerGoneAt() {
			next = r.providerGoneAt()
		}
		for _, e := range d.byFoldedName {
			next = min(next, r.nextDeadline(&e, now))
		}
	}
	d.deadline.Store(next)
	return next
}

// noteDeadline updates the result of nextDeadline after a change to an account. The caller holds d.mu for writing.
func (d *Directory) noteDeadline(e *Entry) {
	if r := d.expiry(); r.IsOn() {
		d.deadline.Store(min(d.deadline.Load(), r.nextDeadline(e, time.Now())))
	}
}

// requireSignOn returns the record for a comms.RequireSignOn. The same record makes the server private.
func (d *Directory) requireSignOn(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	r, err := ParseRequirement(c.Value)
	s := d.settings()
	if r.IsOn() {
		s.access, r.Since = AccessPrivate, cmp.Or(s.signOn.Since, now.UnixMilli())
	}
	if err != nil || r == s.signOn {
		return fact, err
	}
	s.signOn = r
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// exempt applies comms.ExemptName. It registers an available name without a registration time, so that the
// restrictions for new accounts do not apply. The error is a *comms.Error.
func (e *Entry) exempt(c comms.ChangeName, _ time.Time) error {
	switch {
	case e.Claimed:
	case c.Value == SignOnOff:
		return &comms.Error{Code: comms.CodeBadField, Message: "no account is registered as " + e.Name}
	case !e.isAvailable():
		return e.rejectionError(e.Name)
	case CheckNewName(e.Name) != nil:
		return CheckNewName(e.Name)
	}
	e.Claimed, e.provisional, e.SignOnExempt = true, false, c.Value != SignOnOff
	return nil
}
