package accounts

import (
	"crypto/rand"
	"crypto/subtle"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// tokenEmail is followed by a mailbox, as a URL query. The mailbox is part of the account's entry, so that it changes in the
// same record as a sign-in or a recovery, and is erased with the account.
//
// Release 0.13.0 would treat a new kind of token as a device. It preserves each tokenUnlinked, and only compares its value
// with fingerprints.
const tokenEmail = tokenUnlinked + "email:"

// SettingSMTP is the stored setting without which the cluster neither sends nor offers email.
const SettingSMTP = "smtp-url"

// emailCodeLifetime is how long the code for verifying an address is valid.
const emailCodeLifetime = 24 * time.Hour

// maxListedForEmail limits the result of AwaitingEmail, so that it fits in comms.MaxEventFrame.
const maxListedForEmail = 5000

// Sources of an address, for mailbox.source.
const (
	fromUser     = "user" // also after the user has removed the address, so that a provider does not add it again
	fromImport   = "import"
	fromProvider = "provider"
)

// mailbox is an account's email address, with everything that belongs to it.
type mailbox struct {
	comms.Email
	source string // fromImport only until the user's first sign-in
	token  string // for unsubscribing; random, so that it outlasts a rotation of the cluster secret

	codeHash    string // of the code or the first link that was sent to the address
	codeExpires int64  // Unix milliseconds; 0 for a first link, which expires with the account's device code
}

// flags returns the mailbox's switches by their stored names.
func (m *mailbox) flags() map[string]*bool {
	return map[string]*bool{"verified": &m.Verified, "rejected": &m.Rejected, "off": &m.Off, "text": &m.Text}
}

// mailbox returns the account's mailbox. Entries hold it encoded, which needs less memory.
func (e *Entry) mailbox() (m mailbox) {
	fields, _ := url.ParseQuery(e.encodedEmail) // The result has all valid pairs.
	m.Address, m.source, m.token, m.codeHash = fields.Get("address"), fields.Get("source"), fields.Get("token"), fields.Get("code")
	m.Next = fields.Get("next")
	m.codeExpires, _ = strconv.ParseInt(fields.Get("expires"), 10, 64) // An invalid time counts as expired.
	for name, flag := range m.flags() {
		*flag = fields.Has(name)
	}
	return m
}

func (e *Entry) setMailbox(m mailbox) {
	fields := url.Values{"address": {m.Address}, "next": {m.Next}, "source": {m.source}, "token": {m.token}, "code": {m.codeHash}}
	maps.DeleteFunc(fields, func(_ string, values []string) bool { return values[0] == "" })
	if m.codeExpires != 0 {
		fields.Set("expires", strconv.FormatInt(m.codeExpires, 10))
	}
	for name, flag := range m.flags() {
		if *flag {
			fields.Set(name, "")
		}
	}
	e.encodedEmail = fields.Encode()
}

// newMailbox returns the mailbox for an unverified address. The text of messages requires a new choice for each address.
func newMailbox(address, source string) mailbox {
	return mailbox{Email: comms.Email{Address: address}, source: source, token: rand.Text()}
}

func (m mailbox) getsNotifications() bool { return m.Verified && !m.Rejected && !m.Off }

// Email returns the account's address. Only its user and the holder of the cluster secret may see it.
func (e *Entry) Email() comms.Email { return e.mailbox().Email }

// UnsubscribeToken returns the value of a comms.Unsubscribe for the account.
func (e *Entry) UnsubscribeToken() string { return e.mailbox().token }

// indexEmail updates d.emailUsers after a change to an account.
func (d *Directory) indexEmail(e *Entry) {
	delete(d.emailUsers, e.Name)
	if e.encodedEmail != "" && e.mailbox().getsNotifications() {
		d.emailUsers[e.Name] = true
	}
}

// EmailUsers returns at least all users for whom GetsEmail is true.
func (d *Directory) EmailUsers() []string {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.Collect(maps.Keys(d.emailUsers))
}

// GetsEmail reports whether a user is notified of missed messages by email.
func (d *Directory) GetsEmail(user string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.emailUsers[user] && d.settings().sendsEmail && d.canLogIn(user)
}

// HasNotifiedUsers reports whether any user may get push notifications or email. It is called for every stored message.
func (d *Directory) HasNotifiedUsers() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return len(d.pushUsers) > 0 || len(d.emailUsers) > 0 && d.settings().sendsEmail
}

