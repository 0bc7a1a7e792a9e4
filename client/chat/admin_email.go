package chat

import (
	"context"
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// FirstLinkWarning describes what sending first links does.
const FirstLinkWarning = "Each gets a sign-in link at the address from the import, which replaces any earlier link."

// email runs /admin email, which sends an invitation, or the first links of imported users.
func (a Admin) email(ctx context.Context, do, rest string) (r AdminResult, err error) {
	address, confirmed := cutWord(rest)
	if address == "yes" && confirmed != "" { // A browser's form appends the address.
		address, confirmed = confirmed, address
	}
	switch {
	case !a.Session.Server().SendsEmail:
		return r, errNoEmail
	case do == "links" && rest == "":
		if r.Unsent, err = a.Session.UsersAwaitingEmail(ctx); len(r.Unsent) == 0 {
			return AdminResult{Notice: "No imported user is waiting for a link."}, err
		}
		r.Notice = "These users have not signed in yet: " + strings.Join(r.Unsent, ", ") + ". " + FirstLinkWarning +
			" To confirm, use /admin email links yes"
	case do == "links" && rest == "yes":
		return a.emailFirstLinks(ctx)
	case do == "invite" && confirmed == "":
		r.Notice = "This sends an invitation for one user to " + address + ". To confirm, use /admin email invite " + address + " yes"
		err = comms.CheckEmailAddress(address)
	case do == "invite" && confirmed == "yes":
		r.Notice = "The invitation was sent to " + address + "."
		err = a.Session.SendEmail(ctx, comms.NewEmailRequest(comms.EmailInvitation, a.Session.User(), address))
	default:
		err = errAdminUsage
	}
	return r, err
}

func (a Admin) emailFirstLinks(ctx context.Context) (r AdminResult, err error) {
	users, err := a.Session.UsersAwaitingEmail(ctx)
	if err != nil {
		return r, err
	}
	sent, skipped, err := EmailFirstLinks(users, func(request comms.ChangeName) error { return a.Session.SendEmail(ctx, request) })
	if err != nil && sent == 0 {
		return r, err
	}
	notes := append([]string{fmt.Sprintf("Links sent: %d of %d.", sent, len(users))}, skipped...)
	if err != nil {
		notes = append(notes, fmt.Sprintf("Sending has stopped: %v. Repeat this to send the rest.", err))
	}
	return AdminResult{Notice: strings.Join(notes, " ")}, nil
}

// EmailFirstLinks sends a comms.EmailFirstCode for each user. skipped explains the failures that concern only one user. Any
// other failure ends the run, and is returned.
func EmailFirstLinks(users []string, send func(comms.ChangeName) error) (sent int, skipped []string, err error) {
	for _, user := range users {
		err := send(comms.NewEmailRequest(comms.EmailFirstCode, user, ""))
		code := client.ErrorCode(err)
		switch {
		case err == nil:
			sent++
		case code == comms.CodeBadField, code == comms.CodeNotAllowed, code == comms.CodeTooMany, code == comms.CodeNameBlocked:
			skipped = append(skipped, fmt.Sprintf("No link for %s: %v.", user, err))
		default:
			return sent, skipped, err
		}
	}
	return sent, skipped, nil
}
