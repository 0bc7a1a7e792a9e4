package chat

import (
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
)

func TestUnreadMarkEndsOnlyByTheUsersAction(t *testing.T) {
	restart := func(room string, isResumed bool) func(a *frontEnd) {
		return func(a *frontEnd) {
			a.opts.Room, a.opts.RoomIsResumed = room, isResumed
			a.st.Personal = a.st.Personal.Remembered()
			a.openInitialRoom()
			a.loadPersonalRoom()
		}
	}
	send := func(isNew bool) func(a *frontEnd) {
		return func(a *frontEnd) {
			a.Send(Outgoing{Room: "go", Line: "on it", ID: comms.NewIDSource().Next(), IsNew: isNew}, a)
		}
	}
	for name, c := range map[string]struct {
		event func(a *frontEnd)
		ends  bool
	}{
		"the account's settings are loaded again": {event: func(a *frontEnd) { a.loadPersonalRoom() }},
		"a page reconnects":                       {event: restart("go", true)},
		"a terminal restores its last room":       {event: restart("", false)},
		"a page repeats an earlier message":       {event: send(false)},
		"the client falls back to the room": {event: func(a *frontEnd) {
			a.st = a.st.Open("nowhere").Forget("nowhere")
		}},
		"a client is started in the room": {restart("go", false), true},
		"the user opens the room":         {func(a *frontEnd) { a.Open("go") }, true},
		"the user posts in a terminal":    {func(a *frontEnd) { a.typed("on it\n") }, true},
		"the user posts in a page":        {send(true), true},
		"the user opens the room during the login": {func(a *frontEnd) {
			restart("", false)(a)
			a.Open("go")
		}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, a, _ := newAccountFrontEnd(t)
			a.Apply(testMessage("go", "bob", "ada: renew the certificate", 1))
			a.display()
			a.typed("/unread #1\n")
			a.settle()
			f.Known = []comms.Fact{{Key: comms.FactUnread + "go", Value: "0"}}
			c.event(a)
			a.settle()
			a.display()
			if isMarked := a.st.Personal.LeavesUnread("go"); isMarked == c.ends {
				t.Errorf("%s: the room is marked as unread: %t, want %t", name, isMarked, !c.ends)
			}
		})
	}
}
