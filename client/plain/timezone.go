package plain

import (
	"cmp"
	"context"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/resources/zones"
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
		zone := chat.AccountZone(ctx, p.Session)
		return func() {
			if p.zoneKnown = true; zone != nil {
				p.st = p.st.WithFact(comms.Fact{Key: comms.FactTimeZone, Value: zone.String()})
			}
			then()
		}
	})
}

// location returns the zone in which times are printed.
func (p *lineClient) location() *time.Location {
	return cmp.Or(zones.Load(p.st.Personal.TimeZone()), p.Zone, p.systemZone.Location())
}