// checkOwnDevice rejects a change that does not come from a device of an active account.
func (e *Entry) checkOwnDevice(c comms.ChangeName) error {
	if e.isBlocked() || c.Key == "" || e.deviceIndex(c.Key) < 0 {
		return e.rejectionError(c.User)
	}
	return nil
}

// setEmail applies comms.SetEmail. The shard has set c.Code to the hash of the code that it will send.
func (e *Entry) setEmail(c comms.ChangeName, now time.Time) error {
	if err := e.checkOwnDevice(c); err != nil {
		return err
	}
	m := e.mailbox()
	switch {
	case !m.Verified || m.Rejected:
		m = newMailbox(c.Value, fromUser)
	case m.Address == c.Value:
		return notAllowed("this is already your address")
	default: // A typo must not end the user's emails.
		m.Next = c.Value
	}
	m.codeHash, m.codeExpires = c.Code, now.Add(emailCodeLifetime).UnixMilli()
	e.setMailbox(m)
	e.provisional = false // Unregistering would not erase the address.
	return nil
}

// verifyEmail applies comms.VerifyEmail.
func (e *Entry) verifyEmail(c comms.ChangeName, now time.Time) error {
	if err := e.checkOwnDevice(c); err != nil {
		return err
	}
	m := e.mailbox()
	if c.Code != m.codeHash || now.UnixMilli() > m.codeExpires {
		return &comms.Error{Code: comms.CodeBadCode, Message: "this code is wrong or has expired; enter your address again for a new one"}
	}
	if m.Next != "" {
		m = newMailbox(m.Next, fromUser)
	}
	m.Verified, m.codeHash, m.codeExpires = true, c.Code, e.mailbox().codeExpires // The code stays, so that a retry succeeds.
	e.setMailbox(m)
	return nil
}

// configureEmail applies comms.ConfigureEmail.
func (e *Entry) configureEmail(c comms.ChangeName, _ time.Time) error {
	if err := e.checkOwnDevice(c); err != nil {
		return err
	}
	m := e.mailbox()
	switch {
	case c.Value == comms.EmailRemove:
		m = mailbox{source: fromUser}
	case m.Address == "":
		return notAllowed("you have no email address; add one first")
	case c.Value == comms.EmailOn, c.Value == comms.EmailOff:
		m.Off = c.Value == comms.EmailOff
	case c.Value == comms.EmailText, c.Value == comms.EmailNoText:
		m.Text = c.Value == comms.EmailText
	default:
		return &comms.Error{Code: comms.CodeBadField, Message: "unknown choice for email"}
	}
	e.setMailbox(m)
	return nil
}

// unsubscribe applies comms.Unsubscribe. Its error does not reveal whether the account exists.
func (e *Entry) unsubscribe(c comms.ChangeName, _ time.Time) error {
	m := e.mailbox()
	if m.token == "" || subtle.ConstantTimeCompare([]byte(m.token), []byte(c.Value)) == 0 {
		return &comms.Error{Code: comms.CodeBadCode, Message: "this link is no longer valid"}
	}
	m.Off = true
	e.setMailbox(m)
	return nil
}

