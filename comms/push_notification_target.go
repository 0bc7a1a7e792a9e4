package comms

import (
	"net/url"
	"regexp"
	"strings"
)

// Phone is a user's push notification target: an ntfy topic to which px posts mentions and direct messages.
type Phone struct {
	URL  string // topic URL, or "" if disabled; anyone who knows it can read the notifications
	Text bool   // notifications include the message text and private room names
}

// FactPushFailure is the key of a transient event (FactTold) in a user's PersonalRoom. Its value is the reason why
// the user's last push notification failed, or empty once notifications work again. Only shards send it, and it is
// never stored.
const FactPushFailure = "push"

// pushTextOption follows the URL when Phone.Text is set.
const pushTextOption = "text"

// String formats the target for ChangeName and DeviceList: "https://ntfy.sh/topic", optionally followed by " text".
func (p Phone) String() string {
	if p.Text {
		return p.URL + " " + pushTextOption
	}
	return p.URL
}

// Redacted returns the push notification target for display, with the credentials in its URL replaced by asterisks.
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

// topicPath matches the path of an ntfy topic. Users must not be able to make px post to any other path on the host.
var topicPath = regexp.MustCompile(`^/[-_A-Za-z0-9]{1,64}$`)

// ParsePhone parses the format of Phone.String. The error has CodeBadField or CodeTooLong.
func ParsePhone(text string) (Phone, error) {
	address, more, _ := strings.Cut(text, " ")
	u, err := url.Parse(address)
	isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || r == '?' || r == '#' } // ntfy treats a query string as options
	switch {
	case text == "":
		return Phone{}, nil
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Host == "", !topicPath.MatchString(u.EscapedPath()), strings.ContainsFunc(address, isForbidden):
		return Phone{}, errorf(CodeBadField, "%q is not a valid push topic URL; use the form https://ntfy.sh/TOPIC", truncateForError(redactURL(address)))
	case len(address) > MaxDescription:
		return Phone{}, errorf(CodeTooLong, "the push topic URL has %d bytes; %d are allowed", len(address), MaxDescription)
	case more != "" && more != pushTextOption:
		return Phone{}, errorf(CodeBadField, "only the word %q may follow the push topic URL. To use an access token, put it in the URL: https://:TOKEN@ntfy.sh/TOPIC", pushTextOption)
	}
	return Phone{URL: address, Text: more != ""}, nil
}
