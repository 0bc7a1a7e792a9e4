package plain

import (
	"cmp"
	"context"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/comms"
)

// Set shows or changes the time zone, which is the only setting of line mode.
func (p *lineClient) Set(args string) bool {
	name, value, hasValue := strings.Cut(args, " ")
	fact, err := chat.ZoneFact(value)
	switch {
	case name != "" && name != comms.FactTimeZone:
		p.Say("/set %s requires the full-screen client; line mode has only /set timezone", name)
		return false
	case !hasValue:
		p.withZone(func() { p.Tell(chat.DescribeZone(p.st.Personal.TimeZone())) })
		return true
	case err != nil:
		p.Say("%v", err)
		return false
	}
	p.request(func(ctx context.Context) func() {
		notice, err := chat.StoreZone(ctx, p.Session, fact)
		return func() {
			if err != nil {
				notice = chat.ErrorText(err)
			} else {
				p.st, p.zoneKnown = p.st.WithFact(fact), true
			}
			p.Say("%s", notice)
		}
	})
	return true
}

// withZone calls then once the account's zone is known. Scripts do not join the personal room, so the zone is
// requested when it is first needed.
func (p *lineClient) withZone(then func()) {
	if p.zoneKnown || p.st.Personal.Known || !p.Session.Own() {
		then()
		return
	}
	p.request(func(ctx context.Context) func() {
		name, err := chat.AccountZone(ctx, p.Session)
		return func() {
			p.zoneKnown, p.zoneFailed = err == nil, err != nil
			if name != "" {
				p.st = p.st.WithFact(comms.Fact{Key: comms.FactTimeZone, Value: name})
			}
			then()
		}
	})
}

// location returns the zone in which times are printed and entered. It may be timetext.UnknownZone.
func (p *lineClient) location() *time.Location {
	switch name := p.st.Personal.TimeZone(); {
	case name != "":
		return chat.LoadZone(name)
	case p.zoneFailed && !p.zoneKnown && !p.st.Personal.Known: // The account may have another zone than the device.
		return timetext.UnknownZone()
	}
	return cmp.Or(p.Zone, p.systemZone.Location())
}
