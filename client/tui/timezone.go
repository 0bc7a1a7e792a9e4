package tui

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Times are shown in the zone of the user's account, if one is set, and otherwise in the zone of the device. Nothing
// here changes time.Local, which all users of an SSH gateway share.

// loadZone returns the zone with an IANA name, or nil if there is none.
func loadZone(name string) *time.Location {
	if name == "" || name == "Local" || name == "localtime" { // these would mean the zone of the process
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	return zone
}

// AccountZone returns the time zone of the session's account. It returns nil if none is set or it cannot be read.
func AccountZone(ctx context.Context, s *client.Session) *time.Location {
	if !s.Own() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	facts, err := s.Facts(ctx, comms.PersonalRoom(s.User()))
	if err != nil {
		return nil
	}
	for _, fact := range facts {
		if fact.Key == comms.FactTimeZone {
			return loadZone(fact.Value)
		}
	}
	return nil
}

// systemZoneEvery is the minimum interval between reads of the system's zone file.
const systemZoneEvery = time.Second

// systemZone follows the time zone of this machine. The time package reads it only once.
type systemZone struct {
	file   string // empty: TZ names a zone, which cannot change
	readAt time.Time
	data   []byte         // content of file at the last read
	zone   *time.Location // nil until the file has changed
}

// newSystemZone starts following the zone file that the variable TZ selects.
func newSystemZone() systemZone {
	var z systemZone
	switch tz, isSet := os.LookupEnv("TZ"); {
	case !isSet:
		z.file = "/etc/localtime"
	case strings.HasPrefix(strings.TrimPrefix(tz, ":"), "/"):
		z.file = strings.TrimPrefix(tz, ":")
	default:
		return z
	}
	if data, err := os.ReadFile(z.file); err == nil {
		z.data = data
	}
	return z
}

// location returns the current zone. While the file is missing or incomplete, the previous zone applies.
func (z *systemZone) location() *time.Location {
	if z.file != "" && time.Since(z.readAt) >= systemZoneEvery {
		z.readAt = time.Now()
		if data, err := os.ReadFile(z.file); err == nil && !bytes.Equal(data, z.data) {
			if zone, err := time.LoadLocationFromTZData("Local", data); err == nil {
				z.data, z.zone = data, zone
			}
		}
	}
	return cmp.Or(z.zone, time.Local)
}

// zones caches the time zones of the full-screen client.
type zones struct {
	name    string         // name of the account's zone
	account *time.Location // nil: none is set, or the name is unknown
	system  systemZone
}

// location returns the zone in which times are shown.
func (a *app) location() *time.Location {
	z := &a.zones
	if name := a.st.Personal.TimeZone(); name != z.name {
		z.name, z.account = name, loadZone(name)
	}
	switch {
	case z.account != nil:
		return z.account
	case a.opts.Terminal != nil:
		return a.opts.Terminal.zone
	}
	return z.system.location()
}

// zoneOff is the value of the setting that removes the account's zone.
const zoneOff = "off"

// describeZone returns the line with which /set lists the time zone.
func describeZone(name string) string {
	return "/set timezone " + cmp.Or(name, zoneOff) + " · for your account: a name such as Europe/Berlin, or off (the zone of this device or SSH gateway)"
}

// zoneFact returns the fact that "/set timezone VALUE" stores.
func zoneFact(value string) (comms.Fact, error) {
	fact := comms.Fact{Key: comms.FactTimeZone, Value: strings.Trim(strings.TrimSpace(value), `"`)}
	if fact.Value == zoneOff || fact.Value == "" {
		return comms.Fact{Key: fact.Key}, nil
	}
	if comms.CheckFact(fact) != nil || loadZone(fact.Value) == nil {
		return fact, fmt.Errorf("unknown time zone %q: use a name such as Europe/Berlin, America/New_York or UTC, or off", fact.Value)
	}
	return fact, nil
}

// storeZone stores the zone in the user's account, and returns a notice about the result. For a guest, and on an older
// cluster, the zone applies only to this session.
func storeZone(ctx context.Context, s *client.Session, fact comms.Fact) (notice string, err error) {
	notice = "timezone is " + cmp.Or(fact.Value, zoneOff)
	if !s.Own() {
		return notice + " until you leave", nil
	}
	err = s.SetFact(ctx, comms.PersonalRoom(s.User()), fact)
	if refused := (*client.RefusedError)(nil); errors.As(err, &refused) && refused.Code == comms.CodeBadField {
		return notice + " until you leave: the cluster runs an older version of px, which cannot store it", nil
	}
	return notice + " on all your devices", err
}

// setZone runs "/set timezone VALUE".
func (a *app) setZone(value string) bool {
	fact, err := zoneFact(value)
	s := a.session
	switch {
	case err != nil:
		return a.refuse("%v", err)
	case s == nil:
		return a.refuse(noConnection)
	}
	a.effects.request(func(ctx context.Context) func() {
		notice, err := storeZone(ctx, s, fact)
		return a.orShowError(err, func() {
			if a.session == s {
				a.st = a.st.WithFact(fact)
				a.Say("%s", notice)
			}
		})
	})
	return true
}

// Set shows or changes the time zone, which is the only setting of line mode.
func (p *plainClient) Set(args string) bool {
	name, value, hasValue := strings.Cut(args, " ")
	fact, err := zoneFact(value)
	switch {
	case name != "" && name != comms.FactTimeZone:
		p.Say("/set %s needs the full-screen client; line mode has only /set timezone", name)
		return false
	case !hasValue:
		p.withZone(func() { p.Tell(describeZone(p.st.Personal.TimeZone())) })
		return true
	case err != nil:
		p.Say("%v", err)
		return false
	}
	p.request(func(ctx context.Context) func() {
		notice, err := storeZone(ctx, p.Session, fact)
		return func() {
			if err != nil {
				notice = errorText(err)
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
func (p *plainClient) withZone(then func()) {
	if p.zoneKnown || p.st.Personal.Known || !p.Session.Own() {
		then()
		return
	}
	p.request(func(ctx context.Context) func() {
		zone := AccountZone(ctx, p.Session)
		return func() {
			if p.zoneKnown = true; zone != nil {
				p.st = p.st.WithFact(comms.Fact{Key: comms.FactTimeZone, Value: zone.String()})
			}
			then()
		}
	})
}

// location returns the zone in which times are printed.
func (p *plainClient) location() *time.Location {
	return cmp.Or(loadZone(p.st.Personal.TimeZone()), p.Zone, p.systemZone.location())
}
