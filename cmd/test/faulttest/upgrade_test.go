package faulttest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestUpgrade replaces each process of the newest release with the current px under load, rolls back and upgrades
// again, following resources/docs/upgrading.md. Some users have released or legacy clients.
func TestUpgrade(t *testing.T) {
	if brief() {
		t.Skip("runs with PX_FAULTS=1")
	}
	upgradeOnEachStore(t, released.Newest())
}

// TestSoakUpgrade is TestUpgrade from the older releases. It finally enables accounts in a cluster of the first one.
func TestSoakUpgrade(t *testing.T) {
	testlevel.Soak(t)
	for _, from := range released.All() {
		if from != released.Newest() {
			upgradeOnEachStore(t, from)
		}
	}
}

func upgradeOnEachStore(t *testing.T, from released.Release) {
	t.Run(from.Number, func(t *testing.T) {
		old, program := released.Px(t, from.Commit), released.Build(t, releasedClientSource)
		for store, servers := range map[string]int{"sqlite": 0, "nats": 3} {
			t.Run(store, func(t *testing.T) {
				t.Parallel()
				upgrade(t, old, program, servers, from)
			})
		}
	})
}

func upgrade(t *testing.T, old, program string, servers int, from released.Release) {
	hasAccounts := from.Number != "0.1.0"
	hasReactions := hasAccounts && from.Number != "0.2.0" // The load's users with accounts require reactions.
	Execute(t, Plan{
		Seed: 1, NATS: servers, Build: func() (string, error) { return old, nil }, SkipLimits: raceEnabled,
		Load:   LoadOptions{Rooms: 9, HotWriters: 6, Guests: true},
		Replay: "PX_FAULTS=1 PX_SOAK=1 go test ./cmd/test/faulttest -v -run " + t.Name(),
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
			if hasAccounts {
				u.useAccounts(ctx)
			}
			if hasReactions {
				u.startAccountLoad(ctx)
			}
			u.replaceShards(ctx, current)
			u.restart(ctx, "upgrade", current, "router")
			u.restart(ctx, "go back:", old, "router")
			u.restart(ctx, "go back:", old, "shard")
			u.restart(ctx, "upgrade", current, "shard")
			if !hasAccounts {
				u.checkAccountsNeedNewRouters(ctx)
			}
			u.restart(ctx, "upgrade", current, "router")
			if !hasAccounts {
				u.step(ctx, "people on", func() error { return u.cluster.command(ctx, "people", u.cluster.storeFlags(), "on") })
				u.useAccounts(ctx)
				u.checkDowngradeIsRejected(ctx, old)
			}
			if !hasReactions {
				u.startAccountLoad(ctx)
			}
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

func (u upgradeRun) checkAccountsNeedNewRouters(ctx context.Context) {
	early := regexp.MustCompile("px: router r[12] runs an older version")
	u.step(ctx, "people on, too early", func() error {
		err := u.cluster.command(ctx, "people", u.cluster.storeFlags(), "on")
		if err == nil || !early.MatchString(err.Error()) {
			return fmt.Errorf("accounts were enabled despite old routers: %v", err)
		}
		return nil
	})
}

// useAccounts registers ada, makes her the owner of a room, and bans eve from it.
func (u upgradeRun) useAccounts(ctx context.Context) {
	u.step(ctx, "names and roles", func() error {
		px, operator := u.cluster.command, u.cluster.operatorFlags()
		return errors.Join(
			px(ctx, "people", []string{"--router", u.cluster.Routers()[0]}, "claim", "ada"),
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

// checkDowngradeIsRejected starts a shard of a release without accounts.
func (u upgradeRun) checkDowngradeIsRejected(ctx context.Context, old string) {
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
}
