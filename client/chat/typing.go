package chat

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	typingInterval = 3 * time.Second // the least time between a client's reports
	typingShownFor = 6 * time.Second
)

// typingReports tracks what this client has reported about its user's typing.
type typingReports struct {
	room, draft string // the active room and its draft, as last seen
	sentAt      time.Time
}

// ReportTyping tells the other users of the active room that the user is typing a message, if it is a direct
// conversation or a group. A front end that keeps its drafts in the state need not call it.
func (c *Controller) ReportTyping() {
	s, r, personal := c.session, c.st.Current(), c.st.Personal
	if s == nil || !r.IsDirect() || !r.In() || c.opts.Now().Sub(c.typing.sentAt) < typingInterval {
		return
	}
	// The user appears offline to ignored users, and to everyone after /presence hide.
	isHidden := personal.Has(comms.Fact{Key: comms.FactHidden, Value: "yes"})
	if !personal.Known || isHidden || slices.ContainsFunc(c.st.Recipients(r.Name), personal.Ignores) || r.Count < 2 {
		return
	}
	c.typing.sentAt = c.opts.Now()
	c.effects.Go(func() {
		ctx, cancel := context.WithTimeout(c.effects.Ctx, typingInterval)
		defer cancel()
		_ = s.Typing(ctx, r.Name) // A late report is useless.
	})
}

// reportDraftChange calls ReportTyping if the user has changed the active room's draft.
func (c *Controller) reportDraftChange() {
	r := c.st.Current()
	draft := r.Draft.String()
	if r.Name == c.typing.room && draft != c.typing.draft && draft != "" && !strings.HasPrefix(draft, "/") {
		c.ReportTyping()
	}
	c.typing.room, c.typing.draft = r.Name, draft
}

// applyTyping starts a user's typing indicator at a report, and ends it at the user's message.
func (c *Controller) applyTyping(e client.Event) {
	switch e := e.(type) {
	case client.FactTold:
		if e.Fact.Key == comms.FactTyping && e.Room == c.st.Active && e.Fact.Value != c.st.User {
			*c.st = c.st.WithTypist(state.Typist{Room: e.Room, User: e.Fact.Value, Until: c.st.Now.Add(typingShownFor)})
			c.effects.After(typingShownFor, func() { *c.st = c.st.WithTypist(state.Typist{}) })
		}
	case client.Message:
		if len(c.st.Typists) > 0 {
			*c.st = c.st.WithTypist(state.Typist{Room: e.Room, User: e.User})
		}
	}
}
