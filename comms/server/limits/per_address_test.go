package limits

import (
	"bytes"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
)

// remoteAddr returns the remote address of a connection from addr.
func remoteAddr(addr string) net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(addr), 4242))
}

func TestLimitedAddrGroupsAndExemptsAddresses(t *testing.T) {
	p := newLimiter(100, 0)
	p.SetExempt(append(Loopback(), netip.MustParsePrefix("10.0.0.0/8")))
	for remote, want := range map[string]string{
		"127.0.0.1":              "",
		"::1":                    "",
		"::ffff:127.0.0.1":       "",
		"10.7.0.1":               "",
		"203.0.113.7":            "203.0.113.7",
		"::ffff:203.0.113.7":     "203.0.113.7",
		"2001:db8:1:2:3:4:5:6":   "2001:db8:1:2::",
		"2001:db8:1:2:ffff::":    "2001:db8:1:2::",
		"2001:db8:1:3::":         "2001:db8:1:3::",
		"fe80::1:2:3:4%eth0":     "fe80::",
		"::ffff:192.168.255.255": "192.168.255.255",
	} {
		if got := p.CountedAddr(remoteAddr(remote)); got.IsValid() != (want != "") || got.IsValid() && got.String() != want {
			t.Errorf("%s counts as %v, want %q", remote, got, want)
		}
	}
	if got := p.CountedAddr(nil); got.IsValid() {
		t.Errorf("no address counts as %v", got)
	}
}

// Other addresses are unaffected. A fault is reported while the limit is being hit.
func TestConnectionsAreLimitedPerAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newLimiter(100, 0)
		var log bytes.Buffer
		faults := &health.Registry{}
		p.ReportTo(faults, slog.New(slog.NewTextHandler(&log, nil)))
		eve, ada := netip.MustParseAddr("203.0.113.7"), netip.MustParseAddr("203.0.113.8")
		connect := func(addr netip.Addr) string {
			if refused := p.addresses.admitConnection(addr, time.Now()); refused != nil {
				return refused.Message
			}
			return ""
		}
		for i := range maxConnections {
			if why := connect(eve); why != "" {
				t.Fatalf("connection %d: %s", i, why)
			}
		}
		if why := connect(eve); !strings.Contains(why, "your address has reached the limit") {
			t.Errorf("one more: %q", why)
		}
		if why := connect(ada); why != "" {
			t.Errorf("ada: %s", why)
		}
		if faults := faults.Faults(); len(faults) != 1 || !strings.Contains(faults[0].What, eve.String()) || strings.Count(log.String(), "--limit-exempt") != 1 {
			t.Errorf("operators see %+v and the log\n%s", faults, &log)
		}
		p.Free(remoteAddr(eve.String()))
		if why := connect(eve); !strings.Contains(why, "too many new connections") {
			t.Errorf("at once after one has ended: %q", why)
		}
		time.Sleep(time.Second)
		if why := connect(eve); why != "" {
			t.Errorf("a second later: %s", why)
		}
		for range maxConnections {
			p.Free(remoteAddr(eve.String()))
		}
		time.Sleep(2 * faultDuration)
		if faults := faults.Faults(); len(faults) != 0 {
			t.Errorf("later, operators still see %+v", faults)
		}
		connect(ada)
		if n := len(p.addresses.byAddr); n != 1 {
			t.Errorf("%d addresses are known", n)
		}
	})
}

func TestNewRoomsAndNamesAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newLimiter(100, 0)
		eve := Payer{From: remoteAddr("203.0.113.7")}
		for i := range quotaRate.Burst + 10 {
			if err := p.TakeQuota(AccountQuota, eve); err != nil {
				t.Fatalf("name %d: %s", i, err)
			}
			if i < 10 {
				p.RefundQuota(AccountQuota, eve) // the name was already registered
			}
		}
		err := p.TakeQuota(AccountQuota, eve)
		if err == nil || comms.AsError(err).Code != comms.CodeTooMany || !strings.Contains(err.Error(), "100 new names") {
			t.Errorf("one more: %v", err)
		}
		if err := p.TakeQuota(RoomQuota, eve); err != nil {
			t.Errorf("a room: %s", err)
		}
		if err := p.TakeQuota(AccountQuota, Payer{From: remoteAddr("127.0.0.1")}); err != nil {
			t.Errorf("from this machine: %s", err)
		}
		time.Sleep(time.Duration(comms.AsError(err).Retry) * time.Millisecond)
		if err := p.TakeQuota(AccountQuota, eve); err != nil {
			t.Errorf("after the time that the refusal names: %s", err)
		}
	})
}

func TestAccountsHaveTheirOwnQuotas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, office, home := newLimiter(100, 0), remoteAddr("203.0.113.7"), remoteAddr("203.0.113.8")
		for what := range quotaKinds {
			for i := range quotaRate.Burst {
				if err := p.TakeQuota(what, Payer{office, "ada"}); err != nil {
					t.Fatalf("%s, number %d: %s", what, i, err)
				}
			}
			want := "your account has reached the limit of 100 " + what.String()
			if err := p.TakeQuota(what, Payer{home, "ada"}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("at another address: got %v, want %q", err, want)
			}
			if err := p.TakeQuota(what, Payer{office, "bob"}); err != nil {
				t.Errorf("a colleague: %s", err)
			}
		}
		if faults := p.addresses.faults.Faults(); faults != nil {
			t.Errorf("got %v, want no advice to exempt an address", faults)
		}
	})
}

// Only the oldest pending connections from that address are evicted.
func TestPreLoginLimitPerAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewPreLogin(10 * maxPendingPerAddress)
		var expelled []int
		eve, ada := netip.MustParseAddr("203.0.113.7"), netip.MustParseAddr("203.0.113.8")
		adas := l.Enter(ada, func(string) { expelled = append(expelled, -1) })
		var all []*PendingConn
		for i := range maxPendingPerAddress + 3 {
			all = append(all, l.Enter(eve, func(string) { expelled = append(expelled, i) }))
		}
		if !slices.Equal(expelled, []int{0, 1, 2}) || l.Rejected() != 3 {
			t.Errorf("%v had to go, and %d were counted", expelled, l.Rejected())
		}
		for _, s := range append(all, adas) {
			s.Leave()
		}
		if len(l.byAddr) != 0 || l.pending.Len() != 0 {
			t.Errorf("%d addresses and %d pending connections are left", len(l.byAddr), l.pending.Len())
		}
	})
}
