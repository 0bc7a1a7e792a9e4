package limits

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestPreLoginEvictsOldestAndIdleConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewPreLogin(3)
		var expelled []string // guarded by l.mu
		enter := func(name string) *PendingConn {
			return l.Enter(netip.Addr{}, func(code string) { expelled = append(expelled, name+" "+code) })
		}
		want := func(when string, names ...string) {
			t.Helper()
			synctest.Wait()
			l.mu.Lock()
			defer l.mu.Unlock()
			slices.Sort(expelled)
			if !slices.Equal(expelled, names) {
				t.Errorf("%s: %v had to go, want %v", when, expelled, names)
			}
			expelled = nil
		}
		a, b := enter("a"), enter("b")
		enter("c")
		want("there is room")
		b.Leave()
		enter("d")
		want("one has said who it is")
		<-time.After(comms.LobbyTimeout / 2)
		enter("e")
		want("there are too many", "a "+comms.CodeTooMany)
		a.Leave()
		b.Leave()
		enter("f")
		want("who is gone leaves again", "c "+comms.CodeTooMany)
		<-time.After(comms.LobbyTimeout * 3 / 4)
		want("nobody says a word", "d "+comms.CodeIdle)
		<-time.After(comms.LobbyTimeout)
		want("nobody ever does", "e "+comms.CodeIdle, "f "+comms.CodeIdle)
	})
}

func TestPreLoginDefaultLimitIsShareOfDescriptors(t *testing.T) {
	if n := NewPreLogin(0).limit; n < 1 || n > maxDescriptors/preLoginShare {
		t.Errorf("room for %d", n)
	}
}
