package stress_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestRealCluster runs smaller versions of the profiles that demand most of a cluster. A test in cmd/test/systemtest runs
// the others.
func TestRealCluster(t *testing.T) {
	t.Parallel()
	up, err := app.NewUp(app.Config{Name: "r1", Data: t.TempDir(), Listen: "127.0.0.1:0", HTTP: "127.0.0.1:0", Gossip: "127.0.0.1:0", Flags: map[string]string{"rate-limit": "off"}}, 3)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		done <- up.Run(ctx)
		cancel() // otherwise Ready would block forever
	}()
	defer func() {
		cancel()
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}()
	if err := up.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	px := stress.NewPx([]string{up.Router.Self().Client}, nil)
	profiles := []string{"churn", "flood", "ancestor"}
	for _, name := range testlevel.Size(t, profiles[:1], profiles) {
		t.Run(name, func(t *testing.T) {
			p, err := stress.Named(name)
			if err != nil {
				t.Fatal(err)
			}
			p.Sessions = max(p.Sessions/20, 48)
			p.Duration, p.Warmup = 500*time.Millisecond, 50*time.Millisecond
			if p.Ramp > 0 {
				p.Ramp, p.Every = 300*time.Millisecond, 200*time.Millisecond
			}
			opts := stress.Options{Flood: px, DrainTimeout: 2 * time.Minute}
			r, err := stress.Run(t.Context(), px, p, opts)
			timeSufficed := func() bool {
				came := r.Arrivals >= int64(p.Sessions) || p.Talk > 0 && r.Arrivals > 0
				return came && r.Sent > 0
			}
			// On a busy machine sessions join late, and a stalled shard loses its rooms.
			for tries := 1; tries < 6 && (errors.Is(err, stress.ErrMoved) || err == nil && !timeSufficed()); tries++ {
				if err == nil {
					p.Duration *= 2
				}
				r, err = stress.Run(t.Context(), px, p, opts)
			}
			if err != nil {
				t.Fatalf("%v\n%v", err, r.Faults)
			}
			if r.Delivered == 0 || r.Acknowledged != r.Sent {
				t.Errorf("%+v", r.Tally)
			}
			if !timeSufficed() {
				t.Errorf("%d of %d sessions joined, and sent %d messages", r.Arrivals, p.Sessions, r.Sent)
			}
		})
	}
}
