package router

import (
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms/server/limits"
)

// TestFullRouterRefusesNewcomers covers both protocols. Clients that are already logged in stay connected.
func TestFullRouterRefusesNewcomers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.limiter = limits.NewConnLimiter(1 << 30)
		ada := meet(t, r)
		defer ada.nc.Close()
		ada.say(hello)
		ada.hear(`"welcome"`)
		for !r.limiter.FullForLogins() {
			r.limiter.Add()
		}
		for command, want := range map[string][]string{
			hello:                          {`"code":"too_many"`, `{"_et":"goodbye","reason":"too_many"}`},
			`{"_ct":"join_room","r":"go"}`: {`"code":"too_many"`},
		} {
			c := meet(t, r)
			c.hear(`"login_successful"`)
			c.say(command)
			for _, line := range want {
				c.hear(line)
			}
			if line, err := c.in.ReadString('\n'); err == nil {
				t.Errorf("after %s and its refusal: %s", command, strings.TrimSpace(line))
			}
		}
		if n := r.lobby.Rejected(); n != 2 {
			t.Errorf("%d were counted", n)
		}
		ada.say(`{"_ct":"ping","n":7}`)
		ada.hear(`"pong"`)
	})
}
