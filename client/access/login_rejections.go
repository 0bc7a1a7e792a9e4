package access

import (
	"errors"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Reason returns the comms.Error.Reason of a rejection, or "" if err has none.
func Reason(err error) string {
	var reason, message string
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		reason, message = refused.Reason, refused.Message
	} else if refused, ok := errors.AsType[*comms.Error](err); ok {
		reason, message = refused.Reason, refused.Message
	}
	switch {
	case reason != "":
		return reason
	// Routers before 0.6.0 send no reason, and drop that of a newer shard.
	case strings.HasSuffix(message, "you need an invitation or a device code"),
		strings.HasSuffix(message, "ask for a new invitation or device code"):
		return comms.ReasonPrivate
	case strings.HasSuffix(message, "requires an invitation: ask an existing user for a code"):
		return comms.ReasonInvitation
	case strings.HasPrefix(message, "this server requires single sign-on"):
		return comms.ReasonSignOn
	case strings.HasPrefix(message, "your sign-in has expired"):
		return comms.ReasonExpired
	case strings.HasPrefix(message, "your account must be linked"):
		return comms.ReasonUnlinked
	}
	return ""
}

// RejectionForBrowser returns what a browser shows for a rejection with a known Reason, or else "". The server's own
// text has a link, for which the page has a button, or a team name, which ForBrowser must not change.
func RejectionForBrowser(err error) string {
	switch Reason(err) {
	case comms.ReasonPrivate:
		if login, ok := errors.AsType[*client.LoginError](err); ok {
			return login.Refused.Message
		}
		return err.Error()
	case comms.ReasonInvitation:
		return "this server requires an invitation"
	case comms.ReasonSignOn:
		return "this server requires single sign-on"
	case comms.ReasonExpired:
		return "your sign-in has expired"
	case comms.ReasonUnlinked:
		return "your account must be linked to single sign-on, in a browser that has used it or with a code from an operator"
	}
	return ""
}
