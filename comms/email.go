package comms

import (
	"net/mail"
	"strings"
	"unicode"
)

// Account operations that send an email. NewEmailRequest describes how to use them.
const (
	// SetEmail sends a code to the user's new address, in Value. A working address stays until VerifyEmail. Routers
	// accept it from the account's owner.
	SetEmail = "email"
	// EmailFirstCode is like FirstCode, but sends the link to the address from the user's import. Operators may send it.
	EmailFirstCode = "email-first-code"
	// EmailInvitation creates an invitation for one user, and sends it to the address in Value. Operators may send it.
	EmailInvitation = "email-invite"
	// TestEmail sends a test message to the address in Value. It requires the cluster secret.
	TestEmail = "email-test"
)

// Other account operations for email.
const (
	// VerifyEmail confirms the user's address. Code is the HashDeviceCode of the code that SetEmail has sent.
	VerifyEmail = "email-verify"
	// ConfigureEmail applies one of the choices below, in Value. Routers accept it from the account's owner.
	ConfigureEmail = "email-configure"
	// Unsubscribe is like EmailOff. Value is the token from a link in an email. It requires the cluster secret.
	Unsubscribe = "email-unsubscribe"
	// NoteEmailed records that the pending device code, whose hash is Code, was sent by email. Only nodes send it.
	NoteEmailed = "email-sent"
	// SuspendEmail records that the mail server rejects the address in Value. Only nodes send it.
	SuspendEmail = "email-rejected"
)

// Values of a ConfigureEmail.
const (
	EmailOn     = "on"
	EmailOff    = "off"
	EmailText   = "text on"
	EmailNoText = "text off"
	EmailRemove = "remove"
)

// Email is a user's address, with the user's choices. It is zero if the user has no address.
type Email struct {
	Address  string `json:"address,omitempty"`
	Next     string `json:"next,omitempty"`     // replaces a working Address once it is confirmed
	Verified bool   `json:"verified,omitempty"` // otherwise the address gets only its code or link
	Rejected bool   `json:"rejected,omitempty"` // the mail server has rejected the address, which is therefore suspended
	Off      bool   `json:"off,omitempty"`      // the user has unsubscribed
	Text     bool   `json:"text,omitempty"`     // emails include the messages' text and the names of private rooms
}

// NewEmailRequest returns an operation that sends an email. Its Code identifies the request. The response is an Error with
// CodeEmailPending until the mail server has answered; repeat the same operation meanwhile. The server generates the code
// in the email, so the sender of the request never learns it.
func NewEmailRequest(do, user, address string) ChangeName {
	return ChangeName{User: user, Do: do, Value: address, Code: HashInvitation(NewSessionID())}
}

// SendsEmail reports whether a value of ChangeName.Do is an operation for NewEmailRequest.
func SendsEmail(do string) bool {
	return do == SetEmail || do == EmailFirstCode || do == EmailInvitation || do == TestEmail
}

// maxEmailAddress is the limit of RFC 5321, in bytes.
const maxEmailAddress = 254

// CheckEmailAddress returns a *Error unless text is a bare address, without a name, quotation marks or a comment.
func CheckEmailAddress(text string) error {
	isHidden := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }
	parsed, err := mail.ParseAddress(text)
	isBare := err == nil && parsed.Address == text && !strings.ContainsAny(text, "[%!") // These would choose a route.
	if !isBare || len(text) > maxEmailAddress || strings.ContainsFunc(text, isHidden) {
		return errorf(CodeBadField, "an email address must look like ada@example.org")
	}
	return nil
}

// EmailedRoom returns the form of a room's name in the links of an email that must not name private rooms. For a private
// room, that is only the random end of the name, which tells nothing to those who are not members.
func EmailedRoom(room string) (text string, isShortened bool) {
	if _, suffix, hasTitle := strings.Cut(room, privateSeparator); hasTitle {
		return suffix, true
	}
	return room, false
}
