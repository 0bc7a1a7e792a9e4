package mail

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"positivity-exchange/comms"
)

// A request for an email is an account change; see comms.NewEmailRequest. The shard stores the change with the hash of a
// new code, and then sends the code. Clients repeat the request until it has an outcome, so no connection waits for the
// mail server, and a retry sends nothing twice.

// outcomeMemory is how long a request is recognized after it has arrived.
const outcomeMemory = 10 * time.Minute

// ErrPending is the response to a request until the mail server has answered.
var ErrPending = &comms.Error{Code: comms.CodeEmailPending, Message: "the email is being sent"}

// requests holds the recent requests.
type requests struct {
	mu   sync.Mutex
	byID map[requestID]*Request
	used quota
}

// requestID identifies a request among those of its sender.
type requestID struct{ do, user, by, code string }

// Request is a request for an email.
type Request struct {
	// Change is the change to store. The caller then calls either Send or Cancel.
	Change comms.ChangeName

	mailer    *Mailer
	id        requestID
	arrivedAt time.Time
	config    Config
	message   message

	// The mu of requests guards the outcome.
	answer string
	err    error
}

// Accept returns a new Request for a change, or else the outcome of the change: the server's answer, or a *comms.Error.
// It does not block.
func (m *Mailer) Accept(c comms.ChangeName, now time.Time) (r *Request, answer string, err error) {
	all := &m.requests
	all.mu.Lock()
	defer all.mu.Unlock()
	id := requestID{c.Do, c.User, c.By, c.Code}
	if known := all.byID[id]; known != nil {
		return nil, known.answer, known.err
	}
	maps.DeleteFunc(all.byID, func(_ requestID, r *Request) bool { return now.Sub(r.arrivedAt) > outcomeMemory })
	all.used.dropExpired(now)

	r = &Request{Change: c, mailer: m, id: id, arrivedAt: now, config: m.opts.Config(), err: ErrPending}
	if !r.config.isOn() {
		return nil, "", errOff
	}
	r.compose(comms.NewDeviceCode())
	if _, err := m.opts.Accounts.Change(r.Change, now); err != nil { // A rejected request must not use the quota.
		return nil, "", err
	}
	if c.Do == comms.SetEmail && !all.used.take(c.User, maxPerUser, now) {
		return nil, "", &comms.Error{Code: comms.CodeTooMany, Message: "you have asked for too many codes; try again tomorrow"}
	}
	if c.Do != comms.TestEmail && !all.used.take(r.quotaKey(), maxPerAddress, now) {
		why := fmt.Sprintf("px sends an address at most %d such emails a day; try again tomorrow", maxPerAddress)
		return nil, "", &comms.Error{Code: comms.CodeTooMany, Message: why}
	}
	all.byID[id] = r
	return r, "", nil
}

// errOff rejects a request while email is disabled.
var errOff = &comms.Error{
	Code: comms.CodeNotAllowed, Message: "this server sends no email; its operator can connect a mail server with px config",
}

// quotaKey includes the kind of email, so that a stranger's codes cannot block an operator's invitation.
func (r *Request) quotaKey() string { return r.Change.Do + " " + mailboxKey(r.message.to) }

