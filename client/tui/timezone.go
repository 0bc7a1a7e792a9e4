package tui

import (
	"cmp"
	"context"
	"strings"
	"time"

	"positivity-exchange/client/chat"
)

// Times are shown in the zone of the user's account, if one is set, and otherwise in the zone of the device. Nothing
// here changes time.Local, which all users of an SSH gateway share.

// zones caches the time zones of the full-screen client.
type zones struct {
	name    string         // name of the account's zone
	account *time.Location // nil: none is set, or the name is unknown
	remote  *time.Location // zone of the remote terminal; nil until first used
	system  chat.SystemZone
}

// location returns the zone in which times are shown.
func (a *app) location() *time.Location {
	z := &a.zones
	if name := a.st.Personal.TimeZone(); name != z.name {
		z.name, z.account = name, chat.LoadZone(name)
	}
	switch {
	case z.account != nil:
		return z.account
	case a.opts.Terminal != nil:
		if z.remote == nil {
			z.remote = cmp.Or(chat.LoadZone(strings.TrimPrefix(a.opts.Terminal.Env("TZ"), ":")), time.Local)
		}
		return z.remote
	}
	return z.system.Location()
}

// setZone runs "/set timezone VALUE".
func (a *app) setZone(value string) bool {
	fact, err := chat.ZoneFact(value)
	s := a.session
	switch {
	case err != nil:
		return a.refuse("%v", err)
	case s == nil:
		return a.refuse(noConnection)
	}
	a.effects.Request(func(ctx context.Context) func() {
		notice, err := chat.StoreZone(ctx, s, fact)
		return a.orShowError(err, func() {
			if a.session == s {
				a.st = a.st.WithFact(fact)
				a.Say("%s", notice)
			}
		})
	})
	return true
}
