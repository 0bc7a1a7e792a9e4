package fanout

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// setGOMAXPROCS sets GOMAXPROCS, which determines the number of threads, until the test ends.
func setGOMAXPROCS(t *testing.T, n int) {
	before := runtime.GOMAXPROCS(n)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
}

// subscriber is a member of one ring and the client end of its connection.
type subscriber struct {
	*Writer
	net.Conn
	lines *bufio.Scanner
}

// join adds n members to a ring and returns them in the order in which a walk visits them.
func join(t *testing.T, p *Pool, r *Ring, n int) (list []subscriber) {
	for range n {
		server, client := tcpPair(t)
		o := p.NewWriter(server, func(error) {})
		o.Attach(r, 0, nil)
		o.Flush()
		list = append(list, subscriber{o, client, bufio.NewScanner(client)})
	}
	return list
}

func (l subscriber) expectLine(t *testing.T, want string) {
	t.Helper()
	l.SetReadDeadline(time.Now().Add(time.Minute))
	if !l.lines.Scan() || l.lines.Text() != want {
		t.Fatalf("got %q, want %q: %v", l.lines.Text(), want, l.lines.Err())
	}
}

// hold blocks walks from writing to the subscriber until release is called or the test ends.
func (l subscriber) hold(t *testing.T) (release func()) {
	l.mu.Lock()
	release = sync.OnceFunc(l.mu.Unlock)
	t.Cleanup(release)
	return release
}

// A walk is blocked at its first members. The sender to the large ring, small rings and the thread that visits the
// other members all continue. Members that join or leave do not disturb the walk.
func TestBlockedWalkDoesNotBlockOthers(t *testing.T) {
	setGOMAXPROCS(t, 4)
	p := startPool(t)
	large, small := p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{})
	members, others := join(t, p, large, visitsPerTurn+largeRing), join(t, p, small, 3)
	first, last := members[0], members[len(members)-1]
	release := first.hold(t)
	large.Append(1, []byte("one\n"))
	large.Wake()
	last.expectLine(t, "one")
	alone := func() bool {
		large.mu.Lock()
		defer large.mu.Unlock()
		return large.walk.walkers == 1 && len(large.walk.remaining) == 0
	}
	for !alone() {
		runtime.Gosched()
	}
	left := members[visitBatch/2:]
	for _, m := range left {
		m.Detach(large, nil)
	}
	large.Append(2, []byte("two\n"))
	large.Wake()
	small.Append(1, []byte("small\n"))
	small.Wake()
	others[0].expectLine(t, "small")
	release()
	for _, m := range members[:visitBatch/2] {
		m.expectLine(t, "one")
		m.expectLine(t, "two")
	}
}

// There is one thread, and a ring that has new events as soon as its walk ends.
func TestBusyLargeRingYieldsToOtherRings(t *testing.T) {
	setGOMAXPROCS(t, 2)
	p := startPool(t)
	hot, other := p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{})
	members, others := join(t, p, hot, largeRing), join(t, p, other, largeRing)
	first, last := members[0], members[largeRing-1]
	passOn := last.hold(t)
	hot.Append(1, []byte("one\n"))
	hot.Wake()
	first.expectLine(t, "one")
	members[largeRing/2].expectLine(t, "one") // the walk has passed the first member
	begin := first.hold(t)                    // blocks the next walk
	hot.Append(2, []byte("two\n"))
	hot.Wake()
	other.Append(1, []byte("other\n"))
	other.Wake()
	passOn()
	for _, o := range others {
		o.expectLine(t, "other")
	}
	begin()
	first.expectLine(t, "two")
	last.expectLine(t, "one")
	last.expectLine(t, "two")
}

// The sender then returns from Wake, even though there are new events after every walk.
func TestThreadTakesOverAfterSeveralWalks(t *testing.T) {
	p := startPool(t)
	r := p.NewRing(0, &memorySource{})
	members := join(t, p, r, 2*visitBatch)
	first, last := members[0], members[len(members)-1]
	wait := func(until func() bool) {
		for done := false; !done && t.Context().Err() == nil; runtime.Gosched() {
			r.mu.Lock()
			done = until()
			r.mu.Unlock()
		}
	}
	begin := first.hold(t)
	r.Append(1, []byte("1\n"))
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		r.Wake()
	}()
	wait(func() bool { return r.walk.walkers == 1 })
	for seq := uint64(2); seq < 2+walksByCaller; seq++ {
		end := last.hold(t)
		begin()
		wait(func() bool { return len(r.walk.remaining) == 0 }) // the first members have been visited
		r.Append(seq, fmt.Appendln(nil, seq))
		r.Wake()
		select {
		case <-returned:
			t.Fatalf("a thread had to do walk %d", seq-1)
		default:
		}
		begin = first.hold(t)
		end()
		wait(func() bool { return r.walk.startHead == seq }) // the next walk has started
	}
	select {
	case <-returned:
	case <-time.After(time.Minute):
		t.Fatal("the sender is still walking the ring")
	}
	begin()
	for seq := 1; seq < 2+walksByCaller; seq++ {
		for _, m := range members {
			m.expectLine(t, strconv.Itoa(seq))
		}
	}
}

