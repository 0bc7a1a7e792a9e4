//go:build linux

package idle

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testwait"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// startWatcher runs a Watcher until stop is called or the test ends.
func startWatcher(t testing.TB) (l *Watcher, stop func()) {
	t.Helper()
	l = NewWatcher()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- l.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != context.Canceled {
			t.Errorf("Run returned %v", err)
		}
	})
	t.Cleanup(stop)
	testwait.Until(t, "the lot is open", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.running
	})
	return l, stop
}

// parkedConn is the end of a connection that a test parks.
type parkedConn struct {
	net.Conn
	far   net.Conn
	entry Entry
	woken chan bool // receives the argument of each Wake
}

func (p *parkedConn) Wake(due bool) { p.woken <- due }

func (p *parkedConn) expect(t *testing.T, due bool) {
	t.Helper()
	select {
	case got := <-p.woken:
		if got != due {
			t.Fatalf("woken with due %t", got)
		}
	case <-time.After(time.Minute):
		t.Fatal("not woken")
	}
}

func newParkedConn(t testing.TB) *parkedConn {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	return accept(t, ln, dial(t, ln))
}

func dial(t testing.TB, ln net.Listener) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	return nc
}

func accept(t testing.TB, ln net.Listener, far net.Conn) *parkedConn {
	t.Helper()
	nc, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	raw, err := nc.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	p := &parkedConn{Conn: nc, far: far, woken: make(chan bool, 4)}
	p.entry = NewEntry(p, raw)
	return p
}

func inOneHour() time.Time { return time.Now().Add(time.Hour) }

func TestWakesOnData(t *testing.T) {
	l, _ := startWatcher(t)
	p := newParkedConn(t)
	b := make([]byte, 1)
	for range 3 {
		if !l.Park(&p.entry, inOneHour()) {
			t.Fatal("not parked")
		}
		p.far.Write([]byte("x"))
		p.expect(t, false)
		if _, err := p.Read(b); err != nil {
			t.Fatal(err)
		}
	}
	// Data that arrived before Park wakes the connection immediately.
	p.far.Write([]byte("x"))
	if !l.Park(&p.entry, inOneHour()) {
		t.Fatal("not parked")
	}
	p.expect(t, false)
	if len(p.woken) > 0 {
		t.Error("woken more than once")
	}
}

func TestWakesOnClose(t *testing.T) {
	l, _ := startWatcher(t)
	for name, end := range map[string]func(p *parkedConn){
		"the peer closes":      func(p *parkedConn) { p.far.Close() },
		"the peer resets":      func(p *parkedConn) { p.far.(*net.TCPConn).SetLinger(0); p.far.Close() }, //nolint:errcheck // best effort in a test
		"the peer half closes": func(p *parkedConn) { p.far.(*net.TCPConn).CloseWrite() },
		"closed here":          func(p *parkedConn) { p.Close(); l.Wake(&p.entry) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newParkedConn(t)
			if !l.Park(&p.entry, inOneHour()) {
				t.Fatal("not parked")
			}
			end(p)
			p.expect(t, false)
		})
	}
}

func TestWakesAtDeadline(t *testing.T) {
	l, _ := startWatcher(t)
	first, second, later := newParkedConn(t), newParkedConn(t), newParkedConn(t)
	now := time.Now()
	for p, wait := range map[*parkedConn]time.Duration{first: 20 * time.Millisecond, second: 40 * time.Millisecond, later: time.Hour} {
		if !l.Park(&p.entry, now.Add(wait)) {
			t.Fatal("not parked")
		}
	}
	first.expect(t, true)
	second.expect(t, true)
	if took := time.Since(now); took < 40*time.Millisecond {
		t.Errorf("both were woken after %s", took)
	}
	if len(later.woken) > 0 {
		t.Error("a third was woken an hour early")
	}
	if !l.Park(&first.entry, now) {
		t.Fatal("not parked")
	}
	first.expect(t, true) // the deadline has already passed
}

func TestNothingParksWithoutRun(t *testing.T) {
	p := newParkedConn(t)
	if NewWatcher().Park(&p.entry, inOneHour()) {
		t.Error("parked although the watcher is not running")
	}
	l, stop := startWatcher(t)
	if !l.Park(&p.entry, inOneHour()) {
		t.Fatal("not parked")
	}
	stop()
	p.expect(t, false)
	if l.Park(&p.entry, inOneHour()) {
		t.Error("parked after the end")
	}
	l.Wake(&p.entry)
	if len(p.woken) > 0 {
		t.Error("woken and not parked")
	}
}

