package faulttest

import (
	"context"
	"testing"
	"time"

	"positivity-exchange/cmd/test/released"
)

// TestNewSecret rotates the cluster secret while more than 100 users post, some of them with a released client.
func TestNewSecret(t *testing.T) {
	if brief() {
		t.Skip("runs with PX_FAULTS=1")
	}
	t.Parallel()
	program := released.Build(t, releasedClientSource)
	Execute(t, Plan{
		Seed: 1, Build: px, SkipLimits: raceEnabled, MinMoves: -1,
		Load:   LoadOptions{Rooms: 9, HotWriters: 50, Every: 300 * time.Millisecond},
		Replay: "PX_FAULTS=1 go test ./cmd/test/faulttest -v -run " + t.Name(),
		CustomSteps: func(ctx context.Context, r *run) {
			session, err := r.load.connect(ctx, "observer")
			if err != nil {
				t.Fatal(err)
			}
			defer session.Close()
			discardEvents(session)
			if err := createRoom(ctx, session, "port"); err != nil {
				t.Fatal(err)
			}
			users := startReleasedClients(t, program, r.cluster.Routers(), 100*time.Millisecond, nil)
			for _, step := range []string{"new", "use", "drop", "rotate"} {
				r.step(ctx, step, func() error {
					err := r.cluster.command(ctx, "secret", r.cluster.operatorFlags(), step)
					if err == nil {
						err = r.cluster.readSecret()
					}
					sleep(ctx, quietTime) // give clients time to react
					return err
				})
			}
			users.end(session)
		},
	})
}