// Without contention, the sender walks a medium ring itself. The count of active walks returns to zero even if all
// members leave during a walk.
func TestMediumRingUsesThreadOnlyUnderContention(t *testing.T) {
	p := startPool(t)
	alone, next := p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{})
	members, others := join(t, p, alone, mediumRing), join(t, p, next, mediumRing)
	release, releaseNext := members[0].hold(t), others[0].hold(t)
	wake := func(r *Ring) (returned chan struct{}) {
		returned = make(chan struct{})
		r.Append(1, []byte("one\n"))
		go func() {
			defer close(returned)
			r.Wake()
		}()
		for begun := false; !begun; runtime.Gosched() {
			r.mu.Lock()
			begun = r.walk.walkers == 1
			r.mu.Unlock()
		}
		return returned
	}
	first := wake(alone)
	select {
	case <-wake(next):
	case <-time.After(time.Minute):
		t.Fatal("the sender to the second ring walks it")
	}
	select {
	case <-first:
		t.Error("a thread walked an uncontended ring")
	default:
	}
	for _, m := range members {
		alone.unsubscribe(m.cursors[0])
	}
	alone.Append(2, []byte("two\n"))
	alone.Wake() // another walk must follow, and finds no members
	release()
	releaseNext()
	<-first
	for _, m := range others {
		m.expectLine(t, "one")
	}
	for deadline := time.Now().Add(time.Minute); p.threads.mediumWalks.Load() != 0; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("%d walks count as under way", p.threads.mediumWalks.Load())
		}
	}
}

// A ring that is waiting for a thread is walked once, with all the events and members that it has by then.
func TestQueuedRingIsWalkedOnce(t *testing.T) {
	setGOMAXPROCS(t, 2)
	p := startPool(t)
	busy, r := p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{})
	held, members := join(t, p, busy, largeRing)[0], join(t, p, r, largeRing)
	release := held.hold(t)
	busy.Append(1, []byte("busy\n"))
	busy.Wake()
	for walks := false; !walks; runtime.Gosched() {
		busy.mu.Lock()
		walks = busy.walk.walkers == 1
		busy.mu.Unlock()
	}
	r.Append(1, []byte("one\n"))
	r.Wake()
	late := join(t, p, r, 1)[0]
	r.Append(2, []byte("two\n"))
	r.Wake()
	last := members[largeRing-1].hold(t)
	release()
	members[0].expectLine(t, "one")
	members[0].expectLine(t, "two")
	for at := false; !at; runtime.Gosched() {
		r.mu.Lock()
		at = r.walk.walkers == 1 && len(r.walk.remaining) < visitBatch
		again := r.walk.again
		r.mu.Unlock()
		if at && again {
			t.Error("a second walk is scheduled")
		}
	}
	last()
	late.expectLine(t, "one")
	late.expectLine(t, "two")
}

// A member of both rooms receives the second room's event while the thread is still walking the first.
func TestEventsOfQueuedRingsShareOneWrite(t *testing.T) {
	setGOMAXPROCS(t, 2)
	p := startPool(t)
	busy, r, other := p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{})
	held, members := join(t, p, busy, largeRing)[0], join(t, p, r, largeRing)
	for _, m := range members {
		m.Attach(other, 0, nil)
		m.Flush()
	}
	release := held.hold(t)
	for ring, line := range map[*Ring]string{busy: "busy\n", r: "one\n", other: "two\n"} {
		ring.Append(1, []byte(line))
	}
	for _, ring := range []*Ring{busy, r, other} {
		ring.Wake()
	}
	members[largeRing-1].hold(t) // the thread stops here
	release()
	members[0].expectLine(t, "one")
	members[0].expectLine(t, "two")
}

