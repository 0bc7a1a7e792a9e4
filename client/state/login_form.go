package state

import (
	"errors"
	"regexp"
	"strings"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

// Values of Connect.Field.
const (
	FieldName = iota
	FieldServer
)

// Connect is the state of the login form.
type Connect struct {
	Name   lineedit.Input // user name, device code, or both; see Who
	Router lineedit.Input // router addresses, which the form calls servers

	Field int    // the focused input: FieldName or FieldServer
	Error string // why the last login failed, if it did
	Taken string // the last name rejected as already registered, if any
	// Reason is the comms.Error.Reason of the last login's rejection, if it has one.
	Reason string
	// Known is set if the server claims to belong to a cluster in which the user already has an account. It is the
	// address at which this device has reached that cluster before. The form then asks for confirmation.
	Known  string
	Answer lineedit.Input // what the user has typed in reply to that
	Busy   bool           // a login is in progress
	// Waiting means that no server has responded, and that the login is repeated in the background.
	Waiting bool
}

// Input returns the focused field.
func (c *Connect) Input() *lineedit.Input { return [...]*lineedit.Input{&c.Name, &c.Router}[c.Field] }

// GoTo focuses a field and selects its text, so that typing replaces the previous or rejected value.
func (c *Connect) GoTo(field int) {
	*c.Input() = c.Input().End()
	c.Field = field
	*c.Input() = c.Input().Mark()
}

// Who parses the name field into a user name ("" for a guest) and an optional device code. The field may hold both, as
// in "ada k7m2-9qxe-hz3t", or only the code if a name was just rejected as already registered (see Taken). A device
// code is never accepted as a name, because names are public and the code is secret.
func (c *Connect) Who() (name, code string, err error) {
	text := strings.ToLower(strings.TrimSpace(LinkToCode(c.Name.String()))) // Names are lowercase.
	if after := parseDeviceCode(strings.TrimPrefix(text, c.Taken)); c.Taken != "" && after != "" {
		return c.Taken, after, nil
	}
	name, rest, hasMore := strings.Cut(text, " ")
	switch code = parseDeviceCode(rest); {
	case parseDeviceCode(text) != "":
		return "", "", errors.New("this is a device code; enter your username before it, as in: ada " + text)
	case hasMore && code == "":
		return "", "", errors.New("a username cannot contain spaces; a device code looks like k7m2-9qxe-hz3t")
	case name == "":
		return "", "", nil
	}
	if err := comms.CheckUserName(name); err != nil {
		return "", "", err
	}
	return name, code, nil
}

// linkWithCode matches the links of package access, with any punctuation that was copied along.
var linkWithCode = regexp.MustCompile(`\S*#(?:invite=|setup=|link=[\w-]+\.)([\w-]+)\S*`)

// LinkToCode replaces a device, invitation or setup link in text with its code. Users often have only the link, so
// prompts for a code accept it.
func LinkToCode(text string) string { return linkWithCode.ReplaceAllString(text, "$1") }

// parseDeviceCode returns text as a device code, or "" if it is not one. The groups must be separated by hyphens or
// spaces, because the text could otherwise be a name.
func parseDeviceCode(text string) string {
	if code := strings.Join(strings.Fields(text), "-"); comms.IsDeviceCode(code) {
		return code
	}
	return ""
}
