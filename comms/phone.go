package comms

import (
	"net/url"
	"regexp"
	"strings"
)

// Phone says where somebody's phone hears of mentions, and of what is written to that person alone: px posts there to a
// topic of ntfy.
type Phone struct {
	URL  string // of the topic; "": there is no phone. Whoever knows it reads along
	Text bool   // the phone also hears what was said, and the names of private rooms
}

// FactPushFailure is the key of a FactTold in a PersonalRoom. Its value says why the user's last push notification
// failed, or is empty once that is over. Only shards send it, and it is never stored.
const FactPushFailure = "push"

// withText follows the address of a phone that hears what was said.
const withText = "text"

// String returns the phone as ChangeName and DeviceList have it: "https://ntfy.sh/topic", perhaps with " text" behind it.
func (p Phone) String() string {
	if p.Text {
		return p.URL + " " + withText
	}
	return p.URL
}

// Redacted returns the phone for display, with the credentials in its URL replaced by asterisks.
func (p Phone) Redacted() Phone {
	p.URL = redactURL(p.URL)
	return p
}

// redactURL hides the user information and the query of a URL, either of which can hold an ntfy access token. The URL need
// not be valid.
func redactURL(address string) string {
	if at := strings.LastIndex(address, "@"); at >= 0 {
		start := 0
		if scheme := strings.Index(address[:at], "://"); scheme >= 0 {
			start = scheme + len("://")
		}
		address = address[:start] + "***" + address[at:]
	}
	if before, _, hasQuery := strings.Cut(address, "?"); hasQuery {
		return before + "?***"
	}
	return address
}

// topicPath matches the path of an ntfy topic. A host may have others, which people are not to have px post to.
var topicPath = regexp.MustCompile(`^/[-_A-Za-z0-9]{1,64}$`)

// ParsePhone reads what Phone.String returns. The error has CodeBadField.
func ParsePhone(text string) (Phone, error) {
	address, more, _ := strings.Cut(text, " ")
	u, err := url.Parse(address)
	foreign := func(r rune) bool { return r <= ' ' || r > '~' || r == '?' || r == '#' } // ntfy would take orders behind a ?
	switch {
	case text == "":
		return Phone{}, nil
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Host == "", !topicPath.MatchString(u.EscapedPath()), strings.ContainsFunc(address, foreign):
		return Phone{}, errorf(CodeBadField, "%q is no address of a topic; one is like https://ntfy.sh/TOPIC", clip(redactURL(address)))
	case len(address) > MaxDescription:
		return Phone{}, errorf(CodeTooLong, "the address of the topic has %d bytes; %d are allowed", len(address), MaxDescription)
	case more != "" && more != withText:
		return Phone{}, errorf(CodeBadField, "behind the address of a topic stands %q or nothing; an access token goes into the address: https://:TOKEN@ntfy.sh/TOPIC", withText)
	}
	return Phone{URL: address, Text: more != ""}, nil
}