// noteDelivery applies comms.NoteEmailed and comms.SuspendEmail, unless the code or the address has changed meanwhile.
func (e *Entry) noteDelivery(c comms.ChangeName, _ time.Time) error {
	m := e.mailbox()
	if c.Do == comms.NoteEmailed && c.Code == e.codeHash && m.source == fromImport {
		m.codeHash = c.Code
	}
	if c.Do == comms.SuspendEmail && c.Value == m.Address {
		m.Rejected = true
	}
	if c.Do == comms.SuspendEmail && c.Value == m.Next {
		m.Next, m.codeHash = "", ""
	}
	e.setMailbox(m)
	return nil
}

// checkEmailedLink returns a *comms.Error unless the account's first link may be sent to its address.
func (e *Entry) checkEmailedLink(required Requirement, now time.Time) error {
	if err := e.checkFirstCode(required, now); err != nil {
		return err
	}
	switch m := e.mailbox(); {
	case m.source != fromImport:
		return notAllowed(e.Name + " has already signed in, or has no address from an import")
	case m.Rejected:
		return notAllowed("the mail server has rejected the address of " + e.Name)
	case m.Off:
		return notAllowed(e.Name + " has unsubscribed")
	}
	return nil
}

// emailFirstCode applies comms.EmailFirstCode. The shard has set c.Code to the hash of the code that it will send.
func (d *Directory) emailFirstCode(e *Entry, c comms.ChangeName, now time.Time) error {
	if err := e.checkEmailedLink(d.expiry(), now); err != nil {
		return err
	}
	return d.setFirstCode(e, c, now)
}

// AwaitingEmail returns the sorted accounts whose first link may be sent by email, unless they have a valid one already.
func (d *Directory) AwaitingEmail(now time.Time) (names []string) {
	required := d.Expiry()
	for _, e := range d.All() {
		hasLink := e.codeHash != "" && e.codeHash == e.mailbox().codeHash && !now.After(e.codeExpires)
		if !hasLink && e.checkEmailedLink(required, now) == nil {
			names = append(names, e.Name)
		}
	}
	return names[:min(len(names), maxListedForEmail)]
}

// noteFirstSignIn ends the imported state of the address once the account has a device. The user has proven the address
// if the change uses the link that was sent there.
func (e *Entry) noteFirstSignIn(c comms.ChangeName) {
	m := e.mailbox()
	if m.source != fromImport || len(e.Devices) == 0 {
		return
	}
	m.Verified = m.codeHash != "" && m.codeHash == c.Code
	m.source, m.codeHash = fromProvider, "" // The user has not chosen the address, so a provider may replace it.
	e.setMailbox(m)
}

// adoptEmail stores an address that a provider has verified, unless the user has chosen or removed one.
func (e *Entry) adoptEmail(address string) {
	m := e.mailbox()
	if m.source == fromUser || comms.CheckEmailAddress(address) != nil {
		return
	}
	if !strings.EqualFold(m.Address, address) {
		isOff := m.Off
		m = newMailbox(address, fromProvider)
		m.Off = isOff
	}
	m.Verified, m.source = true, fromProvider
	if m.Next == "" { // Otherwise the code is for the user's own choice.
		m.codeHash = ""
	}
	e.setMailbox(m)
}

// emailInvitation validates a comms.EmailInvitation, and returns the record to store for it.
func (d *Directory) emailInvitation(c comms.ChangeName, now time.Time) (comms.Fact, error) {
	if c.Key != "" && !d.isOperator(c.User, c.Key) {
		return comms.Fact{}, ErrNotOperator
	}
	c.Places = 1
	return d.invite(c, now)
}

// testEmail accepts a comms.TestEmail, which stores nothing.
func (*Directory) testEmail(comms.ChangeName, time.Time) (comms.Fact, error) {
	return comms.Fact{}, nil
}

// describeEmail returns the audit log's description of a request for an email. It must not have the address.
func describeEmail(c comms.ChangeName) string {
	if c.Do == comms.EmailInvitation {
		return "created an invitation to send by email"
	}
	return "created a login code to send by email to " + c.User
}
