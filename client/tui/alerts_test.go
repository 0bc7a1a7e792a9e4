package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestInvitationFloodAlertsAreBounded(t *testing.T) {
	for senders, want := range map[int]int{1: alertsPerSender, 300: alertsOverall} {
		a, _ := visiting(t, "go", "nowhere:1")
		for i := range 300 {
			sender := fmt.Sprint("eve-", i%senders)
			invitation := said(comms.PersonalRoom("ada"), sender, "invites ada", uint64(i+1))
			invitation.Fields = comms.Fact{Key: fmt.Sprintf("%sspam-%d~k3f9q2x7", comms.FactInvited, i), Value: sender}.Fields()
			a.apply(invitation)
		}
		if got := len(a.invitationAlerts); got != want {
			t.Errorf("%d senders: %d alerts, want %d", senders, got, want)
		}
		if got := a.invitationAlerts.allow("bob", a.opts.Now()); got != (senders == 1) {
			t.Errorf("%d senders: another user's invitation alerts: %t", senders, got)
		}
		if !a.invitationAlerts.allow("eve-0", a.opts.Now().Add(time.Hour)) {
			t.Errorf("%d senders: no alert an hour later", senders)
		}
	}
}

func TestPushFailureIsToldOnce(t *testing.T) {
	a, s := showing(t, 80, 24, chatState())
	defer s.Fini()
	for _, failure := range []string{"push fails", "push fails", "", "push fails"} {
		a.apply(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactPushFailure, Value: failure}})
	}
	a.draw()
	if got := strings.Count(dump(s), "Your push fails."); got != 2 {
		t.Errorf("told %d times, want 2:\n%s", got, dump(s))
	}
}

func TestPushTokenIsNotKeptInInputHistory(t *testing.T) {
	for line, kept := range map[string]bool{"/phone :tk_a@ntfy.sh/t": false, "/phone ntfy.sh/t": true, "mail ada@example.org": true} {
		if got := !hasPushCredentials(line); got != kept {
			t.Errorf("%q is kept: %t, want %t", line, got, kept)
		}
	}
}
