package chat

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
)

const (
	// idleConversationAge is how long a conversation stays in the room list after its last record.
	idleConversationAge = 30 * 24 * time.Hour
	// idleCheckDelay is the time between a login and the search for idle conversations, in which the rooms are joined.
	idleCheckDelay = 3 * time.Second
)

// findIdleConversations reads the newest record of each listed conversation, one at a time, and stores which of them
// are old (comms.FactIdle). Later logins, on any device, omit those from the start, and do not read them again.
func (c *Controller) findIdleConversations() {
	s, now := c.session, c.opts.Now()
	candidates := c.st.IdleCandidates()
	if s == nil || len(candidates) == 0 {
		return
	}
	c.effects.Start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, BackgroundTimeout)
		defer cancel()
		found := comms.Marks{}
		for _, room := range candidates {
			page, err := s.History(ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 1})
			isRecent := func(rec comms.Record) bool {
				return now.Add(s.ClockOffset()).Sub(time.UnixMilli(rec.Time)) < idleConversationAge
			}
			if err == nil && page.Head > 0 && !slices.ContainsFunc(page.Records, isRecent) { // After an error, it stays listed.
				found[room] = comms.Mark{Read: page.Head}
			}
		}
		return func() {
			if c.session == s {
				fact := c.st.IdleFact(found)
				*c.st = c.st.WithFact(fact)
				setPersonalFacts(c.st.Personal, []comms.Fact{fact}, c.effects, s)
			}
		}
	})
}