// compose sets the message with a code, and puts the code's hash into the change.
func (r *Request) compose(code string) {
	c, team, web := &r.Change, r.mailer.team(), r.config.WebURL
	c.Code, r.message.to = comms.HashDeviceCode(c.User, code), c.Value
	switch c.Do {
	case comms.SetEmail:
		r.message.subject = "Confirm your email address for " + team
		r.message.lines = []string{
			fmt.Sprintf("The user %s wants to get email from %s (%s) at this address.", c.User, team, web), "",
			"Your code: " + code, "",
			"Enter it under Email in your account, or type /email verify " + code, "",
			"The code expires in a day. If you did not ask for it, ignore this email, and give the code to nobody.",
		}
	case comms.EmailFirstCode:
		account, _ := r.mailer.opts.Accounts.Entry(c.User)
		r.message.to, r.message.subject = account.Email().Address, "Sign in to "+team
		r.message.lines = append([]string{
			fmt.Sprintf("Your team's chat has moved to %s. Your username is %s. To sign in, open this link:", team, c.User),
		}, linkLines(web+"/#link="+c.User+"."+code)...)
		r.message = r.message.withUnsubscribe(web, &account)
	case comms.EmailInvitation:
		c.Code, r.message.subject = comms.HashInvitation(code), "Join "+team
		r.message.lines = append([]string{
			fmt.Sprintf("You are invited to chat in %s. To create your account, open this link:", team),
		}, linkLines(web+"/#invite="+code)...)
	default:
		r.message.subject = "Test email from " + team
		r.message.lines = []string{"The px server at " + web + " can send email."}
	}
}

// linkLines presents a link with a code. The code is in the fragment, which a mail scanner's request does not include.
func linkLines(link string) []string {
	return []string{
		"", link, "",
		"In a terminal, run px client '" + link + "'", "",
		"The link works once, and expires in a week. Do not forward this email.",
	}
}

// Cancel forgets a request whose change was not stored.
func (r *Request) Cancel() {
	all := &r.mailer.requests
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.byID, r.id)
	all.used.refund(r.quotaKey())
}

// Send sends the email, and records the outcome.
func (r *Request) Send(ctx context.Context) {
	m, c := r.mailer, r.Change
	answer, err := m.sendInTurn(ctx, r.config, r.message)
	isRejected := errors.Is(err, errRejected)
	var outcome error
	switch {
	case err == nil && c.Do == comms.EmailFirstCode:
		_ = m.note(ctx, comms.ChangeName{User: c.User, Do: comms.NoteEmailed, Code: c.Code}) // The link works regardless.
	case err != nil && c.Do == comms.EmailInvitation:
		_ = m.note(ctx, comms.ChangeName{User: comms.OperatorUser, Do: comms.RevokeInvitation, Code: c.Code}) // It also expires.
	case isRejected && c.Do != comms.TestEmail:
		_ = m.note(ctx, comms.ChangeName{User: c.User, Do: comms.SuspendEmail, Value: r.message.to}) // The sender gets the error.
	}
	if isRejected {
		outcome = &comms.Error{Code: comms.CodeBadField, Message: err.Error()}
	} else if err != nil {
		outcome = &comms.Error{Code: comms.CodeEmailFailed, Message: "cannot send email: " + err.Error()}
	}

	m.requests.mu.Lock()
	defer m.requests.mu.Unlock()
	r.answer, r.err = answer, outcome
	if err != nil && !isRejected {
		m.requests.used.refund(r.quotaKey())
	}
}

// sendInTurn is send for the connection of requests.
func (m *Mailer) sendInTurn(ctx context.Context, config Config, msg message) (answer string, err error) {
	select {
	case m.requestTurn <- struct{}{}:
		defer func() { <-m.requestTurn }()
		return m.send(ctx, config, msg)
	case <-time.After(m.timeout):
		return "", errors.New("the mail server is busy with earlier emails")
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// WarnFormerAddress tells a verified address that it was removed from an account, which a thief may have done.
func (m *Mailer) WarnFormerAddress(ctx context.Context, user string, former comms.Email) {
	config := m.opts.Config()
	if !config.isOn() || !former.Verified || former.Rejected || former.Off {
		return
	}
	_, _ = m.sendInTurn(ctx, config, message{ // A failure appears in the status.
		to: former.Address, subject: "Your email address was removed from " + m.team(),
		lines: []string{
			fmt.Sprintf("The account %s at %s no longer uses this address.", user, config.WebURL), "",
			"If you did not change that, sign in, revoke the devices that you do not know, and add your address again.",
		},
	})
}
