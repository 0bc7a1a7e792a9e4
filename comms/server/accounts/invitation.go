package accounts

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

const (
	// invitationLifetime is how long an invitation is valid.
	invitationLifetime = 7 * 24 * time.Hour
	// invitationQuota limits the total uses of one user's unexpired invitations. Operators are exempt.
	invitationQuota = 20
	// MaxInvitationUses is the maximum number of uses of one invitation.
	MaxInvitationUses = 1000
)

// invitation lets new users register while registration is restricted.
type invitation struct {
	author  string
	maxUses int
	expires time.Time
	room    string // the private room of an invitation for external users; otherwise ""

	revoked bool
}

// invitationPrefix begins the key under which an invitation is stored. The hash of the code follows.
const invitationPrefix = "+"

// Tokens in an encoded invitation.
const (
	tokenUntil   = "until:" // followed by the expiry time in Unix milliseconds
	tokenInviter = "by:"
	tokenMaxUses = "places:"
	tokenRoom    = "room:"

	tokenRevoked = "revoked"
)

// String returns the stored form of the invitation.
func (i invitation) String() string {
	text := fmt.Sprint(tokenInviter, i.author, " ", tokenMaxUses, i.maxUses, " ", tokenUntil, i.expires.UnixMilli())
	if i.room != "" {
		text += " " + tokenRoom + i.room
	}
	if i.revoked {
		text += " " + tokenRevoked
	}
	return text
}

// parseInvitation parses the format of String. Invalid input yields an unusable invitation.
func parseInvitation(text string) (i invitation) {
	for _, word := range strings.Fields(text) {
		i.revoked = i.revoked || word == tokenRevoked
		kind, rest, _ := strings.Cut(word, ":")
		number, _ := strconv.ParseInt(rest, 10, 64) // an invalid number becomes 0, which makes the invitation unusable
		switch kind + ":" {
		case tokenInviter:
			i.author = rest
		case tokenRoom:
			i.room = rest
		case tokenMaxUses:
			i.maxUses = int(number)
		case tokenUntil:
			i.expires = time.UnixMilli(number)
		}
	}
	return i
}

// checkInvitation returns nil if the invitation with this code hash can register another account.
func (d *Directory) checkInvitation(code string, now time.Time) error {
	i, known := d.invitations[code]
	reject := func(why string) error {
		if d.isPrivate() {
			return rejectPrivateCode(why)
		}
		return &comms.Error{Code: comms.CodeBadCode, Message: why + "; ask for another one"}
	}
	switch {
	case d.isSetupCode(code):
		return d.checkSetupInvitation(now)
	case i.revoked, known && d.suspensionReason(code, now) != "":
		return reject("this invitation was revoked or suspended")
	case d.isPrivate() && (!known || !d.isInvitationLive(i, now)):
		return errPrivateCode
	case !known || !d.isInvitationLive(i, now):
		return &comms.Error{Code: comms.CodeBadCode, Message: "no account has this name, and the code is not a valid invitation; check the name and the code. Invitations expire after a week"}
	case d.countInvitationUses(code) >= i.maxUses:
		return reject("this invitation has already been used")
	}
	return nil
}

// CheckInvitation returns why the invitation with this code hash cannot register an account under any name, or nil.
func (d *Directory) CheckInvitation(code string, now time.Time) error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if i := d.invitations[code]; !d.isSetupCode(code) && !i.revoked && !d.isInvitationLive(i, now) {
		why := "this invitation has expired, or its link is incomplete; ask for a new invitation"
		return &comms.Error{Code: comms.CodeBadCode, Message: why}
	}
	if d.settings().signOn.IsOn() { // The invitation works through single sign-on.
		return d.checkInvitation(code, now)
	}
	return d.checkRegistration("", code, now)
}

// IsInvitation reports whether an invitation with this code hash was ever created.
func (d *Directory) IsInvitation(code string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.isInvitation(code)
}

// isInvitation is IsInvitation for a caller that holds d.mu.
func (d *Directory) isInvitation(code string) bool {
	_, known := d.invitations[code]
	return known || d.isSetupCode(code)
}

// isInvitationLive reports whether an invitation has not ended permanently by expiry, revocation or the deletion of its author.
func (d *Directory) isInvitationLive(i invitation, now time.Time) bool {
	return !i.revoked && !now.After(i.expires) && !d.byFoldedName[Fold(i.author)].Deleted
}

