package client

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestClockOffsetFollowsTheTicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Session
		for ahead, want := range map[time.Duration]time.Duration{-time.Second: 0, -time.Minute: -time.Minute, time.Hour: time.Hour} {
			s.ticket.setFromRouter("ticket", time.Now().Add(ahead+comms.TicketLifetime).UnixMilli())
			time.Sleep(renewInterval)
			if got := s.ClockOffset(); got != want {
				t.Errorf("the server is %s ahead: got %s, want %s", ahead, got, want)
			}
		}
	})
}
