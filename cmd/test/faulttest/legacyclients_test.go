package faulttest

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/comms"
)

// legacyClients is a group of legacy clients that post to a room through the routers. They get a new name on each
// connection and never resend.
type legacyClients struct {
	t    testing.TB
	room string
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu     sync.Mutex
	echoed map[string]int // by user name: the last number that was echoed
}

// startLegacyClients starts four clients, which post until end is called.
func startLegacyClients(t testing.TB, room string, routers []string) *legacyClients {
	ctx, stop := context.WithCancel(t.Context())
	o := &legacyClients{t: t, room: room, stop: stop, echoed: map[string]int{}}
	for i := range 4 {
		o.wg.Go(func() {
			for n := i; ctx.Err() == nil; n++ {
				o.talk(ctx, routers[n%len(routers)])
				sleep(ctx, 100*time.Millisecond)
			}
		})
	}
	return o
}

// talk sends 1, 2, 3 and so on, each after the previous one is echoed, until the connection ends. It also checks the
// other users' numbers for gaps and duplicates.
func (o *legacyClients) talk(ctx context.Context, router string) {
	nc, err := (&net.Dialer{}).DialContext(ctx, "tcp", router)
	if err != nil {
		return // the router is being replaced
	}
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	defer nc.Close()
	conn := comms.NewClientConn(nc)
	e, err := conn.ReadEvent()
	greeting, greeted := e.(comms.LoginSuccessful)
	if err != nil || !greeted || conn.WriteCommand(comms.JoinRoom{Room: o.room}) != nil {
		return
	}
	heard := map[string]int{}
	say := func(n int) error {
		return conn.WriteCommand(comms.SendMessage{Room: o.room, Content: fmt.Sprint(n)})
	}
	for err = say(1); err == nil; {
		if e, err = conn.ReadEvent(); err != nil {
			return
		}
		m, isMessage := e.(comms.UserMessage)
		n, notNumber := strconv.Atoi(m.Content)
		if !isMessage || notNumber != nil {
			continue
		}
		if before, known := heard[m.User]; known && n != before+1 {
			o.t.Errorf("legacy client %s: got from %s number %d after %d", greeting.User, m.User, n, before)
		}
		heard[m.User] = n
		if m.User == greeting.User {
			o.mu.Lock()
			o.echoed[m.User] = n
			o.mu.Unlock()
			sleep(ctx, 50*time.Millisecond)
			err = say(n + 1)
		}
	}
}

// end stops the clients and compares the echoed messages with the stored ones.
func (o *legacyClients) end(session *client.Session) {
	o.t.Helper()
	o.stop()
	o.wg.Wait()
	all, err := simuser.ReadRoom(o.t.Context(), session, o.room)
	if err != nil {
		o.t.Fatal(err)
	}
	stored, total := map[string]int{}, 0
	for _, record := range all {
		if _, one := o.echoed[record.User]; !one {
			continue
		}
		total++
		stored[record.User]++
		if want := fmt.Sprint(stored[record.User]); record.Content != want {
			o.t.Errorf("record %d: %s says %s instead of %s", record.Seq, record.User, record.Content, want)
		}
	}
	for name, n := range o.echoed {
		if stored[name] != n && stored[name] != n+1 { // the last one may not have been echoed
			o.t.Errorf("%s: %d messages were echoed, but %d are stored", name, n, stored[name])
		}
	}
	o.t.Logf("legacy clients made %d connections and sent %d messages", len(o.echoed), total)
}
