package demo

import (
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

const (
	helpLasts = 12    // messages, after which a newcomer's screen may not have the help any more
	mostKnown = 10000 // names of people who were there
)

// listener finds commands in the events of the demo's room. Its zero value is ready.
type listener struct {
	sinceHelp int             // messages
	known     map[string]bool // people who were there: after a kill all of them join again
}

// hear returns the command that an event is. A newcomer's arrival asks for the help, unless that was said lately.
func (l *listener) hear(e client.Event) (c command, ok bool) {
	switch e := e.(type) {
	case client.Message:
		l.sinceHelp++
		if _, isFact := e.Fields.Fact(); !isFact && !e.Mine && e.Kind == comms.KindMessage {
			_, text, _ := e.Answer()
			c, ok = parse(e.User, text)
		}
	case client.Presence:
		c, ok = command{Verb: help}, l.meet(e.Joined) && l.sinceHelp > helpLasts
	}
	if ok && c.Verb == help {
		l.sinceHelp = 0
	}
	return c, ok
}

// meet notes people, and reports whether a real one among them is new.
func (l *listener) meet(users []string) (isNew bool) {
	if l.known == nil || len(l.known) > mostKnown {
		l.known = map[string]bool{HostName: true}
	}
	for _, user := range users {
		isNew = isNew || !l.known[user] && !strings.HasPrefix(user, simulatedPrefix)
		l.known[user] = true
	}
	return isNew
}
