package faulttest

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// agedMessages is the length of each aged room. Together they fill several blocks of each stream, which is more than px lets
// a rollup cover.
const agedRooms, agedMessages = 64, 1400

const recordStreams, readCacheDir = 8, "store/check/read-cache"

func TestSoakAgedMachinesWithRandomFaults(t *testing.T) {
	testlevel.Soak(t)
	ageAndInjectFaults(t, machinePlan(t, "PX_SOAK"))
}

// With five machines and three replicas, each machine reads some streams from the caches of others.
func TestSoakFiveAgedMachinesWithRandomFaults(t *testing.T) {
	testlevel.Soak(t)
	ageAndInjectFaults(t, fiveMachinePlan(t, 0))
}

// ageAndInjectFaults injects faults for PX_FAULT_MINUTES, by default 20. PX_FAULT_SEED selects another schedule.
func ageAndInjectFaults(t *testing.T, plan Plan) {
	length := 20 * time.Minute
	if minutes, err := strconv.ParseFloat(os.Getenv("PX_FAULT_MINUTES"), 64); err == nil {
		length = time.Duration(minutes * float64(time.Minute))
	}
	if seed, err := strconv.ParseUint(os.Getenv("PX_FAULT_SEED"), 10, 64); err == nil {
		plan.Seed = seed
	}
	plan.Build = pxWithClock
	executeAged(t, plan, agedRooms, func(ctx context.Context, r *run) {
		for seed, start := plan.Seed, time.Now(); time.Since(start) < length; seed++ {
			for _, phase := range RandomSchedule(seed, MachineNemeses(), 2*time.Minute) {
				if time.Since(start) < length {
					r.phase(ctx, phase)
				}
			}
		}
		r.stepWithin(ctx, "caches", 0, func() error { return awaitCachesBesideReplicas(ctx, r.cluster) })
	})
}

// TestSoakFiveMachinesUpgradeAndRollBack starts with the newest release, and restarts one machine at a time.
func TestSoakFiveMachinesUpgradeAndRollBack(t *testing.T) {
	testlevel.Soak(t)
	plan, old := fiveMachinePlan(t, 0), released.Px(t, released.Newest().Commit)
	current, err := px()
	if err != nil {
		t.Fatal(err)
	}
	plan.Build = func() (string, error) { return old, nil }
	executeAged(t, plan, recordStreams, func(ctx context.Context, r *run) {
		c := r.cluster
		restartEach := func(what, binary string) {
			c.opts.Binary = binary
			for i := range c.opts.Machines {
				r.stepWithin(ctx, what+" "+hostName(i), machinePlannedLimits.Max, func() error {
					return errors.Join(c.Named(hostName(i)).Terminate(machineTimeout), startHosts(ctx, c, hostName(i)))
				})
			}
		}
		restartEach("upgrade", current)
		r.stepWithin(ctx, "caches", 0, func() error {
			return cmp.Or(awaitCachesBesideReplicas(ctx, c), awaitErasure(ctx, r, nil))
		})
		restartEach("roll back", old)
	})
}

// executeAged fills some rooms, and calls disrupt. It then checks the rooms, and that their deleted text is erased.
func executeAged(t *testing.T, plan Plan, roomCount int, disrupt func(context.Context, *run)) {
	plan.Load, plan.Cluster.Args = minimalLoad, []string{"--rate-limit", "off"}
	plan.CustomSteps = func(ctx context.Context, r *run) {
		r.stepWithin(ctx, "balance", 0, func() error {
			return r.cluster.AwaitMachines(ctx, "balance", isBalanced(plan.Cluster.Machines))
		})
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		s, err := client.Connect(ctx, client.Options{Routers: r.load.routers, User: "elder", Key: key, Claim: true, EventBuffer: -1})
		if err != nil {
			t.Error(err)
			return
		}
		defer s.Close()
		busy := append(r.load.Rooms(), editRoom)
		for _, test := range r.load.accessTests {
			busy = append(busy, test.room)
		}
		rooms := idleRoomsOfAllStreams(busy, roomCount)
		r.stepWithin(ctx, "age", 0, func() error { return onEach(rooms, func(room string) error { return ageRoom(ctx, s, room) }) })
		disrupt(ctx, r)
		r.stepWithin(ctx, "erase", 0, func() error {
			err := onEach(rooms, func(room string) error { return checkAndDeleteOldest(ctx, s, room) })
			return cmp.Or(err, awaitErasure(ctx, r, map[string]bool{"aged-0.": true}))
		})
	}
	Execute(t, plan)
}

