package tui

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// maxInvitationsShown is how many invitations /newcomer list prints.
const maxInvitationsShown = 50

// Revocation returns the change with which a user revokes the invitation that has this ID or code.
func Revocation(user, idOrCode string) comms.ChangeName {
	idOrCode = strings.ToLower(idOrCode)
	change := comms.ChangeName{User: user, Do: comms.RevokeInvitation}
	if len(strings.ReplaceAll(idOrCode, "-", "")) == len("k7m29qxehz3t") { // IDs are shorter. Never send a code in clear text.
		change.Code = comms.HashInvitation(idOrCode)
	} else {
		change.Value = idOrCode
	}
	return change
}

// listInvitations runs /newcomer list.
func (a *app) listInvitations() bool {
	if !a.requireAccount() {
		return false
	}
	s, active := a.session, a.st.Active
	a.effects.Request(func(ctx context.Context) func() {
		list, err := s.Invitations(ctx)
		return a.orShowError(err, func() {
			if len(list) == 0 {
				a.printIn(active, "No invitations are open.")
				return
			}
			for _, i := range list[max(0, len(list)-maxInvitationsShown):] {
				line := fmt.Sprintf("%s by %s, %d of %d used, expires %s", i.ID, i.By, i.Used, i.Uses, a.view().Local(time.UnixMilli(i.Expires)).Format("2006-01-02 15:04"))
				if i.Suspended != "" {
					line += ", suspended: " + i.Suspended
				}
				a.printIn(active, textio.OneLine(line))
			}
			if len(list) > maxInvitationsShown {
				a.printIn(active, fmt.Sprintf("These are the newest of %d; px people invite list prints all.", len(list)))
			}
			a.printIn(active, "/newcomer revoke ID revokes an invitation.")
		})
	})
	return true
}

// revokeInvitation runs /newcomer revoke.
func (a *app) revokeInvitation(idOrCode string) bool {
	if !a.requireAccount() {
		return false
	}
	s := a.session
	a.printResult(func(ctx context.Context) (string, error) {
		return "The invitation is revoked.", s.ChangeName(ctx, Revocation(s.User(), idOrCode))
	})
	return true
}

// Newcomer prints an invitation code, which new users need if registration is by invitation only. It also lists and
// revokes invitations.
func (a *app) Newcomer(args string) bool {
	places, err := strconv.Atoi(cmp.Or(args, "1"))
	words := strings.Fields(args)
	switch s := a.session; {
	case args == "list":
		return a.listInvitations()
	case len(words) == 2 && words[0] == "revoke":
		return a.revokeInvitation(words[1])
	case err != nil || places < 1:
		a.Say("use /newcomer, /newcomer COUNT, /newcomer list or /newcomer revoke ID")
	case s == nil:
		a.Say(noConnection)
	default:
		start := a.accessInfo().WithCode(access.AnyUser)
		a.printResult(func(ctx context.Context) (string, error) {
			code, err := s.NewInvitation(ctx, places)
			if a.becameOperator(ctx, s, err, comms.CodeTooMany) {
				code, err = s.NewInvitation(ctx, places)
			}
			return "New users run " + start + " (then /connect, unless asked for a name) and type a name and this code there: " + code +
				". It is good for a week, and for so many new names: " + strconv.Itoa(places) + ".", err
		})
		return true
	}
	return false
}
