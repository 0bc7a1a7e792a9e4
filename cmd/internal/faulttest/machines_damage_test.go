package faulttest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/resources/testlevel"
)

func TestSoakMachinesRepairDamagedDisks(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.Phases = SequentialSchedule(plan.Seed, slices.Repeat([]string{"machine-damage"}, 9)...)
	Execute(t, plan)
}

func TestSoakPinsFollowARepairedMachine(t *testing.T) {
	testlevel.Soak(t)
	c, _ := startEmptyMachines(t)
	ctx := t.Context()
	name, err := c.MachineName("host2")
	if err == nil {
		_, err = c.OnAnyMachine(ctx, "room", "general", "move", name+"-s1")
	}
	if err := errors.Join(err, c.Named("host2").Terminate(machineTimeout)); err != nil {
		t.Fatal(err)
	}
	_, _, err = damageMessageFile(c.dataOf("host2"), "delete", 0, 0)
	_, startErr := c.StartMachine("host2")
	repaired, nameErr := c.MachineName("host2")
	if err := errors.Join(err, startErr, nameErr); err != nil || repaired == name {
		t.Fatalf("machine %s was not repaired: %v", name, err)
	}
	var where string
	err = waitFor(ctx, machineTimeout, "pin to "+repaired, func() bool {
		where, _ = c.OnAnyMachine(ctx, "where", "general")
		return strings.Contains(where, "served by "+repaired) && strings.Contains(where, "pinned to "+repaired)
	})
	if err != nil {
		t.Errorf("%v: %s", err, where)
	}
}

// TestSoakMachinesKilledDuringDeletionsNeedNoRepair covers the case that looks most like damage: files have vanished, and
// the replicas have applied different numbers of deletions.
func TestSoakMachinesKilledDuringDeletionsNeedNoRepair(t *testing.T) {
	testlevel.Soak(t)
	const kills, comparisonTime = 200, 10 * time.Second
	c, _ := startEmptyMachines(t)
	ctx, path := t.Context(), filepath.Join(c.opts.Dir, "upload")
	_, err := c.OnAnyMachine(ctx, "user", "register", fileOwner)
	if err := cmp.Or(err, os.WriteFile(path, []byte(strings.Repeat(rand.Text(), 50_000)), 0o600)); err != nil {
		t.Fatal(err)
	}
	var deleted atomic.Int64
	for i := 1; i <= kills; i++ {
		deleting, cancel := context.WithCancel(ctx)
		var users sync.WaitGroup
		users.Go(func() {
			for deleting.Err() == nil {
				if shareAndDelete(deleting, c, path) == nil {
					deleted.Add(1)
				}
			}
		})
		before := deleted.Load()
		err := waitFor(ctx, machineTimeout, "deleted file", func() bool { return deleted.Load() > before })
		sleep(ctx, mathrand.N(1500*time.Millisecond))
		var kills sync.WaitGroup
		for _, p := range c.Live("up") {
			kills.Go(p.Kill)
		}
		kills.Wait()
		cancel()
		users.Wait()
		if err == nil {
			_, err = c.restartMachines()
		}
		if i%10 == 0 {
			sleep(ctx, comparisonTime) // A difference would last, so it is enough to look for one now and then.
			t.Logf("%d kills, %d deleted files", i, deleted.Load())
		}
		if err := errors.Join(err, c.AwaitHealthyStreams(ctx), c.checkNoFalseAlarm()); err != nil {
			for _, p := range c.Live("up") {
				t.Logf("%s:\n%s", p.Name, p.Logged())
			}
			t.Fatalf("after %d kills: %v", i, err)
		}
	}
}

func shareAndDelete(ctx context.Context, c *Cluster, path string) error {
	var sent struct{ Seq uint64 }
	out, err := c.OnMachine(ctx, "host1", "send", "--user", fileOwner, "--room", fileRoom, "--json", "--file", path)
	if err := cmp.Or(err, json.Unmarshal([]byte(out), &sent)); err != nil {
		return err
	}
	_, err = c.OnMachine(ctx, "host1", "delete", "--user", fileOwner, fileRoom, fmt.Sprint(sent.Seq))
	return err
}

// TestSoakMachinesRestartUnnoticedWithMuchData shows that the other machines serve the rooms while one checks its replicas.
func TestSoakMachinesRestartUnnoticedWithMuchData(t *testing.T) {
	testlevel.Soak(t)
	runMigration(t, machinePlan(t, "PX_SOAK"), 2_000_000, func(ctx context.Context, m migrationRun) {
		c := m.cluster
		m.stepWithin(ctx, "grow to three", 0, func() error {
			return errors.Join(c.JoinMachines(ctx, []string{"host2", "host3"}),
				awaitLogged(ctx, c.Named("host1"), "the migration is complete"), c.AwaitHealthyStreams(ctx))
		})
		for _, host := range []string{"host2", "host3", "host1"} {
			m.stepWithin(ctx, "restart "+host, machinePlannedLimits.Max, func() error {
				if err := c.Named(host).Terminate(machineTimeout); err != nil {
					return err
				}
				began := time.Now()
				_, err := c.StartMachine(host)
				t.Logf("%s was ready after %s", host, time.Since(began).Round(time.Millisecond))
				return errors.Join(err, c.AwaitHealthyStreams(ctx))
			})
		}
	})
}