// idleRoomsOfAllStreams returns rooms outside the partitions of the busy ones, where erasure would wait for hours.
func idleRoomsOfAllStreams(busy []string, count int) (rooms []string) {
	for i := 0; len(rooms) < count; i++ {
		partition := membership.Partition(oldRoom(i))
		isTaken := slices.ContainsFunc(slices.Concat(busy, rooms), func(room string) bool { return membership.Partition(room) == partition })
		if partition%recordStreams == len(rooms)%recordStreams && !isTaken {
			rooms = append(rooms, oldRoom(i))
		}
	}
	return rooms
}

func agedText(room string, n int) string { return fmt.Sprintf("aged-%d.%600s", n, room) }

func ageRoom(ctx context.Context, s *client.Session, room string) error {
	err := cmp.Or(createRoom(ctx, s, room), s.Join(ctx, room, nil))
	for n := 0; n < agedMessages && err == nil; n++ {
		_, err = s.Send(ctx, room, agedText(room, n))
	}
	return cmp.Or(err, s.Leave(ctx, room))
}

func checkAndDeleteOldest(ctx context.Context, s *client.Session, room string) error {
	records, err := simuser.ReadRoom(ctx, s, room)
	if err != nil {
		return err
	}
	var want []string
	for n := range agedMessages {
		want = append(want, agedText(room, n))
	}
	records = records[max(len(records)-agedMessages, 0):]
	if !slices.EqualFunc(records, want, func(r comms.Record, text string) bool { return r.Content == text }) {
		return fmt.Errorf("#%s has other messages than before the faults", room)
	}
	return s.Delete(ctx, room, records[0].Seq)
}

// awaitCachesBesideReplicas waits until each machine keeps a read cache of exactly the streams that it replicates.
func awaitCachesBesideReplicas(ctx context.Context, c *Cluster) error {
	streamsIn := func(host, pattern string) (streams []string) {
		paths, _ := filepath.Glob(filepath.Join(c.dataOf(host), pattern)) // The patterns are valid.
		for _, path := range paths {
			streams = append(streams, strings.TrimSuffix(filepath.Base(path), ".items"))
		}
		return streams
	}
	return waitFor(ctx, machineTimeout, "caches of exactly the replicated streams", func() bool {
		sleep(ctx, time.Second)
		return !slices.ContainsFunc(c.Live("up"), func(p *Process) bool {
			replicas := streamsIn(p.Name, "store/jetstream/*/streams/*-records-*")
			return len(replicas) == 0 || !slices.Equal(replicas, streamsIn(p.Name, readCacheDir+"/*.items"))
		})
	})
}

// awaitErasure waits until no file has the given aged texts, and no read cache has what the editor has deleted so far.
// The replicas may still have the latter, because the editor's room is never idle.
func awaitErasure(ctx context.Context, r *run, aged map[string]bool) error {
	deleted := map[string]bool{}
	r.load.editor.mu.Lock()
	for _, texts := range r.load.editor.deleted {
		for _, text := range texts {
			deleted[text] = true
		}
	}
	r.load.editor.mu.Unlock()
	var found []string
	err := waitFor(ctx, 20*time.Minute, "erasure", func() bool { // An erasure that a fault has interrupted waits ten minutes.
		sleep(ctx, 10*time.Second) // Each attempt reads all files.
		found = nil
		for _, p := range r.cluster.Live("up") {
			data := r.cluster.dataOf(p.Name)
			found = slices.Concat(found, filesWith(data, `aged-0\.`, aged),
				filesWith(filepath.Join(data, readCacheDir), `text-\d+\.`, deleted))
		}
		return len(found) == 0
	})
	if err != nil {
		return fmt.Errorf("%w: deleted text is in %v", err, found)
	}
	r.t.Logf("no read cache has any of %d deleted texts", len(deleted))
	return nil
}

// filesWith returns the files in which a match of pattern is one of the texts, and the error if dir is unreadable.
func filesWith(dir, pattern string, texts map[string]bool) (found []string) {
	candidates := regexp.MustCompile(pattern)
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(path) // It may be a directory, or just have been deleted.
		if slices.ContainsFunc(candidates.FindAll(data, -1), func(text []byte) bool { return texts[string(text)] }) {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		found = append(found, err.Error())
	}
	return found
}
