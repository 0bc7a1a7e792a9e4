package limits

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestBoundsReserveDescriptorsForStorage(t *testing.T) {
	const store = 271 * 8
	for name, c := range map[string]struct{ limit, store, clients, logins int }{
		"a high limit":            {65536, store, 65536 - store - reservedDescriptors, 47430},
		"a low one":               {1024, store, 256, 192},
		"a very low one":          {16, store, 4, 3},
		"none to speak of":        {1, store, 1, 1},
		"a router":                {1024, 0, 1024 - reservedDescriptors, 1024 - reservedDescriptors},
		"a router with a low one": {64, 0, 16, 16},
	} {
		p := connLimitsFor(c.limit, c.store)
		if p.clients != int64(c.clients) || p.logins != int64(c.logins) || p.all <= p.clients || p.all > p.clients+nodeConnections {
			t.Errorf("%s: %d clients, %d logins, %d connections; want %d, %d and some more", name, p.clients, p.logins, p.all, c.clients, c.logins)
		}
	}
}

func TestDescriptorsAreReservedForStorage(t *testing.T) {
	p := newLimiter(1024, 271*8)
	p.open.Store(600)
	if !p.Full() || !p.FullForLogins() {
		t.Error("600 clients leave no place for the store")
	}
}

// The server sends the reason and closes without waiting for a hello. It logs once, and again only after usage has
// dropped to half.
func TestConnectionOverLimitIsRejectedWithReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // virtual time, so that a busy machine cannot delay the read
		var log bytes.Buffer
		logger := slog.New(slog.NewTextHandler(&log, nil))
		p, l := newLimiter(16, 1000), NewPreLogin(4)
		come := func(secure bool) (accepted bool, heard string) {
			ours, theirs := net.Pipe()
			defer ours.Close()
			said := make(chan string)
			go func() {
				b, _ := io.ReadAll(ours)
				said <- string(b)
			}()
			if accepted = p.Accept(theirs, l, secure, logger); accepted {
				theirs.Close()
			}
			return accepted, <-said
		}
		for range p.limits.all {
			if ok, _ := come(false); !ok {
				t.Fatalf("refused with %d connections", p.open.Load())
			}
		}
		for range 2 {
			ok, heard := come(false)
			if lines := strings.Split(heard, "\r\n"); ok || len(lines) != 3 || !strings.Contains(lines[0], `"code":"too_many"`) || lines[1] != `{"_et":"goodbye","reason":"too_many"}` {
				t.Errorf("accepted: %t, received %q", ok, heard)
			}
		}
		if ok, heard := come(true); ok || heard != "" {
			t.Errorf("with TLS: accepted: %t, received %q", ok, heard)
		}
		if n := strings.Count(log.String(), "LimitNOFILE"); n != 1 {
			t.Errorf("logged %d times:\n%s", n, &log)
		}
		for range p.limits.all {
			p.Free(nil)
		}
		for range p.limits.all + 1 {
			come(false)
		}
		if n := strings.Count(log.String(), "LimitNOFILE"); n != 2 || p.open.Load() != p.limits.all {
			t.Errorf("logged %d times, with %d connections at the end:\n%s", n, p.open.Load(), &log)
		}
	})
}

// The connection is not evicted before it has had time to send its hello.
func TestSilentPendingConnectionIsEvictedWhenFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, l := newLimiter(16, 1000), NewPreLogin(4)
		var ended []string
		l.Enter(netip.Addr{}, func(code string) { ended = append(ended, code) })
		p.open.Store(p.limits.clients)
		ours, theirs := net.Pipe()
		defer ours.Close()
		defer theirs.Close()
		if !p.Accept(theirs, l, false, slog.New(slog.DiscardHandler)) || len(ended) != 0 {
			t.Errorf("at once: %v", ended)
		}
		time.Sleep(2 * helloTimeout)
		p.Free(nil)
		if !p.Accept(theirs, l, false, slog.New(slog.DiscardHandler)) || len(ended) != 1 || ended[0] != comms.CodeTooMany {
			t.Errorf("later: %v", ended)
		}
	})
}
