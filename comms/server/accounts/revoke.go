package accounts

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// maxListed limits the length of an invitation list, so that it fits in comms.MaxEventFrame.
const maxListed = 5000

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

// Invitations lists the unexpired invitations that have uses left, oldest first: those of one author, or all if author is "".
func (d *Directory) Invitations(author string, now time.Time) []comms.Invitation {
	d.mu.RLock()
	defer d.mu.RUnlock()
	used := map[string]int{}
	for _, e := range d.byFolded {
		used[e.invitationHash]++
	}
	list := []comms.Invitation{}
	for code, i := range d.invitations {
		if author != "" && i.author != author || !d.isLive(i, now) || used[code] >= i.maxUses {
			continue
		}
		suspended := d.suspension(i, now)
		if d.policyAt(now).State == DoorShut {
			suspended = cmp.Or(suspended, "registration is closed")
		}
		list = append(list, comms.Invitation{ID: invitationID(code), By: i.author, Uses: i.maxUses, Used: used[code], Expires: i.expires.UnixMilli(), Suspended: suspended})
	}
	slices.SortFunc(list, func(a, b comms.Invitation) int {
		return cmp.Or(cmp.Compare(a.Expires, b.Expires), cmp.Compare(a.ID, b.ID))
	})
	return list[max(0, len(list)-maxListed):]
}

// revokeInvitation validates a comms.RevokeInvitation and returns the fact that records it. A request without a key
// comes from an operator.
func (d *Directory) revokeInvitation(c comms.ChangeName) (fact comms.Fact, err error) {
	isOperator := c.Key == "" || d.isOperator(c.User, c.Key)
	if e := d.byFolded[Fold(c.User)]; !isOperator && (e.Name != c.User || e.deviceIndex(c.Key) < 0 || e.isBlocked()) {
		return fact, e.rejection(c.User)
	}
	for code, i := range d.invitations {
		if invitationID(code) != RevokedID(c) || !isOperator && i.author != c.User {
			continue
		}
		if i.revoked { // A retry after a lost response.
			return fact, nil
		}
		// Older versions ignore the flag, and see an invitation without uses left.
		i.revoked, i.maxUses = true, d.countUses(code)
		return comms.Fact{Key: invitationPrefix + code, Value: i.String()}, nil
	}
	return fact, &comms.Error{Code: comms.CodeBadCode, Message: "no invitation that you may revoke has this ID or code; list the invitations to find the ID"}
}
