package chat

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// maxInvitationsShown is how many invitations /invite-code list prints.
const maxInvitationsShown = 50

// Revocation returns the change with which a user revokes the invitation that has this ID or code.
func Revocation(user, idOrCode string) comms.ChangeName {
	idOrCode = strings.ToLower(idOrCode)
	change := comms.ChangeName{User: user, Do: comms.RevokeInvitation}
	// The length tells a code from an ID. A code is a secret, so only its hash is sent.
	if len(strings.ReplaceAll(idOrCode, "-", "")) == len("k7m29qxehz3t") {
		change.Code = comms.HashInvitation(idOrCode)
	} else {
		change.Value = idOrCode
	}
	return change
}

// listInvitations runs /invite-code list.
func (c *commands) listInvitations() bool {
	if !c.requireAccount() {
		return false
	}
	s, active := c.session, c.st.Active
	c.effects.Request(func(ctx context.Context) func() {
		list, err := s.Invitations(ctx)
		return c.orShowError(err, func() {
			if len(list) == 0 {
				c.printIn(active, "No active invitations.")
				return
			}
			for _, i := range list[max(0, len(list)-maxInvitationsShown):] {
				c.printIn(active, c.st.ListItem(describeInvitation(*c.st, i, c.Location())))
			}
			if len(list) > maxInvitationsShown {
				c.printIn(active, olderInvitationsText(*c.st, len(list)))
			}
			c.printIn(active, "/invite-code revoke ID revokes an invitation.")
		})
	})
	return true
}

// describeInvitation returns an invitation's line in a list.
func describeInvitation(st state.State, i comms.Invitation, zone *time.Location) string {
	expires := time.UnixMilli(i.Expires).In(zone).Format("2006-01-02 15:04")
	line := fmt.Sprintf("%s created by %s, %d of %d used, expires %s", i.ID, i.By, i.Used, i.Uses, expires)
	if i.External {
		line += ", external"
	}
	if i.Room != "" {
		line += ", for " + st.Label(i.Room)
	}
	if i.Suspended != "" {
		line += ", suspended: " + i.Suspended
	}
	return textio.OneLine(line)
}

// revokeInvitation runs /invite-code revoke.
func (c *commands) revokeInvitation(idOrCode string) bool {
	if !c.requireAccount() {
		return false
	}
	s := c.session
	c.printResult(func(ctx context.Context) (string, error) {
		return "The invitation is revoked.", s.ChangeName(ctx, Revocation(s.User(), idOrCode))
	})
	return true
}

// Newcomer prints an invitation code, which new users need if registration is by invitation only. It also lists and
// revokes invitations. An external invitation leads into the active room.
func (c *commands) Newcomer(args string) bool {
	count, isExternal := strings.CutPrefix(args, "external")
	places, err := strconv.Atoi(cmp.Or(strings.TrimSpace(count), "1"))
	room := c.State().Active
	words := strings.Fields(args)
	switch s := c.session; {
	case args == "list":
		return c.listInvitations()
	case len(words) == 2 && words[0] == "revoke":
		return c.revokeInvitation(words[1])
	case err != nil || places < 1:
		c.Say("usage: /invite-code [COUNT], /invite-code external [COUNT], /invite-code list or /invite-code revoke ID")
	case isExternal && (!comms.IsPrivate(room) || c.st.IsDirect(room)):
		c.Fail("external users can be invited only to a private room; open one first")
	case s == nil:
		c.Fail(noConnection)
	default:
		start := c.accessInfo().WithCode(access.AnyUser)
		create, warning := s.NewInvitation, ""
		if isExternal {
			create = func(ctx context.Context, places int) (string, error) {
				return s.NewExternalInvitation(ctx, room, places)
			}
			warning = state.HistoryWarning("Whoever uses this invitation gets an external account, and") + " "
		}
		c.printResult(func(ctx context.Context) (string, error) {
			code, err := create(ctx, places)
			if c.grantOperatorIfDenied(ctx, s, err, comms.CodeTooMany) {
				code, err = create(ctx, places)
			}
			text := warning + "New users run " + start + " to open the login form (or /connect, if it does not appear). There they enter a username followed by this code: " + code +
				". The code expires in a week. Maximum uses: " + strconv.Itoa(places) + "."
			if err != nil {
				return "", err
			}
			if c.opts.Browser {
				link := access.InvitationLink(c.opts.Web, code)
				return warning + fmt.Sprintf("Send this link to new users: %s It expires in a week. Maximum uses: %d.", link, places), nil
			}
			if web := WebURL(ctx, s, c.opts.Web); web != "" {
				link := access.InvitationLink(web, code)
				text += " They can also run " + access.LinkCommand(link) + " or, in a browser, open " + link
			}
			return text, nil
		})
		return true
	}
	return false
}

// olderInvitationsText follows a list that has only the newest maxInvitationsShown of all invitations.
func olderInvitationsText(st state.State, all int) string {
	return fmt.Sprintf("Older invitations are not shown; %s %d.", st.Advice("px invite list prints all", "there are"), all)
}
