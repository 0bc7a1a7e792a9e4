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
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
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
	if err := cmp.Or(err, os.WriteFile(path, []byte(strings.Repeat(rand.Text(), 12_000)), 0o600)); err != nil {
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
	const rooms, messages = 8, 2_000_000
	plan := machinePlan(t, "PX_SOAK")
	plan.Cluster.Args = []string{"--rate-limit", "off"}
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		r.stepWithin(ctx, "fill", 0, func() error {
			var names []string
			for i := range rooms {
				names = append(names, oldRoom(i))
			}
			if _, err := c.OnMachine(ctx, "host1", "user", "register", fileOwner); err != nil {
				return err
			}
			err := onEach(names, func(room string) error { return fillRoom(ctx, c, room, messages/rooms) })
			return errors.Join(err, c.AwaitHealthyStreams(ctx))
		})
		for _, p := range c.Live("up") {
			r.stepWithin(ctx, "restart "+p.Name, machinePlannedLimits.Max, func() error {
				if err := p.Terminate(machineTimeout); err != nil {
					return err
				}
				began := time.Now()
				_, err := c.StartMachine(p.Name)
				t.Logf("%s was ready after %s", p.Name, time.Since(began).Round(time.Millisecond))
				return errors.Join(err, c.AwaitHealthyStreams(ctx))
			})
		}
	}
	Execute(t, plan)
}

// fillRoom creates a room, and pipes messages into px send.
func fillRoom(ctx context.Context, c *Cluster, room string, messages int) error {
	if _, err := c.OnMachine(ctx, "host1", "create", "--user", fileOwner, room); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, c.opts.Binary, "send", "--router", c.Routers()[0], "--room", room, "--timeout", "30m")
	home := filepath.Join(c.opts.Dir, "filler-"+room)
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
	cmd.Stdin = strings.NewReader(strings.Repeat("a line of chat that is about as long as most lines are\n", messages))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("px send: %w: %s", err, out)
	}
	return nil
}

func TestSoakExportReportsADivergedReplica(t *testing.T) {
	testlevel.Soak(t)
	c, _ := startEmptyMachines(t)
	ctx, data := t.Context(), c.dataOf("host2")
	export := func() error {
		_, err := c.OnMachine(ctx, "host1", "export", filepath.Join(t.TempDir(), "rooms.jsonl"))
		return err
	}
	path := filepath.Join(c.opts.Dir, "upload")
	_, err := c.OnAnyMachine(ctx, "user", "register", fileOwner)
	if err := cmp.Or(err, os.WriteFile(path, []byte("text"), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err = c.OnMachine(ctx, "host1", "send", "--user", fileOwner, "--room", fileRoom, "--file", path)
	if err := errors.Join(err, export(), c.AwaitHealthyStreams(ctx), c.Named("host2").Terminate(machineTimeout)); err != nil {
		t.Fatal(err)
	}
	// Without the inventory, nothing but the counts shows the loss, so the machine does not repair itself.
	err = os.Remove(filepath.Join(data, "store", "inventory.json"))
	for path := range messageFiles(data, "*-files") {
		err = errors.Join(err, os.Remove(path))
	}
	_, startErr := c.StartMachine("host2")
	hasDiverged := func(o machine.Overview) bool { return len(o.Divergences()) > 0 }
	if err := errors.Join(err, startErr, c.AwaitMachines(ctx, "diverged replica", hasDiverged)); err != nil {
		t.Fatal(err)
	}
	if err := wantFailure(export(), "have diverged"); err != nil {
		t.Error(err)
	}
}
