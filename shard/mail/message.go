package mail

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/mail"
	"strings"
	"unicode"

	gomail "github.com/wneessen/go-mail"

	"positivity-exchange/comms/server/accounts"
)

// message is an email to one recipient. Its subject and lines may contain text from users.
type message struct {
	to          string
	subject     string
	lines       []string
	unsubscribe string // a URL, or ""
}

// withUnsubscribe returns the message with the link that ends an account's emails.
func (m message) withUnsubscribe(webURL string, account *accounts.Entry) message {
	m.unsubscribe = fmt.Sprintf("%s/unsubscribe/%s/%s", webURL, account.Name, account.UnsubscribeToken())
	m.lines = append(m.lines, "", "To stop these emails, open "+m.unsubscribe)
	return m
}

// build returns the message with its headers. team is the sender's name.
func (m message) build(from, team string) *gomail.Msg {
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.FromMailAddress(&mail.Address{Name: senderName(team), Address: from})
	msg.ToMailAddress(&mail.Address{Address: m.to})
	msg.Subject(headerText(m.subject))
	msg.SetMessageIDWithValue(rand.Text() + from[strings.LastIndex(from, "@"):]) // The default would reveal the host's name.

	msg.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834
	msg.SetGenHeader(gomail.HeaderXAutoResponseSuppress, "All")
	if m.unsubscribe != "" { // RFC 8058
		msg.SetListUnsubscribe(m.unsubscribe)
		msg.SetListUnsubscribePost()
	}
	var body strings.Builder
	for _, line := range m.lines {
		body.WriteString(oneLine(line) + "\n")
	}
	msg.SetBodyString(gomail.TypeTextPlain, body.String())
	return msg
}

// oneLine replaces the characters with which text could begin another line, or reorder what follows it.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, text)
}

// headerText returns text for an unstructured header. The library encodes only text that is not ASCII, so a reader would
// decode ASCII that looks like an encoded word (RFC 2047).
func headerText(text string) string {
	text = oneLine(text)
	if !strings.Contains(text, "=?") {
		return text
	}
	var words []string
	for _, r := range text {
		words = append(words, "=?utf-8?b?"+base64.StdEncoding.EncodeToString([]byte(string(r)))+"?=")
	}
	return strings.Join(words, " ")
}

// senderName returns a team's name for the From header. Some readers decode encoded words even between quotation marks.
func senderName(team string) string {
	return cmp.Or(strings.ReplaceAll(oneLine(team), "=?", "= ?"), "px")
}
