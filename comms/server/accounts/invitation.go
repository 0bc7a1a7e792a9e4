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
	invitedFor = 7 * 24 * time.Hour
	// invitationQuota limits the total uses of one user's unexpired invitations. Operators are exempt.
	maxInvited = 20
	// MaxPlaces is the maximum number of uses of one invitation.
	MaxPlaces = 1000
)

// invitation lets new users register while registration is restricted.
type invitation struct {
	by     string
	places int
	until  time.Time

	revoked bool
}

// invitationPrefix begins the key of an invitation's fact. The hash of the code follows.
const invitationMark = "+"

// Tokens in an encoded invitation, in addition to tokenUntil.
const (
	by     = "by:"
	places = "places:"

	revoked = "revoked"
)

// String returns the stored form of the invitation.
func (i invitation) String() string {
	text := fmt.Sprint(by, i.by, " ", places, i.places, " ", until, i.until.UnixMilli())
	if i.revoked {
		text += " " + revoked
	}
	return text
}

// parseInvitation parses the format of String. Invalid input yields an unusable invitation.
func parseInvitation(text string) (i invitation) {
	for _, word := range strings.Fields(text) {
		i.revoked = i.revoked || word == revoked
		kind, rest, _ := strings.Cut(word, ":")
		number, _ := strconv.ParseInt(rest, 10, 64) //nolint:errcheck // 0: no uses, or expired
		switch kind + ":" {
		case by:
			i.by = rest
		case places:
			i.places = int(number)
		case until:
			i.until = time.UnixMilli(number)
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
	case d.cameBy(code) >= i.places:
		return &comms.Error{Code: comms.CodeBadCode, Message: "this invitation was used; ask for another one"}
	}
	return nil
}

// isLive reports whether an invitation has not ended permanently by expiry, revocation or the deletion of its author.
func (d *Directory) isLive(i invitation, now time.Time) bool {
	return !i.revoked && !now.After(i.until) && !d.byFolded[Fold(i.by)].Gone
}

// suspension returns why the author of an invitation has no right to it at present, or "". An invitation that only an
// operator could make works only while its author is an operator.
func (d *Directory) suspension(i invitation, now time.Time) string {
	author := d.byFolded[Fold(i.by)]
	switch {
	case i.by == comms.OperatorUser, author.Gone:
		return ""
	case author.isBlocked():
		return "its author is blocked"
	case !author.Operator && (author.age(i.until.Add(-invitedFor)) < invitedFor || d.invitedBy(i.by, now) > maxInvited):
		return "its author is no longer an operator"
	}
	return ""
}

// quotaUsed returns how much of the weekly quota a user has spent. A revoked invitation counts with the uses that it
// had, and at least as one, so that revoking cannot be used to store invitations without bound.
func (d *Directory) invitedBy(user string, now time.Time) (count int) {
	for _, i := range d.invitations {
		if i.by == user && now.Before(i.until) {
			count += max(i.places, 1)
		}
	}
	return count
}

// countUses returns the number of accounts registered with the invitation that has this code hash.
func (d *Directory) cameBy(code string) (n int) {
	for _, e := range d.byFolded {
		if e.via == code {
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
	inCharge := c.Key == "" || d.isOperator(c.User, c.Key)
	switch _, known := d.invitations[c.Code]; {
	case c.Places < 1 || c.Places > MaxPlaces:
		return fact, &comms.Error{Code: comms.CodeBadRange, Message: fmt.Sprintf("an invitation is for 1 to %d people", MaxPlaces)}
	case known: // A retry after a lost response.
		return fact, nil
	case inCharge:
	case e.indexOf(c.Key) < 0 || e.Name != c.User || e.isBlocked():
		return fact, e.refuse(c.User)
	case e.age(now) < invitedFor:
		return fact, notAllowed("your name is less than a week old, and cannot invite others yet; ask an operator")
	case d.invitedBy(c.User, now)+c.Places > maxInvited:
		return fact, &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("you can invite %d people a week; ask an operator for more", maxInvited)}
	}
	return comms.Fact{Key: invitationMark + c.Code, Value: invitation{by: c.User, places: c.Places, until: now.Add(invitedFor)}.String()}, nil
}
