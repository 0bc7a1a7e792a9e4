package router

import (
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms/server/limits"
)

// TestFullRouterRejectsNewLogins covers both protocols. Clients that are already logged in stay connected.
func TestFullRouterRejectsNewLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.limiter = limits.NewConnLimiter(1 << 30)
		ada := dialPipe(t, r)
		defer ada.nc.Close()
		ada.send(hello)
		ada.expect(`"welcome"`)
		for !r.limiter.FullForLogins() {
			r.limiter.Add()
		}
		for command, want := range map[string][]string{
			hello:                          {`"code":"too_many"`, `{"_et":"goodbye","reason":"too_many"}`},
			`{"_ct":"join_room","r":"go"}`: {`"code":"too_many"`},
		} {
			c := dialPipe(t, r)
			c.expect(`"login_successful"`)
			c.send(command)
			for _, line := range want {
				c.expect(line)
			}
			if line, err := c.in.ReadString('\n'); err == nil {
				t.Errorf("after %s and its refusal: %s", command, strings.TrimSpace(line))
			}
		}
		if n := r.preLogin.Rejected(); n != 2 {
			t.Errorf("got %d rejected connections, want 2", n)
		}
		ada.send(`{"_ct":"ping","n":7}`)
		ada.expect(`"pong"`)
	})
}
