package chat

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestInvitationFloodAlertsAreBounded(t *testing.T) {
	for senders, want := range map[int]int{1: alertsPerSender, 300: alertsOverall} {
		c, _ := newController(t)
		for i := range 300 {
			sender := fmt.Sprint("eve-", i%senders)
			invitation := client.Message{Room: comms.PersonalRoom("ada"), Record: comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), User: sender, Content: "invites ada"}}
			invitation.Fields = comms.Fact{Key: fmt.Sprintf("%sspam-%d~k3f9q2x7", comms.FactInvited, i), Value: sender}.Fields()
			c.Apply(invitation)
		}
		if got := len(c.invitationAlerts); got != want {
			t.Errorf("%d senders: %d alerts, want %d", senders, got, want)
		}
		if got := c.invitationAlerts.allow("bob", c.opts.Now()); got != (senders == 1) {
			t.Errorf("%d senders: another user's invitation alerts: %t", senders, got)
		}
		if !c.invitationAlerts.allow("eve-0", c.opts.Now().Add(time.Hour)) {
			t.Errorf("%d senders: no alert an hour later", senders)
		}
	}
}
