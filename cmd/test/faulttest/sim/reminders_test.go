package sim

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
)

// pushServer collects notifications. It runs outside the bubble, whose clock stands still during a request.
type pushServer struct {
	*httptest.Server
	mu     sync.Mutex
	bodies string
}

func newPushServer(t *testing.T) *pushServer {
	s := &pushServer{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.bodies += string(body) + "\n"
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *pushServer) allowIn(c *cluster) {
	hosts, _ := push.ParseHosts([]string{s.Listener.Addr().String()})
	c.push = push.NewPoster(hosts)
}

func (s *pushServer) count(text string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Count(s.bodies, text)
}

func (s *pushServer) subscribe(w *team, user string) {
	w.device(user).run("/push %s/topic text", s.URL)
	w.await("the test notification", func() bool { return s.count("mentions of "+user) > 0 })
}

// TestReminders sets reminders around the start of summer time, while shards fail and restart and devices come and go. Each
// must come back once, and not early. It takes its seeds like TestAttention.
func TestReminders(t *testing.T) {
	skipIfShortOrRace(t)
	from := envUint(t, "PX_SIM_FROM", 1)
	for i := range envUint(t, "PX_SIM_SEEDS", 1) {
		t.Run(fmt.Sprint(from+i), func(t *testing.T) {
			pushes := newPushServer(t)
			synctest.Test(t, func(t *testing.T) { checkReminders(t, from+i, pushes) })
		})
	}
}

func checkReminders(t *testing.T, seed uint64, pushes *pushServer) {
	change := time.Date(2000, 3, 26, 1, 0, 0, 0, time.UTC) // Berlin's clocks go from 2:00 to 3:00.
	time.Sleep(time.Until(change.Add(-2 * time.Minute)))
	w := newTeam(t, seed, pushes.allowIn)
	pushes.subscribe(w, "ada")
	d := w.device("ada")
	d.run("/set timezone Europe/Berlin")
	w.await("the time zone", func() bool { return d.st.Personal.TimeZone() != "" })

	dueOf, timesBack := map[uint64]time.Time{}, map[uint64]int{}
	for i, when := range []string{"01:59", "03:00", "sun 03:01", "today 03:02", "", "", "", "", "", "", "", ""} {
		seq := d.st.Current().Last + 1
		d.run("task %d.", seq)
		w.await("the message", func() bool { return d.st.Current().Has(seq) })
		dueOf[seq] = change.Add(time.Duration(i-1) * time.Minute)
		if when == "" {
			delay := time.Duration(5+w.rng.IntN(200)) * time.Second
			when, dueOf[seq] = delay.String(), time.Now().Add(delay)
		}
		d.run("/later %s", when)
		w.await("the reminder at "+when, func() bool {
			entry, _ := d.st.Personal.Later(d.st.Active, seq)
			return entry.Due == dueOf[seq].UnixMilli()
		})
	}

	look := func() {
		w.awaitCluster()
		w.pass(30 * time.Second) // A reminder that the user opens first is not pushed.
		d := w.device("ada")
		for _, entry := range d.st.Reminders() {
			if time.Now().Before(dueOf[entry.Seq]) {
				t.Errorf("reminder %d is back before %v", entry.Seq, dueOf[entry.Seq])
			}
			if entry.Stage == later.Pushed {
				timesBack[entry.Seq]++
				d.do(func() { d.OpenAt(entry.Room, entry.Seq, func(string, uint64) {}) })
			}
		}
		w.pass(quietTime / 4)
	}
	for time.Now().Before(change.Add(3 * time.Minute)) {
		switch w.rng.IntN(6) {
		case 0:
			look()
		case 1:
			t.Log("all shards crash")
			for _, p := range w.cluster.living(membership.RoleShard) {
				p.kill()
			}
			w.pass(20 * time.Second)
			w.cluster.restartMissing()
		case 2:
			for _, d := range w.running("") {
				d.stop()
			}
		default:
			w.moveShards()
		}
		w.pass(time.Duration(w.rng.IntN(10_000)) * time.Millisecond)
	}
	look()
	look()
	for seq := range dueOf {
		if pushed := pushes.count(fmt.Sprintf("task %d.", seq)); timesBack[seq] != 1 || pushed != 1 {
			t.Errorf("reminder %d came back %d times and was pushed %d times, want once", seq, timesBack[seq], pushed)
		}
	}
}

func TestReminderStaysUntilItIsOpened(t *testing.T) {
	skipIfShortOrRace(t)
	pushes := newPushServer(t)
	synctest.Test(t, func(t *testing.T) {
		w := newTeam(t, 1, pushes.allowIn)
		pushes.subscribe(w, "ada")
		d := w.device("ada")
		for _, line := range []string{"the task", "/later 20s", "/later"} {
			d.run("%s", line)
			w.pass(3 * time.Second)
		}
		w.await("the push", func() bool { return pushes.count("the task") > 0 })
		w.pass(time.Second)
		if notice := fmt.Sprint(d.st.Notice); !strings.Contains(notice, "reminder in") {
			t.Errorf("the notice is %q, want the reminder", notice)
		}
		d.do(d.ReadAll)
		w.pass(time.Second)
		if len(d.st.Reminders()) != 1 {
			t.Error("marking all rooms as read dismissed the reminder")
		}
	})
}

// countedLog counts the calls that reminders could cause.
type countedLog struct {
	roomlog.Log
	calls atomic.Int64
}

func (l *countedLog) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	l.calls.Add(1)
	return l.Log.Rooms(ctx, partition, after, limit)
}

func (l *countedLog) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	if comms.IsPersonal(room) && room != accounts.Room {
		l.calls.Add(1)
	}
	return l.Log.Head(ctx, partition, room)
}

func (l *countedLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	l.calls.Add(1)
	return l.Log.Append(ctx, partition, epoch, records)
}

func TestPendingRemindersLeaveStorageIdle(t *testing.T) {
	skipIfShortOrRace(t)
	pushes := newPushServer(t)
	synctest.Test(t, func(t *testing.T) {
		log := &countedLog{}
		w := newTeam(t, 1, pushes.allowIn, func(c *cluster) { log.Log, c.sharedLog = c.sharedLog, log })
		pushes.subscribe(w, "ada")
		for _, d := range w.running("") {
			d.stop()
		}
		for user := range 10 {
			storeReminders(t, w.cluster, fmt.Sprint("user", user), 1000)
		}
		time.Sleep(3 * time.Minute) // The cleanup after the start and the last write has then ended.
		before := log.calls.Load()
		time.Sleep(3 * time.Minute)
		if got := log.calls.Load() - before; got != 0 {
			t.Errorf("got %d storage calls, want none", got)
		}
	})
}

func storeReminders(t *testing.T, c *cluster, user string, count uint64) {
	_, key, _ := ed25519.GenerateKey(nil)
	opts := client.Options{Routers: []string{c.current["r1"].addr}, Dial: c.network.Host().Dial, User: user}
	opts.Key, opts.Claim = key, true
	s, err := client.Connect(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	go func() {
		for range s.Events() {
		}
	}()
	_, err = query.PersonalFacts(t.Context(), s)
	for seq := uint64(1); seq <= count && err == nil; seq++ {
		entry := later.Entry{Room: "general", Seq: seq, Due: time.Now().Add(24 * time.Hour).UnixMilli()}
		err = s.SetFact(t.Context(), comms.PersonalRoom(user), comms.Fact{Key: entry.Key(), Value: entry.Value()})
	}
	if err != nil {
		t.Fatal(err)
	}
}
