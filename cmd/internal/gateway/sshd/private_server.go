package sshd

import (
	"cmp"
	"errors"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms/signon"
)

// A private server treats every name like an account that belongs to another user, so that its responses do not reveal
// which names exist. It has no guests.

// errNoGuests ends the authentication of a client that has neither an accepted key nor a code.
var errNoGuests = &ssh.BannerError{
	Err:     errors.New("a private server has no guests"),
	Message: "px: this server is private: log in with an SSH key of your account, or offer a new SSH key and enter a code\n",
}

// privateCodePrompt is codePrompt for a private server.
func (a *authAttempt) privateCodePrompt() (text, question string) {
	if link := textio.OneLine(a.known.Server.SignOn); link != "" {
		return "This server requires single sign-on" + signon.DeviceAdvice(link) + ".", "Device code: "
	}
	team := cmp.Or(textio.OneLine(a.known.Server.Name), "This server")
	return team + " is private. An invitation registers the name in your ssh command. " +
		"If you have an account, run /device where you are already logged in.", "Invitation or device code: "
}
