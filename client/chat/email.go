package chat

import (
	"context"
	"errors"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

var errNoEmail = errors.New("this server sends no email")

// RunEmail runs the arguments of /email for all front ends, and returns the user's address afterwards.
func RunEmail(ctx context.Context, s *client.Session, args string) (comms.Email, error) {
	args = strings.Join(strings.Fields(args), " ")
	word, rest := cutWord(args)
	choices := []string{comms.EmailOn, comms.EmailOff, comms.EmailText, comms.EmailNoText, comms.EmailRemove}
	var err error
	switch {
	case args == "":
	case slices.Contains(choices, args):
		err = s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: comms.ConfigureEmail, Value: args})
	case word == "verify" && rest != "":
		err = s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: comms.VerifyEmail, Code: comms.HashDeviceCode(s.User(), rest)})
	case strings.Contains(args, "@"):
		err = s.SendEmail(ctx, comms.NewEmailRequest(comms.SetEmail, s.User(), args))
	default:
		err = errors.New("use /email with an address, verify CODE, text on, text off, on, off or remove")
	}
	list, listErr := s.DeviceList(ctx)
	if err == nil {
		err = listErr
	}
	return list.Email, err
}

// Email runs /email, which changes and prints the user's email address.
func (c *commands) Email(args string) bool {
	if !c.requireAccount() {
		return false
	}
	c.Query(command.QueryOptions{}, func(ctx context.Context, s *client.Session) (command.Lines, error) {
		email, err := RunEmail(ctx, s, args)
		text := describeEmail(email, s.Server().SendsEmail)
		return func(state.State) []string { return []string{textio.OneLine(text)} }, err
	})
	return true
}

// describeEmail describes the user's address, and the next step.
func describeEmail(email comms.Email, isSending bool) string {
	offer := " Emails omit the messages' text and the names of private rooms; /email text on includes them."
	if email.Text {
		offer = " Emails include the messages' text and the names of private rooms; /email text off omits them."
	}
	switch {
	case !isSending && email.Address == "":
		return "This server sends no email."
	case !isSending:
		return "This server sends no email. It has your address " + email.Address + "; /email remove deletes it."
	case email.Address == "":
		return "You have no email address here. To get an email about messages that you have missed, type /email ADDRESS."
	case email.Next != "":
		return email.Next + " replaces " + email.Address + " once you type /email verify CODE, with the code from that mailbox."
	case email.Rejected:
		return "The mail server has rejected " + email.Address + ", so you get no email. Type /email ADDRESS to try again."
	case !email.Verified:
		return email.Address + " is not confirmed yet. Type /email verify CODE with the code from your mailbox, " +
			"or /email ADDRESS for a new code." + offer
	case email.Off:
		return "Emails to " + email.Address + " are off. /email on resumes them, and /email remove deletes the address."
	}
	return "Messages that you have missed are mailed to " + email.Address + "; /email off stops that." + offer
}

// warnOfRejectedEmail tells the user that the address is suspended, unless the client knew that before.
func (c *Controller) warnOfRejectedEmail(before comms.ServerInfo) {
	if c.st.Server.EmailRejected && !before.EmailRejected {
		c.Fail("the mail server has rejected your email address; %s", c.st.Advice("see /email", "see Email in your account"))
	}
}
