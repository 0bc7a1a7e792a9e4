package faulttest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/cmd/test/released"
)

// TestUpgrade replaces each process of the newest release with the current px under load, rolls back and upgrades
// again, following resources/docs/upgrading.md. Some users have released or legacy clients.
func TestUpgrade(t *testing.T) {
	if brief() {
		t.Skip("runs with PX_FAULTS=1")
	}
	old, program := released.Px(t, released.Newest().Commit), released.Build(t, releasedClientSource)
	for store, servers := range map[string]int{"sqlite": 0, "nats": 3} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			upgrade(t, old, program, servers)
		})
	}
}

func upgrade(t *testing.T, old, program string, servers int) {
	Execute(t, Plan{
		Seed: 1, NATS: servers, Build: func() (string, error) { return old, nil }, SkipLimits: raceEnabled,
		Load:   LoadOptions{Rooms: 9, HotWriters: 6, Guests: true},
		Replay: "PX_FAULTS=1 go test ./cmd/test/faulttest -v -run " + t.Name(),
		CustomSteps: func(ctx context.Context, r *run) {
			current, err := px()
			if err != nil {
				t.Fatal(err)
			}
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
			legacy := startLegacyClients(t, "port", r.cluster.Routers())
			u := upgradeRun{r}
			u.useAccounts(ctx)
			u.startAccountLoad(ctx)
			u.replaceShards(ctx, current)
			u.restart(ctx, "upgrade", current, "router")
			u.restart(ctx, "go back:", old, "router")
			u.restart(ctx, "go back:", old, "shard")
			u.restart(ctx, "upgrade", current, "shard")
			u.restart(ctx, "upgrade", current, "router")
			u.step(ctx, "the ban holds", func() error { return u.checkBan(ctx) })
			u.step(ctx, "talk", func() error { sleep(ctx, quietTime); return nil })
			legacy.end(session)
			users.end(session)
		},
	})
}

// upgradeRun is a run in which an operator upgrades the cluster.
type upgradeRun struct{ *run }

// replaceShards replaces the shards one at a time, by starting a shard from the binary px and draining an existing
// one.
func (u upgradeRun) replaceShards(ctx context.Context, px string) {
	u.cluster.opts.Binary = px
	for i, before := range u.cluster.Live("shard") {
		name := fmt.Sprint("n", i+1)
		u.step(ctx, name+" for "+before.Name, func() error {
			_, err := u.cluster.StartShard(name)
			before.MayEnd()
			return errors.Join(err, u.cluster.command(ctx, "drain", u.cluster.operatorFlags(), before.Name))
		})
	}
}

// restart gracefully stops each process of a kind, and restarts it under the same name from the binary px.
func (u upgradeRun) restart(ctx context.Context, what, px, kind string) {
	u.cluster.opts.Binary = px
	for _, before := range u.cluster.Live(kind) {
		u.step(ctx, what+" "+before.Name, func() error {
			err := before.Terminate(drainTimeout)
			if err == nil {
				_, err = u.cluster.launch(kind, before.Name)
			}
			return err
		})
	}
}

// useAccounts registers ada, makes her the owner of a room, and bans eve from it.
func (u upgradeRun) useAccounts(ctx context.Context) {
	u.step(ctx, "names and roles", func() error {
		px, operator := u.cluster.command, u.cluster.operatorFlags()
		return errors.Join(
			px(ctx, "user", []string{"--router", u.cluster.Routers()[0]}, "register", "ada"),
			px(ctx, "room", operator, "port", "owner", "ada"),
			u.sendAsEve(ctx, "hello"),
			px(ctx, "room", operator, "port", "ban", "eve"),
			u.checkBan(ctx))
	})
}

func (u upgradeRun) startAccountLoad(ctx context.Context) {
	u.step(ctx, "users with accounts", func() error { return u.load.startAccountUsers(ctx) })
}

func (u upgradeRun) sendAsEve(ctx context.Context, text string) error {
	return u.cluster.command(ctx, "send", []string{"--router", u.cluster.Routers()[0], "--room", "port", "--user", "eve"}, text)
}

func (u upgradeRun) checkBan(ctx context.Context) error {
	return wantFailure(u.sendAsEve(ctx, "still here"), "banned")
}
