package command

import (
	"crypto/rand"
	"regexp"
	"strings"

	"positivity-exchange/client/command/syntax"
)

// A call is an ordinary message with a link, so that every client can show it. This file writes and recognizes it.

const (
	callPrefix = "📞 Join the call: "
	callID     = "{id}" // see comms.ServerInfo.CallURL
)

// runCall implements /call, which posts a link to a new call. The link alone may admit users, so it must be unguessable.
func runCall(p Program, line syntax.Parsed) bool {
	s := p.State()
	switch {
	case line.Args != "": // "/call bob" must not invite the whole room.
		p.Say("/call accepts no arguments; open the room or conversation that you want to call")
		return false
	case s.Server.CallURL == "":
		p.Say("calls require an account, and a link that an operator sets %s", s.Advice("with /admin calls", "under Administration"))
		return false
	}
	link := strings.ReplaceAll(s.Server.CallURL, callID, strings.ToLower(rand.Text()))
	return postTyped(p, newMessage(s.Active, callPrefix+link))
}

// CallLink returns the link of a message that /call has written, and "" for any other text. Any user can imitate the
// words, so the link must fit the operator's template.
func CallLink(template, text string) string {
	link, isCall := strings.CutPrefix(text, callPrefix)
	if !isCall || template == "" {
		return ""
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(template), regexp.QuoteMeta(callID), `[\w-]+`)
	if fits, _ := regexp.MatchString("^"+pattern+"$", link); !fits {
		return ""
	}
	return link
}
