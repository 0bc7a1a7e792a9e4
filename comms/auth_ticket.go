package comms

import (
	"strconv"
	"strings"
	"time"
)

// TicketLifetime is how long a ticket is valid, and ClockSkew is the tolerated difference between hosts' clocks.
const (
	TicketLifetime = 10 * time.Minute
	ClockSkew      = 60 * time.Second
)

// Issue signs a ticket of the form "1.role.user.expiry.mac", with the expiry in Unix milliseconds. For AsMember and
// AsOperator, user is the name of the node or operator.
func (k Keys) Issue(role, user string, now time.Time) (ticket string, expires time.Time) {
	expires = now.Add(TicketLifetime).Truncate(time.Millisecond)
	body := "1." + role + "." + user + "." + strconv.FormatInt(expires.UnixMilli(), 10)
	return body + "." + k.mac(body), expires
}

// IssueClient signs a ticket for a user or bot, and returns it as a Ticket event.
func (k Keys) IssueClient(user string, now time.Time) Ticket {
	ticket, expires := k.Issue(AsClient, user, now)
	return Ticket{Ticket: ticket, Expires: expires.UnixMilli()}
}

// IssueOwner is like IssueClient, for a user who authenticated with key. The ticket has the form
// "2.client.user.key.expiry.mac". If key is "", it is the same as IssueClient.
func (k Keys) IssueOwner(user, key string, now time.Time) Ticket {
	if key == "" {
		return k.IssueClient(user, now)
	}
	expires := now.Add(TicketLifetime).UnixMilli()
	body := "2." + AsClient + "." + user + "." + key + "." + strconv.FormatInt(expires, 10)
	return Ticket{Ticket: body + "." + k.mac(body), Expires: expires}
}

// TicketKey returns the public key in a ticket, or "" if it has none. The caller must verify the ticket first.
func TicketKey(ticket string) string {
	if parts := strings.Split(ticket, "."); len(parts) == 6 && parts[0] == "2" {
		return parts[3]
	}
	return ""
}

// Check verifies a ticket for the given role and user. It returns nil or a *Error with CodeBadTicket or CodeExpired.
func (k Keys) Check(ticket, role, user string, now time.Time) error {
	body, mac, _ := cutAtLastDot(ticket)
	parts := strings.Split(body, ".")
	if whole := len(parts) == 4 && parts[0] == "1" || len(parts) == 5 && parts[0] == "2"; !whole {
		return errForged
	}
	expiry, err := strconv.ParseInt(parts[len(parts)-1], 10, 64)
	late := now.Sub(time.UnixMilli(expiry))
	if keys := k.current.Load(); findSigner(keys.accepted, body, mac) == (Signer{}) {
		// The secret may have been rotated while the client was suspended. Report the ticket as expired, so that the
		// client gets a new one from a router. If it were reported as forged, the client would abandon its rooms.
		if role == AsClient && (err == nil && late > ClockSkew || findSigner(keys.former, body, mac) != Signer{}) {
			return errStaleSecret
		}
		return errForged
	}
	if parts[1] != role || parts[2] != user {
		return errorf(CodeBadTicket, "the ticket was issued to %s %q, not to %s %q; request a new ticket from a router", parts[1], parts[2], role, user)
	}
	switch {
	case err != nil:
		return errorf(CodeBadTicket, "the ticket has no expiry; request a new ticket from a router")
	case late <= ClockSkew:
		return nil
	case role == AsClient:
		return errorf(CodeExpired, "the ticket expired %s ago by this node's clock; request a new ticket from a router. If the new ticket is also rejected as expired, synchronize both hosts' clocks", late.Round(time.Second))
	}
	// Nodes and operators issue a new ticket for each connection, so an expired one means clock skew.
	return errorf(CodeExpired, "the clock of %s %q is %s behind this node's: synchronize both hosts' clocks", role, user, (late + TicketLifetime).Round(time.Second))
}

var errForged = errorf(CodeBadTicket, "the ticket was not issued by this cluster; request a new ticket from a router")

func cutAtLastDot(s string) (before, after string, ok bool) {
	i := strings.LastIndexByte(s, '.')
	if i < 0 {
		return s, "", false
	}
	return s[:i], s[i+1:], true
}
