package demo

import (
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

const (
	helpRepeatAfter = 12    // messages after which the help may have scrolled off a new user's screen
	maxKnownUsers   = 10000 // maximum number of remembered usernames
)

// commandListener extracts commands from the events of Room. Its zero value is ready to use.
type commandListener struct {
	sinceHelp int             // messages since the help was last posted
	known     map[string]bool // users seen before, who get no greeting when they rejoin after a shard is killed
}

// commandFor returns the command that an event implies. A new user's join counts as a help command, unless the help
// text was posted recently.
func (l *commandListener) commandFor(e client.Event) (c command, ok bool) {
	switch e := e.(type) {
	case client.Message:
		l.sinceHelp++
		if _, isFact := e.Fields.Fact(); !isFact && !e.Mine && e.Kind == comms.KindMessage {
			_, text, _ := e.Answer()
			c, ok = parse(e.User, text)
		}
	case client.Presence:
		c, ok = command{Verb: help}, l.recordUsersReportNew(e.Joined) && l.sinceHelp > helpRepeatAfter
	}
	if ok && c.Verb == help {
		l.sinceHelp = 0
	}
	return c, ok
}

// recordUsersReportNew remembers users and reports whether a real user among them is new.
func (l *commandListener) recordUsersReportNew(users []string) (isNew bool) {
	if l.known == nil || len(l.known) > maxKnownUsers {
		l.known = map[string]bool{HostName: true}
	}
	for _, user := range users {
		isNew = isNew || !l.known[user] && !strings.HasPrefix(user, simulatedPrefix)
		l.known[user] = true
	}
	return isNew
}