func TestClosedConnectionIsNotParked(t *testing.T) {
	l, _ := startWatcher(t)
	p := newParkedConn(t)
	p.Close()
	if l.Park(&p.entry, inOneHour()) {
		t.Error("parked")
	}
}

// A connection that reuses a closed connection's descriptor receives only its own events. The closed connection is
// woken by the code that closed it.
func TestReusedDescriptorWakesCorrectOwner(t *testing.T) {
	l, _ := startWatcher(t)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	var fars []net.Conn
	for range 8 {
		fars = append(fars, dial(t, ln))
	}
	old := accept(t, ln, fars[0])
	if !l.Park(&old.entry, inOneHour()) {
		t.Fatal("not parked")
	}
	old.Close() // Wake follows below
	var heir *parkedConn
	for _, far := range fars[1:] {
		p := accept(t, ln, far)
		if !l.Park(&p.entry, inOneHour()) {
			t.Fatal("not parked")
		}
		if p.entry.fd == old.entry.fd {
			heir = p
			break
		}
	}
	if heir == nil {
		t.Fatal("the closed one's number did not come again")
	}
	l.Wake(&old.entry)
	old.expect(t, false)
	if len(heir.woken) > 0 {
		t.Error("closing the old connection woke the one that reuses its descriptor")
	}
	heir.far.Write([]byte("x"))
	heir.expect(t, false)
}

// echo writes back every byte. It has a goroutine only while there is data to read.
type echo struct {
	watcher *Watcher
	conn    net.Conn
	entry   Entry
	group   *sync.WaitGroup // Done is called when the connection ends
	turns   atomic.Int64
	runs    atomic.Int32 // number of active readers
	twice   atomic.Bool  // two readers were active at once
}

func (e *echo) Wake(bool) { go e.read() }

func (e *echo) read() {
	e.turns.Add(1)
	b := make([]byte, 16)
	for {
		if e.runs.Add(1) > 1 {
			e.twice.Store(true)
		}
		e.conn.SetReadDeadline(time.Now().Add(50 * time.Microsecond))
		n, err := e.conn.Read(b)
		if n > 0 {
			_, err = e.conn.Write(b[:n])
		}
		e.runs.Add(-1)
		if nerr, ok := err.(net.Error); ok && nerr.Timeout() {
			// The deadline is short enough to race with data and with Close.
			if e.watcher.Park(&e.entry, time.Now().Add(time.Millisecond)) {
				return
			}
			continue
		}
		if err != nil {
			e.conn.Close()
			e.group.Done()
			return
		}
	}
}

// Data, deadlines and Close race on connections that park constantly.
func TestConcurrentWakesLoseNothingAndNeverOverlap(t *testing.T) {
	l, _ := startWatcher(t)
	const connections, rounds = 16, 200
	var readers, writers sync.WaitGroup
	var list []*echo
	for i := range connections {
		p := newParkedConn(t)
		raw, err := p.Conn.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		e := &echo{watcher: l, conn: p.Conn, group: &readers}
		e.entry = NewEntry(e, raw)
		list = append(list, e)
		readers.Add(1)
		go e.read()
		writers.Go(func() {
			b := make([]byte, 1)
			p.far.SetDeadline(time.Now().Add(60 * time.Second))
			for n := range rounds {
				b[0] = byte(n)
				if _, err := p.far.Write(b); err != nil {
					t.Error(err)
					break
				}
				if _, err := io.ReadFull(p.far, b); err != nil || b[0] != byte(n) {
					t.Errorf("round %d: got %d, %v", n, b[0], err)
					break
				}
			}
			if i%2 == 0 {
				p.far.Close()
			} else {
				p.Close()
				l.Wake(&e.entry)
			}
		})
	}
	writers.Wait()
	readers.Wait()
	var turns int64
	for _, e := range list {
		if e.twice.Load() {
			t.Error("two readers of one connection at once")
		}
		turns += e.turns.Load()
	}
	if turns <= connections {
		t.Errorf("%d readers for %d connections: nothing was ever parked", turns, connections)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.byWakeTime) > 0 {
		t.Errorf("%d are parked and have ended", len(l.byWakeTime))
	}
}

// This measures the extra cost of the first byte after an idle period.
func BenchmarkParkAndWake(b *testing.B) {
	l, _ := startWatcher(b)
	p := newParkedConn(b)
	buf := make([]byte, 1)
	b.ReportAllocs()
	for b.Loop() {
		if !l.Park(&p.entry, inOneHour()) {
			b.Fatal("not parked")
		}
		p.far.Write(buf)
		<-p.woken
		if _, err := p.Read(buf); err != nil {
			b.Fatal(err)
		}
	}
}