// suspensionReason returns why the invitation with this code hash is unusable because of the status of its author or of
// one of its users, or "" if it is not. All of them know the code, and could regain lost access under a new name. An
// invitation that only an operator could create works only while its author is an operator.
func (d *Directory) suspensionReason(code string, now time.Time) string {
	i := d.invitations[code]
	for user := range d.usersOf(code) {
		switch {
		case !d.isPrivate(): // One spammer must not stop a link that a public community has published.
		case user.Deleted:
			return "its user " + user.Name + " was deleted"
		case user.isBlocked():
			return "its user " + user.Name + " is blocked"
		case user.External && i.room == "":
			return "its user " + user.Name + " is external"
		}
	}
	author := d.byFoldedName[Fold(i.author)]
	switch {
	case i.author == comms.OperatorUser, author.Deleted:
		return ""
	case author.isBlocked():
		return "its author is blocked"
	case author.External:
		return "its author is external"
	case d.hasExpired(&author):
		return "its author's sign-in has expired"
	case i.room != "" && !author.Operator:
		return "its author is no longer an operator"
	case !author.Operator && (author.age(i.expires.Add(-invitationLifetime)) < invitationLifetime || d.invitationQuotaUsed(i.author, now) > invitationQuota):
		return "its author is no longer an operator"
	}
	return ""
}

// invitationQuotaUsed returns how much of the weekly quota a user has spent. A revoked invitation counts with the uses that it
// had, and at least as one, so that revoking cannot be used to store invitations without bound.
func (d *Directory) invitationQuotaUsed(user string, now time.Time) (count int) {
	for _, i := range d.invitations {
		if i.author == user && now.Before(i.expires) {
			count += max(i.maxUses, 1)
		}
	}
	return count
}

// countInvitationUses returns the number of accounts registered with the invitation that has this code hash.
func (d *Directory) countInvitationUses(code string) (n int) {
	for e := range d.usersOf(code) {
		for _, used := range e.usedInvitations() {
			if used == code {
				n++
			}
		}
	}
	return n
}

// usersOf yields the entries that have used the invitation with this code hash. The caller holds d.mu.
func (d *Directory) usersOf(code string) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for _, name := range d.invitedNames[code] {
			if e := d.byFoldedName[name]; e.HasUsed(code) && !yield(&e) {
				return
			}
		}
	}
}

// indexInvitationUses updates d.invitedNames after a change to an account.
func (d *Directory) indexInvitationUses(before, after *Entry) {
	for _, code := range after.usedInvitations() {
		if name := Fold(after.Name); !before.HasUsed(code) && !slices.Contains(d.invitedNames[code], name) {
			d.invitedNames[code] = append(d.invitedNames[code], name)
		}
	}
}

// usedInvitations returns the code hash of each invitation with which this name was registered.
func (e *Entry) usedInvitations() []string {
	if e.invitationHash == "" {
		return e.spentInvitations
	}
	return append(slices.Clone(e.spentInvitations), e.invitationHash)
}

// IsAboutInvitation reports whether a value of comms.ChangeName.Do concerns an invitation rather than an account.
func IsAboutInvitation(do string) bool {
	return do == comms.Invite || do == comms.InviteExternal || do == comms.EmailInvitation || do == comms.RevokeInvitation
}

// Inviter returns the author of the invitation that a change creates. A request without a key was made with the cluster
// secret, and its invitation must not depend on the rights of c.User.
func Inviter(c comms.ChangeName) string {
	if c.Key == "" {
		return comms.OperatorUser
	}
	return c.User
}

// checkInviting returns an error if the server's settings would keep any new invitation from working.
func (d *Directory) checkInviting(now time.Time) error {
	switch signOn := d.settings().signOn; {
	case signOn.IsOn():
		return notAllowed("this server requires single sign-on, so it has no invitations: new users open " + signOn.URL)
	case d.policyAt(now).State == PolicyClosed:
		return notAllowed("registration is closed, so an invitation would not work; an operator must first change the registration policy")
	}
	return nil
}

