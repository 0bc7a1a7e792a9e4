package faulttest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/released"
)

// TestUpgrade replaces each process of an older px with the current one under load, rolls back, upgrades again and
// then enables accounts, following resources/docs/upgrading.md. Some users have released or legacy clients.
func TestUpgrade(t *testing.T) {
	if brief() {
		t.Skip("runs with PX_FAULTS=1")
	}
	program := released.Build(t, releasedClientSource)
	for _, commit := range []string{released.Commit, "da6bd1e"} {
		t.Run(commit, func(t *testing.T) {
			old := released.Px(t, commit)
			for store, servers := range map[string]int{"sqlite": 0, "nats": 3} {
				t.Run(store, func(t *testing.T) {
					t.Parallel()
					upgrade(t, old, program, servers)
				})
			}
		})
	}
}

func upgrade(t *testing.T, old, program string, servers int) {
	Execute(t, Plan{
		Seed: 1, NATS: servers, Build: func() (string, error) { return old, nil }, SkipLimits: raceEnabled,
		Load:   LoadOptions{Rooms: 9, HotWriters: 6, Guests: true},
		Replay: "PX_FAULTS=1 go test ./cmd/internal/faulttest -v -run " + t.Name(),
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
			u.replaceShards(ctx, current)
			u.restart(ctx, "upgrade", current, "router")
			u.restart(ctx, "go back:", old, "router")
			u.restart(ctx, "go back:", old, "shard")
			u.restart(ctx, "upgrade", current, "shard")
			early := regexp.MustCompile("px: router r[12] runs an older version")
			if err := u.cluster.command(ctx, "people", u.cluster.storeFlags(), "on"); err == nil || !early.MatchString(err.Error()) {
				t.Errorf("accounts were enabled despite old routers: %v", err)
			}
			u.restart(ctx, "upgrade", current, "router")
			u.enableAccounts(ctx, old)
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

// enableAccounts enables accounts, uses them, and checks that a shard of the old version no longer starts.
func (u upgradeRun) enableAccounts(ctx context.Context, old string) {
	u.step(ctx, "people on", func() error { return u.cluster.command(ctx, "people", u.cluster.storeFlags(), "on") })
	u.step(ctx, "names and roles", func() error {
		px, operator := u.cluster.command, u.cluster.operatorFlags()
		talk := []string{"--router", u.cluster.Routers()[0], "--room", "port", "--user", "eve"}
		err := errors.Join(
			px(ctx, "people", talk[:2], "claim", "ada"), px(ctx, "room", operator, "port", "owner", "ada"),
			px(ctx, "send", talk, "hello"), px(ctx, "room", operator, "port", "ban", "eve"))
		if refused := px(ctx, "send", talk, "still here"); refused == nil || !strings.Contains(refused.Error(), "banned") {
			err = errors.Join(err, fmt.Errorf("eve is banned and speaks: %v", refused))
		}
		return errors.Join(err, u.load.startAccountUsers(ctx))
	})
	u.step(ctx, "a downgrade", func() error {
		current := u.cluster.opts.Binary
		defer func() { u.cluster.opts.Binary = current }()
		u.cluster.opts.Binary = old
		_, err := u.cluster.StartShard("old")
		if err == nil || !strings.Contains(err.Error(), ", this program knows 1") && !strings.Contains(err.Error(), "px-schema is ") {
			return fmt.Errorf("a shard of the earlier px is not refused, or without the cause: %v", err)
		}
		return nil
	})
	u.step(ctx, "talk", func() error { sleep(ctx, quietTime); return nil })
}
