package membership_test

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
)

// TestLargeClusterConverges starts all nodes at once, as after a power failure. It logs the time to converge after
// the start, a join, a drain and a crash, the idle gossip traffic, and how many of 100,000 rooms a join moves.
// PX_SIM_MEMBERS sets the cluster size; large sizes take minutes.
func TestLargeClusterConverges(t *testing.T) {
	testLargeClusterConverges(t, 8)
}

func TestLongLargeClusterConverges(t *testing.T) {
	testlevel.Long(t)
	testLargeClusterConverges(t, 20, 50)
}

func testLargeClusterConverges(t *testing.T, sizes ...int) {
	if n, err := strconv.Atoi(os.Getenv("PX_SIM_MEMBERS")); err == nil && n > 1 {
		sizes = []int{n}
	}
	for _, size := range sizes {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			simulate(t, func(t *testing.T, s *simulation) { testConvergence(t, s, size) })
		})
	}
}

func testConvergence(t *testing.T, s *simulation, size int) {
	encrypted := func(o *membership.Options) { o.Secret = bytes.Repeat([]byte{7}, 32) }
	start := time.Now()
	var all []*simNode
	for i := range size {
		all = append(all, s.launch(fmt.Sprintf("s%03d", i), encrypted))
	}
	active := activate(all...)
	testwait.Within(t, "one table", time.Minute, agree(size, all...))
	t.Logf("%d members boot at once: one table after %s", size, time.Since(start))
	active.Wait()

	converged := time.Now() // nodes keep gossiping about the start long after they have converged
	each := func(n int64, in time.Duration) float64 { return float64(n) / in.Seconds() / float64(size) }
	traffic := func(in time.Duration) (packets, sent, streamed float64) {
		was := s.network.Traffic()
		time.Sleep(in)
		is := s.network.Traffic()
		return each(is.Packets-was.Packets, in), each(is.PacketBytes-was.PacketBytes, in), each(is.StreamBytes-was.StreamBytes, in)
	}
	const atRest = 2 << 10 // bytes per second per node
	testwait.Within(t, "rest", 15*time.Minute, func() bool { _, sent, _ := traffic(time.Second); return sent < atRest })
	t.Logf("startup gossip ended %s later", time.Since(converged).Round(time.Second))
	packets, sent, streamed := traffic(30 * time.Second)
	t.Logf("idle gossip per second per node: %.1f packets totalling %.0f bytes, %.0f bytes of full exchanges", packets, sent, streamed)
	if sent > atRest {
		t.Errorf("an idle node sends more than %d bytes per second", atRest)
	}

	was := all[0].Table()
	start = time.Now()
	all = append(all, s.launch("t", encrypted))
	active = activate(all[size])
	testwait.Within(t, "the join", 5*time.Second, agree(size+1, all...))
	took := time.Since(start)
	active.Wait()
	needed, needless, rooms := countMoves(was, all[0].Table())
	t.Logf("one more: one table %s after its start; %d of %d partitions move to it (%d rooms in all), %d between others",
		took, needed, membership.Partitions, rooms, needless)
	if needless > membership.Partitions/20 {
		t.Errorf("%d partitions move needlessly", needless)
	}

	start = time.Now()
	var changing sync.WaitGroup
	changing.Go(func() { all[size].SetState(membership.StateDraining) })
	testwait.Within(t, "the drain", 5*time.Second, agree(size, all...))
	t.Logf("one drains: one table after %s", time.Since(start))
	changing.Wait()

	all[0].kill()
	took = testwait.Within(t, "the death", 8*time.Second, agree(size-1, all[1:]...))
	t.Logf("one is killed, known by gossip alone: one table after %s", took)
}

// activate makes nodes active once they are ready. The returned WaitGroup is done when they have gossiped the change.
func activate(members ...*simNode) *sync.WaitGroup {
	all := &sync.WaitGroup{}
	for _, m := range members {
		all.Go(func() {
			<-m.Ready()
			m.SetState(membership.StateActive)
		})
	}
	return all
}

// countMoves compares the tables before and after a join. It counts the partitions that move
// to the new shard (needed), those that move between old shards (needless), and how
// many of 100,000 rooms move.
func countMoves(was, is *membership.Table) (needed, needless, rooms int) {
	old := map[string]bool{}
	for _, m := range was.Shards() {
		old[m.Name] = true
	}
	moved := make([]bool, membership.Partitions)
	for p := range moved {
		a, _ := was.Owner(p)
		b, _ := is.Owner(p)
		switch {
		case a.Name == b.Name:
			continue
		case old[b.Name]:
			needless++
		default:
			needed++
		}
		moved[p] = true
	}
	for i := range 100_000 {
		if moved[membership.Partition(fmt.Sprint("room-", i))] {
			rooms++
		}
	}
	return needed, needless, rooms
}