// Shutdown does not wait for peers that do not read.
func TestPoolShutdownDuringWalk(t *testing.T) {
	p := NewPool(time.Minute, nil)
	r := p.NewRing(0, &memorySource{})
	for i, m := range join(t, p, r, largeRing) {
		if i%2 == 0 {
			go io.Copy(io.Discard, m.Conn)
		}
	}
	line := make([]byte, 64<<10)
	line[len(line)-1] = '\n'
	for range 50 {
		r.Notice(line)
		r.Wake()
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	p.Run(over)
	r.Wake()
}

// Members that keep reading are served from the ring rather than the log, however fast one sender writes and however
// long a thread was busy.
func TestSenderThatFloodsALargeRingWaits(t *testing.T) {
	p, log := startPool(t), &memorySource{}
	r := p.NewRing(0, log)
	const records = 100
	members := join(t, p, r, 2*largeRing)
	line := strings.Repeat("x", 16<<10-1) + "\n"
	write := func(seq uint64) {
		log.mu.Lock()
		log.events = append(log.events, line)
		log.mu.Unlock()
		r.Append(seq, []byte(line))
		r.Wake()
	}
	release := members[0].hold(t)
	write(1)
	for held := false; !held; runtime.Gosched() {
		r.mu.Lock()
		held = r.walk.walkers == 1 // the thread is at the first member
		r.mu.Unlock()
	}
	written := make(chan struct{})
	go func() {
		defer close(written)
		for seq := uint64(2); seq <= records; seq++ {
			write(seq)
		}
	}()
	for !goroutineIn("sync.Cond.Wait", "(*Ring).helpFinishWalk") { // waiting for another goroutine's walk
		select {
		case <-written:
			t.Fatal("nothing was waited for")
		default:
			runtime.Gosched()
		}
	}
	var readers sync.WaitGroup
	for _, m := range members {
		readers.Go(func() {
			for range records {
				m.lines.Scan()
			}
			if err := m.lines.Err(); err != nil {
				t.Error(err)
			}
		})
	}
	release()
	<-written
	readers.Wait()
	log.mu.Lock()
	defer log.mu.Unlock()
	if log.reads > len(members) {
		t.Errorf("%d pages were read from the log", log.reads)
	}
}

// Many members join while a ring waits for a thread. The thread leaves some of them for its next turn, which never
// comes because the pool stops.
func TestHelperReturnsWhenThePoolEnds(t *testing.T) {
	setGOMAXPROCS(t, 2)
	p := NewPool(time.Minute, nil)
	over, end := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.Run(over)
	}()
	until := func(r *Ring, is func() bool) {
		for done := false; !done; runtime.Gosched() {
			r.mu.Lock()
			done = is()
			r.mu.Unlock()
		}
	}
	busy, r := p.NewRing(0, &memorySource{}), p.NewRing(0, &memorySource{})
	elsewhere := join(t, p, busy, largeRing)[0].hold(t)
	busy.Append(1, []byte("one\n"))
	busy.Wake()
	until(busy, func() bool { return busy.walk.walkers == 1 }) // the thread is blocked there
	members := join(t, p, r, largeRing)
	r.Append(1, []byte("one\n"))
	r.Wake()
	members = append(members, join(t, p, r, visitsPerTurn+100)...)
	r.Notice([]byte(strings.Repeat("x", ringBytes/4) + "\n"))
	first, other := members[0].hold(t), members[largeRing].hold(t)
	woken := make(chan struct{})
	go func() {
		defer close(woken)
		r.Wake()
	}()
	until(r, func() bool { return r.walk.walkers == 1 }) // the helper is at the first member
	elsewhere()
	until(r, func() bool { return r.walk.walkers == 2 && len(r.walk.remaining) <= len(members)-visitBatch-largeRing }) // the thread is at the other held member
	first()
	for !goroutineIn("sync.Cond.Wait", "(*Ring).helpFinishWalk") {
		runtime.Gosched()
	}
	end()
	until(r, func() bool { // no thread gets another turn
		p.threads.mu.Lock()
		defer p.threads.mu.Unlock()
		return p.threads.stopped
	})
	other()
	<-ended
	<-woken
}

// goroutineIn reports whether a goroutine is in function, with the given state in its stack header.
func goroutineIn(state, function string) bool {
	buf := make([]byte, 1<<20)
	for stack := range strings.SplitSeq(string(buf[:runtime.Stack(buf, true)]), "\n\n") {
		first, frames, _ := strings.Cut(stack, "\n")
		if strings.Contains(first, "["+state) && strings.Contains(frames, function+"(") {
			return true
		}
	}
	return false
}
