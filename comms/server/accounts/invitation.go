package accounts

import (
	"fmt"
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
	// MaxPlaces is the maximum number of uses of one invitation.
	MaxPlaces = 1000
)

// invitation lets new users register while registration is restricted.
type invitation struct {
	author  string
	maxUses int
	expires time.Time

	revoked bool
}

// invitationPrefix begins the key of an invitation's fact. The hash of the code follows.
const invitationPrefix = "+"

// Tokens in an encoded invitation, in addition to tokenUntil.
const (
	tokenInviter = "by:"
	tokenMaxUses = "places:"

	tokenRevoked = "revoked"
)

// String returns the stored form of the invitation.
func (i invitation) String() string {
	text := fmt.Sprint(tokenInviter, i.author, " ", tokenMaxUses, i.maxUses, " ", tokenUntil, i.expires.UnixMilli())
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
		number, _ := strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: no uses, or expired
		switch kind + ":" {
		case tokenInviter:
			i.author = rest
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
	switch {
	case i.revoked, known && d.suspension(i, now) != "":
		return &comms.Error{Code: comms.CodeBadCode, Message: "this invitation was revoked or suspended; ask for another one"}
	case !known || !d.isLive(i, now):
		return &comms.Error{Code: comms.CodeBadCode, Message: "nobody has this name, and the code is no invitation that is good: one is good for a week. Check both"}
	case d.countUses(code) >= i.maxUses:
		return &comms.Error{Code: comms.CodeBadCode, Message: "this invitation was used; ask for another one"}
	}
	return nil
}

// isLive reports whether an invitation has not ended permanently by expiry, revocation or the deletion of its author.
func (d *Directory) isLive(i invitation, now time.Time) bool {
	return !i.revoked && !now.After(i.expires) && !d.byFolded[Fold(i.author)].Gone
}

// suspension returns why the author of an invitation has no right to it at present, or "". An invitation that only an
// operator could make works only while its author is an operator.
func (d *Directory) suspension(i invitation, now time.Time) string {
	author := d.byFolded[Fold(i.author)]
	switch {
	case i.author == comms.OperatorUser, author.Gone:
		return ""
	case author.isBlocked():
		return "its author is blocked"
	case !author.Operator && (author.age(i.expires.Add(-invitationLifetime)) < invitationLifetime || d.quotaUsed(i.author, now) > invitationQuota):
		return "its author is no longer an operator"
	}
	return ""
}

// quotaUsed returns how much of the weekly quota a user has spent. A revoked invitation counts with the uses that it
// had, and at least as one, so that revoking cannot be used to store invitations without bound.
func (d *Directory) quotaUsed(user string, now time.Time) (count int) {
	for _, i := range d.invitations {
		if i.author == user && now.Before(i.expires) {
			count += max(i.maxUses, 1)
		}
	}
	return count
}

// countUses returns the number of accounts registered with the invitation that has this code hash.
func (d *Directory) countUses(code string) (n int) {
	for _, e := range d.byFolded {
		if e.invitationHash == code {
			n++
		}
	}
	return n
}

// invite validates a new invitation and returns the fact that records it. New accounts cannot invite, or one abuser
// could create an exponentially growing number of accounts.
func (d *Directory) invite(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	e := d.byFolded[Fold(c.User)]
	if c.Key == "" { // Its validity must not depend on the rights of whatever name came with the cluster's secret.
		c.User = comms.OperatorUser
	}
	asOperator := c.Key == "" || d.isOperator(c.User, c.Key)
	switch _, known := d.invitations[c.Code]; {
	case c.Places < 1 || c.Places > MaxPlaces:
		return fact, &comms.Error{Code: comms.CodeBadRange, Message: fmt.Sprintf("an invitation is for 1 to %d people", MaxPlaces)}
	case known: // A retry after a lost response.
		return fact, nil
	case asOperator:
	case e.deviceIndex(c.Key) < 0 || e.Name != c.User || e.isBlocked():
		return fact, e.rejection(c.User)
	case e.age(now) < invitationLifetime:
		return fact, notAllowed("your name is less than a week old, and cannot invite others yet; ask an operator")
	case d.quotaUsed(c.User, now)+c.Places > invitationQuota:
		return fact, &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("you can invite %d people a week; ask an operator for more", invitationQuota)}
	}
	return comms.Fact{Key: invitationPrefix + c.Code, Value: invitation{author: c.User, maxUses: c.Places, expires: now.Add(invitationLifetime)}.String()}, nil
}
