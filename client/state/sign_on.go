package state

import (
	"cmp"
	"errors"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/comms/signon"
)

// SignOnExpired reports whether the server waits for the user to sign in at its single sign-on provider.
func (s State) SignOnExpired() bool { return errors.Is(s.signOnErr, client.ErrSignOnExpired) }

// SignOnReminder returns the text that asks the user to renew a sign-in, or "" if that is not due.
func (s State) SignOnReminder() string {
	switch {
	case s.SignOnExpired():
		return markup.Clean(s.signOnErr.Error())
	case s.Server.Unlinked:
		return "link your account before it expires, with a code from /device" + signon.Advice + markup.Clean(s.Server.SignOn)
	case s.Server.SignOnExpires != 0:
		return "your sign-in expires soon" + signon.Advice + markup.Clean(cmp.Or(s.Server.SignOnRenewal, s.Server.SignOn))
	}
	return ""
}
