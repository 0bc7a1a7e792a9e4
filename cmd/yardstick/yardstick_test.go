package main

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"go.uber.org/goleak"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// natsServer runs a NATS server, which ends with the test.
func natsServer(t *testing.T, opts *server.Options) (addr string) {
	t.Helper()
	opts.Host, opts.Port, opts.NoSigs, opts.NoLog = "127.0.0.1", server.RANDOM_PORT, true, true
	s, err := server.NewServer(opts)
	if err != nil {
		t.Fatal(err)
	}
	go s.Start()
	t.Cleanup(func() {
		s.Shutdown()
		s.WaitForShutdown()
	})
	if !s.ReadyForConnections(time.Minute) {
		t.Fatal("not ready")
	}
	return s.Addr().String()
}

// TestSameLoadOnNATS checks that the generator can load a NATS server, and that its deliveries pass the checks.
func TestSameLoadOnNATS(t *testing.T) {
	addr := natsServer(t, &server.Options{})
	profiles := []string{"small", "fanout", "rooms", "latency", "idle", "churn", "ancestor"}
	for _, name := range testlevel.Size(t, profiles[:1], profiles) {
		t.Run(name, func(t *testing.T) {
			p := mustProfile(name, 300*time.Millisecond)
			p.Sessions, p.Warmup = max(p.Sessions/20, 48), 0
			if p.Ramp > 0 {
				p.Ramp, p.Every = 200*time.Millisecond, 100*time.Millisecond
			}
			opts := stress.Options{DrainTimeout: 2 * time.Minute}
			r, err := stress.Run(t.Context(), nats{addr}, p, opts)
			// On a busy machine, the run may end before any message is sent.
			for tries := 1; err == nil && name != "idle" && r.Sent == 0 && tries < 6; tries++ {
				p.Duration *= 2
				r, err = stress.Run(t.Context(), nats{addr}, p, opts)
			}
			if err != nil {
				t.Fatalf("%v\n%v", err, r.Faults)
			}
			if name != "idle" && (r.Delivered == 0 || r.Acknowledged != r.Sent) {
				t.Errorf("%+v", r.Tally)
			}
		})
	}
}

func TestSameLoadOnJetStream(t *testing.T) {
	for _, streams := range []int{pxStreams, streamPerRoom} {
		addr := natsServer(t, jetStreamOptions(t.TempDir()))
		p := mustProfile("small", 2*time.Minute)
		p.Messages = 500
		r, err := stress.Run(t.Context(), newJetStream([]string{addr}, streams), p, stress.Options{DrainTimeout: 2 * time.Minute})
		if err != nil || r.Sent < 500 || r.Delivered != 5*r.Sent {
			t.Errorf("%d streams: got %+v, %v; want 5 deliveries of each message", streams, r.Tally, err)
		}
	}
}

// TestRatiosPairResultsOfSameRound checks that each px figure is divided by the other target's figure from the same round.
func TestRatiosPairResultsOfSameRound(t *testing.T) {
	var f metrics
	for turn, cpu := range []float64{1, 4, 3} {
		f.addRatios("", map[string]*stress.Result{"px": {CPU: cpu}, "nats": {CPU: float64(turn + 1)}})
	}
	if len(f) != 1 || f[0].name != "px / nats       CPU us/delivery" || !slices.Equal(f[0].values, []float64{1, 2, 1}) {
		t.Errorf("got %+v, want 1, 2 and 1 for the processor time alone: nothing else was measured", f)
	}
	if low, middle, high := minMedianMax([]float64{4, 1, 3, 2}); low != 1 || middle != 2.5 || high != 4 {
		t.Errorf("got %g, %g, %g of 1 to 4", low, middle, high)
	}
}

// TestFillWritesValidStore checks that the data written by fill opens as a valid room log.
func TestFillWritesValidStore(t *testing.T) {
	rooms := []string{"first", "second"}
	content := func(string) (int, func(int) roomlog.Record) {
		return 2500, func(int) roomlog.Record {
			return roomlog.Record{Kind: roomlog.KindMessage, User: "ada", Content: "text"}
		}
	}
	dir, copied := t.TempDir(), t.TempDir()+"/copy"
	if err := fillRooms(t.Context(), dir, rooms, content); err != nil {
		t.Fatal(err)
	}
	if err := copyStore(dir, copied); err != nil {
		t.Fatal(err)
	}
	log, err := app.OpenLog(app.Config{Data: copied})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	ctx := context.Background()
	p := membership.Partition(rooms[1])
	owner, err := log.Owner(ctx, p)
	if err != nil || !owner.Released || owner.Epoch != 1 {
		t.Errorf("owner record %+v, %v", owner, err)
	}
	head, _, err := log.Head(ctx, p, rooms[1])
	if err != nil || head.Seq != 2500 {
		t.Errorf("head %+v, %v", head, err)
	}
	if page, err := log.Read(ctx, p, rooms[1], 1000, 3, 1<<20); err != nil || len(page) != 3 || page[1].Seq != 1001 {
		t.Errorf("got %+v, %v", page, err)
	}
}