// invite validates a new invitation and returns the record to store for it. New accounts cannot invite, or one abuser
// could create an exponentially growing number of accounts.
func (d *Directory) invite(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	e := d.byFoldedName[Fold(c.User)]
	created := invitation{author: Inviter(c), maxUses: c.Places, expires: now.Add(invitationLifetime)}
	if c.Do == comms.InviteExternal {
		created.room = c.Value
	}
	asOperator := c.Key == "" || d.isOperator(c.User, c.Key)
	switch _, known := d.invitations[c.Code]; {
	case c.Places < 1 || c.Places > MaxInvitationUses:
		return fact, &comms.Error{Code: comms.CodeBadRange, Message: fmt.Sprintf("an invitation must allow 1 to %d uses", MaxInvitationUses)}
	case known: // A retry after a lost response.
		return fact, nil
	case d.checkInviting(now) != nil:
		return fact, d.checkInviting(now)
	case created.room != "" && !asOperator:
		return fact, ErrNotOperator
	case created.room != "" && !d.isPrivate():
		return fact, ErrPublicServer
	case asOperator:
	case e.deviceIndex(c.Key) < 0 || e.Name != c.User || e.isBlocked():
		return fact, e.rejectionError(c.User)
	case e.age(now) < invitationLifetime:
		return fact, notAllowed("your account is less than a week old and cannot invite others yet; ask an operator")
	case d.invitationQuotaUsed(c.User, now)+c.Places > invitationQuota:
		return fact, &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("you can invite %d users per week; ask an operator for more invitations", invitationQuota)}
	}
	return comms.Fact{Key: invitationPrefix + c.Code, Value: created.String()}, nil
}

// maxListedInvitations limits the length of an invitation list, so that it fits in comms.MaxEventFrame.
const maxListedInvitations = 5000

// invitationID returns the identifier of the invitation whose code has this hash. It is short enough to type, and does
// not reveal the code.
func invitationID(hash string) string {
	sum := sha256.Sum256([]byte(hash))
	return hex.EncodeToString(sum[:5])
}

// RevokedID returns the ID of the invitation that a comms.RevokeInvitation names, by code or by ID.
func RevokedID(c comms.ChangeName) string {
	if c.Code != "" {
		return invitationID(c.Code)
	}
	return c.Value
}

// Invitations lists the unexpired invitations that have uses left, oldest first: the viewer's own, or all for an operator
// and for comms.OperatorUser. Only the viewer's own name their private rooms.
func (d *Directory) Invitations(viewer string, now time.Time) []comms.Invitation {
	d.mu.RLock()
	defer d.mu.RUnlock()
	seesAll := viewer == comms.OperatorUser || d.operators[viewer]
	list := []comms.Invitation{}
	for code, i := range d.invitations {
		if (!seesAll && i.author != viewer) || !d.isInvitationLive(i, now) {
			continue
		}
		used := d.countInvitationUses(code)
		if used >= i.maxUses {
			continue
		}
		suspended := d.suspensionReason(code, now)
		if d.policyAt(now).State == PolicyClosed {
			suspended = cmp.Or(suspended, "registration is closed")
		}
		if d.settings().signOn.IsOn() && i.room == "" {
			suspended = cmp.Or(suspended, "single sign-on is required")
		}
		listed := comms.Invitation{
			ID: invitationID(code), By: i.author, Uses: i.maxUses, Used: used, Expires: i.expires.UnixMilli(),
			Suspended: suspended, External: i.room != "",
		}
		if i.author == viewer {
			listed.Room = i.room
		}
		list = append(list, listed)
	}
	slices.SortFunc(list, func(a, b comms.Invitation) int {
		return cmp.Or(cmp.Compare(a.Expires, b.Expires), cmp.Compare(a.ID, b.ID))
	})
	return list[max(0, len(list)-maxListedInvitations):]
}

// revokeInvitation validates a request to revoke an invitation, and returns the record to store for it. A request
// without a key comes from an operator.
func (d *Directory) revokeInvitation(c comms.ChangeName, _ time.Time) (fact comms.Fact, err error) {
	isOperator := c.Key == "" || d.isOperator(c.User, c.Key)
	if e := d.byFoldedName[Fold(c.User)]; !isOperator && (e.Name != c.User || e.deviceIndex(c.Key) < 0 || e.isBlocked()) {
		return fact, e.rejectionError(c.User)
	}
	for code, i := range d.invitations {
		if invitationID(code) != RevokedID(c) || !isOperator && i.author != c.User {
			continue
		}
		if i.revoked { // A retry after a lost response.
			return fact, nil
		}
		// Older versions ignore the revoked flag, so also leave the invitation with no remaining uses.
		i.revoked, i.maxUses = true, d.countInvitationUses(code)
		return comms.Fact{Key: invitationPrefix + code, Value: i.String()}, nil
	}
	return fact, &comms.Error{Code: comms.CodeBadCode, Message: "no invitation has this ID or code, or you may not revoke the invitation; /invite-code list or px invite list shows the IDs"}
}
