package router

import (
	"testing"

	"positivity-exchange/comms/server/limits"
)

func TestGuestTransfersAreCountedLikeConnections(t *testing.T) {
	r := &Router{limiter: limits.NewConnLimiter(100)}
	owner := func(ip string) string { return (&conn{router: r, userAddr: limits.Address(ip)}).transferOwner() }
	for _, test := range []struct {
		a, b   string
		shared bool
	}{
		{"2001:db8::1", "2001:db8::ffff:2", true},
		{"2001:db8::1", "2001:db8:0:1::1", false},
		{"203.0.113.7", "203.0.113.8", false},
		{"127.0.0.1", "127.0.0.2", false},
	} {
		if shared := owner(test.a) == owner(test.b); shared != test.shared {
			t.Errorf("%s and %s share a limit: %t, want %t", test.a, test.b, shared, test.shared)
		}
	}
}
