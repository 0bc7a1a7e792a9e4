package app

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/balance"
)

func autoRebalance(value string) comms.ChangeName {
	return comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAutoRebalance, Value: value}
}

// mustChange makes a change through the router r1, and waits until all nodes have read it.
func (c *cluster) mustChange(change comms.ChangeName) {
	c.t.Helper()
	if err := c.members["r1"].changeAccount(c.t.Context(), change); err != nil {
		c.t.Fatalf("%+v: %v", change, err)
	}
	time.Sleep(2 * accountsInterval)
}

// heat sends 40 messages a second to each of four new rooms of a shard, until stop is called.
func (c *cluster) heat(shard string) (stop func()) {
	s := c.connect("ada", "r1")
	drain(s)
	ctx, cancel := context.WithCancel(c.t.Context())
	var wg sync.WaitGroup
	for n, rooms := 0, 0; rooms < 4; n++ {
		room := fmt.Sprint("hot-", n)
		if owner, _ := c.members["r1"].cluster.Table().Owner(membership.Partition(room)); owner.Name != shard {
			continue
		}
		rooms++
		wg.Go(func() {
			err := s.Create(ctx, room, "")
			if err == nil {
				err = s.Join(ctx, room, nil)
			}
			for ; err == nil && ctx.Err() == nil; time.Sleep(25 * time.Millisecond) {
				_, err = s.Post(room, "hot")
			}
			if err != nil {
				c.t.Errorf("#%s: %v", room, err)
			}
		})
	}
	return func() {
		cancel()
		wg.Wait()
	}
}

func TestAutomaticRebalancingWaitsForAStableCluster(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		for _, name := range []string{"s1", "s2", "r1"} {
			c.start(name)
		}
		expect := func(when string, wait time.Duration, want int) {
			t.Helper()
			time.Sleep(wait)
			if got := c.members["r1"].accounts.Pins(); len(got) != want {
				t.Fatalf("%s: got the exceptions %v, want %d", when, got, want)
			}
		}
		expect("at the start", 2*time.Second, 0)
		defer c.heat("s1")()
		expect("by default", 10*time.Second, 0)
		c.mustChange(autoRebalance("5s"))
		for range 4 {
			node := c.start("r2")
			expect("while a node keeps restarting", 2*time.Second, 0)
			node.stop()
			c.seeds = c.seeds[:3]
		}
		expect("in a stable cluster", 20*time.Second, 2)
	})
}

func TestExceptionsAreFenced(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		decider, other := c.start("s1"), c.start("s2")
		router := c.start("r1")
		time.Sleep(2 * time.Second)
		if owner, _ := router.cluster.Table().Owner(membership.Partition(accounts.Room)); owner.Name == "s2" {
			decider, other = other, decider
		}
		rejects := func(from *simulatedNode, partition int, table *membership.Table, want string) {
			t.Helper()
			change := balance.Exception(partition, "s1", "")
			change.Code = balance.Version(table)
			err := (&rebalancer{node: from.node}).Change(t.Context(), change)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		first := router.cluster.Table()
		rejects(decider, 1, first, "automatic rebalancing is off")
		c.mustChange(autoRebalance("1h"))
		rejects(decider, membership.Partitions, first, "requires a partition")
		c.mustChange(comms.ChangeName{User: comms.OperatorUser, Do: comms.PinPartition, Value: "general s2"})
		rejects(decider, 1, first, "table has changed")
		rejects(other, 1, first, "table has changed") // The change must follow the redirect.
		rejects(decider, membership.Partition("general"), router.cluster.Table(), "an operator has pinned")
		p := 0
		for ; len(router.accounts.Pins()) <= balance.MaxExceptions; p++ {
			if p != membership.Partition("general") {
				c.mustChange(balance.Exception(p, decider.cfg.Name, ""))
			}
		}
		rejects(decider, p, router.cluster.Table(), "is full")
	})
}

func TestExceptionFollowsMovePinsAndYieldsToAPin(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		c.start("sa-s1")
		c.start("sb-s1")
		router, p := c.start("r1"), membership.Partition("general")
		time.Sleep(2 * time.Second)
		expect := func(want ...comms.PartitionPin) {
			t.Helper()
			if got := router.accounts.Pins(); !slices.Equal(got, want) {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		c.mustChange(balance.Exception(p, "sa-s1", ""))
		if err := router.MovePins(t.Context(), "sa", "sb"); err != nil {
			t.Fatal(err)
		}
		c.mustChange(comms.ChangeName{User: comms.OperatorUser, Do: comms.PinPartition, Value: "general"})
		expect(comms.PartitionPin{Partition: p, Shard: "sb-s1", Exception: true})
		c.mustChange(comms.ChangeName{User: comms.OperatorUser, Do: comms.PinPartition, Value: "general sb-s1"})
		c.mustChange(balance.Exception(p, "", ""))
		expect(comms.PartitionPin{Partition: p, Shard: "sb-s1", Room: "general"})
	})
}
