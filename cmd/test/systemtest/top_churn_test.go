package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// shardRows has the state and the numbers of partitions, loaded rooms and sessions of each shard that responds.
type shardRows map[string]string

// rowsOnScreen parses the shard rows of px top.
func rowsOnScreen(screen string) shardRows {
	rows := shardRows{}
	for _, row := range regexp.MustCompile(`(?m)^\S +(s\d+) +(\w+ +\d+ +\d+ +\d+) `).FindAllStringSubmatch(screen, -1) {
		rows[row[1]] = words(row[2])
	}
	return rows
}

// statusSnapshot holds the results of px status and the metrics, read one after the other.
type statusSnapshot struct {
	status, metrics shardRows
	stored          map[string]uint64 // by boot ID, from the metrics
	missing         []string
}

func takeSnapshot(t *testing.T, router *process) statusSnapshot {
	t.Helper()
	g := statusSnapshot{status: shardRows{}, metrics: shardRows{}, stored: map[string]uint64{}}
	var report comms.StatusReport
	out, errs, _ := px("status", "--json", "--router", router.addr("client"))
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatal(err, errs)
	}
	for _, m := range report.Members {
		if m.Role == "shard" && !m.Unknown {
			g.status[m.Name] = fmt.Sprint(m.State, " ", m.Owned, " ", m.Rooms, " ", m.Sessions)
		}
	}
	_, text := getHTTP(t, router, "/metrics")
	values := map[string]string{}
	sample := regexp.MustCompile(`(?m)^(\w+)\{(?:boot="([^"]+)",)?name="(s\d+)",role="shard"(?:,state="(\w+)")?\} (\S+)$`)
	for _, m := range sample.FindAllStringSubmatch(text, -1) {
		metric, boot, name := m[1], m[2], m[3]
		values[metric+name] = m[5]
		switch metric {
		case "px_member":
			values[metric+name] = m[4]
		case "px_missing":
			g.missing = append(g.missing, name)
		case "px_stored_total": // the last of these metrics
			stored, _ := strconv.ParseFloat(m[5], 64)
			g.stored[boot] = uint64(stored)
			g.metrics[name] = strings.Join([]string{values["px_member"+name], values["px_partitions_owned"+name], values["px_rooms_open"+name], values["px_sessions"+name]}, " ")
		}
	}
	return g
}

// TestSoakTopAgreesWithStatusAndMetrics kills and restarts shards of a 20-shard cluster one at a time, under load.
//
// The sources cannot be read simultaneously, so px top is read between two snapshots and must show every row on which
// they agree. A number may change and change back in between, but not three times in a row. The interactive screen
// lags by a second, and must agree before the next kill.
func TestSoakTopAgreesWithStatusAndMetrics(t *testing.T) {
	testlevel.Soak(t)
	const shards, kills = 20, 10
	dir, running := t.TempDir(), map[string]*process{}
	for i := range shards {
		running[fmt.Sprint("s", i+1)] = startShard(t, dir, fmt.Sprint("s", i+1))
	}
	router := startRouter(t, dir)
	at := []string{"--router", router.addr("client"), "--data", dir}
	defer postEverywhere(t, router.addr("client"))()
	w := newTerminal(t).open("top", 160, 100, "exec "+pxBinary()+" top "+strings.Join(at, " "))
	compared, differed := 0, map[string]int{}
	compare := func() bool {
		before := takeSnapshot(t, router)
		text, _, _ := px(append([]string{"top", "--once"}, at...)...)
		report, screen, after := topOf(t, at...), w.screen(), takeSnapshot(t, router)
		once := rowsOnScreen(text)
		for name, want := range before.status {
			switch {
			case before.metrics[name] != want || after.status[name] != want || after.metrics[name] != want:
			case once[name] == want:
				compared, differed[name] = compared+1, 0
			default:
				if differed[name]++; differed[name] == 3 {
					t.Errorf("%s is %q in px status and the metrics, and px top shows\n%s", name, want, text)
				}
				t.Logf("%s is %q, and %q in px top", name, want, once[name])
			}
		}
		for _, m := range report.Members {
			if most, known := after.stored[m.Boot]; known && !m.Unknown && (m.Stored < before.stored[m.Boot] || m.Stored > most) {
				t.Errorf("%s has stored %d messages, in the metrics %d before and %d after", m.Name, m.Stored, before.stored[m.Boot], most)
			}
		}
		missing := regexp.MustCompile(`(?m)^ +(s\d+) +missing `).FindAllStringSubmatch(screen, -1)
		return len(after.status) == len(running) && len(missing) == shards-len(running) && maps.Equal(rowsOnScreen(screen), after.status) && maps.Equal(after.metrics, after.status) &&
			slices.EqualFunc(missing, after.missing, func(row []string, name string) bool { return row[1] == name })
	}
	rng := rand.New(rand.NewPCG(1, 0))
	for range kills {
		name := fmt.Sprint("s", 1+rng.IntN(shards))
		running[name].kill()
		delete(running, name)
		await(t, "screen that agrees without "+name, compare)
		running[name] = startShard(t, dir, name)
		await(t, "screen that agrees with "+name, compare)
	}
	t.Logf("%d rows of px top --once were as px status and the metrics; the screen was %d times", compared, 2*kills)
	if compared < shards*kills {
		t.Error("so few show nothing")
	}
}

// postEverywhere posts to all rooms in turn until stop is called.
func postEverywhere(t testing.TB, router string) (stop func()) {
	s := connectTo(t, "talker", router)
	drainEvents(s)
	page, err := s.Rooms(testContext(t), comms.ListRooms{})
	rooms := page.Rooms
	for err == nil && page.Next != "" {
		page, err = s.Rooms(testContext(t), comms.ListRooms{After: page.Next})
		rooms = append(rooms, page.Rooms...)
	}
	for _, room := range rooms {
		if err == nil {
			err = s.Join(testContext(t), room.Name, nil)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			s.Post(rooms[i%len(rooms)].Name, "hello") //nolint:errcheck // this only generates load
			sleep(ctx, 40*time.Millisecond)
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}
