package plain

import (
	"context"

	"positivity-exchange/client/chat"
)

// Schedule runs /schedule. A failure makes a script exit with an error, like a message that was not sent.
func (p *lineClient) Schedule(args string) bool {
	fail := func(err error) {
		p.failed = p.failed || p.Script
		p.Tell(chat.ErrorText(err))
	}
	p.withZone(func() {
		sc := chat.Scheduler{State: p.State(), Zone: p.location(), Clock: "15:04", Effects: &p.effects, Join: p.joinNotes}
		line, err := sc.Parse(args)
		if err != nil {
			fail(err)
			return
		}
		p.request(func(ctx context.Context) func() {
			lines, err := sc.Request(line)(ctx, p.Session)
			return func() {
				if err != nil {
					fail(err)
					return
				}
				for _, text := range lines(p.st) {
					p.Tell(text)
				}
			}
		})
	})
	return true
}

func (p *lineClient) joinNotes(room string) {
	if r := p.st.Room(room); r == nil || !(r.In() || r.Joining) {
		p.st = p.st.WithMembers(room, []string{p.st.User})
		p.joinListedRoom(room, nil)
	}
}
