package machine

import (
	"context"
	"errors"
	"net"
	"testing"
)

func TestDialerUsesTheLastAddressWhileDNSFails(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	fail := func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("DNS is down") }
	d := dialer{resolver: &net.Resolver{PreferGo: true, Dial: fail}}
	d.last.Store("known.test:1", ln.Addr().String())
	for addr, want := range map[string]bool{"known.test:1": true, "unknown.test:1": false} {
		conn, err := d.dial(t.Context(), "tcp", addr)
		if got := err == nil && conn.Close() == nil; got != want {
			t.Errorf("%s: connected: %v (%v), want %v", addr, got, err, want)
		}
	}
}
