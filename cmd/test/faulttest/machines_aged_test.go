package faulttest

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// agedMessages is the length of each aged room. Together they fill several blocks of each stream, which is more than px lets
// a rollup cover.
const agedRooms, agedMessages = 64, 1400

// TestSoakAgedMachinesWithRandomFaults injects faults for 20 minutes. PX_FAULT_SEED selects another schedule.
func TestSoakAgedMachinesWithRandomFaults(t *testing.T) {
	testlevel.Soak(t)
	const length = 20 * time.Minute
	plan := machinePlan(t, "PX_SOAK")
	plan.Build, plan.Load, plan.Cluster.Args = pxWithClock, minimalLoad, []string{"--rate-limit", "off"}
	if seed, err := strconv.ParseUint(os.Getenv("PX_FAULT_SEED"), 10, 64); err == nil {
		plan.Seed = seed
	}
	plan.CustomSteps = func(ctx context.Context, r *run) {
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
		rooms := idleRoomsOfAllStreams(busy)
		r.stepWithin(ctx, "age", 0, func() error { return onEach(rooms, func(room string) error { return ageRoom(ctx, s, room) }) })
		for seed, start := plan.Seed, time.Now(); time.Since(start) < length; seed++ {
			for _, phase := range RandomSchedule(seed, MachineNemeses(), 2*time.Minute) {
				if time.Since(start) < length {
					r.phase(ctx, phase)
				}
			}
		}
		r.stepWithin(ctx, "erase", 0, func() error {
			err := onEach(rooms, func(room string) error { return checkAndDeleteOldest(ctx, s, room) })
			return cmp.Or(err, awaitErasure(ctx, r))
		})
	}
	Execute(t, plan)
}

// idleRoomsOfAllStreams returns rooms outside the partitions of the busy ones, where erasure would wait for hours.
func idleRoomsOfAllStreams(busy []string) (rooms []string) {
	const streams = 8
	for i := 0; len(rooms) < agedRooms; i++ {
		partition := membership.Partition(oldRoom(i))
		isTaken := slices.ContainsFunc(slices.Concat(busy, rooms), func(room string) bool { return membership.Partition(room) == partition })
		if partition%streams == len(rooms)%streams && !isTaken {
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

// awaitErasure waits until no file has the oldest messages, and no read cache has what the editor deleted during the faults.
// The replicas may still have the latter, because the editor's room is never idle.
func awaitErasure(ctx context.Context, r *run) error {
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
			found = slices.Concat(found, filesWith(data, `aged-0\.`, map[string]bool{"aged-0.": true}),
				filesWith(filepath.Join(data, "store/check/read-cache"), `text-\d+\.`, deleted))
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
