package peer_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var keys = comms.NewKeys(make([]byte, 32))

// overTCP runs f in a synctest bubble. Virtual time stops while a goroutine waits for the network, so a busy machine
// cannot trigger the pool's timeouts.
func overTCP(t *testing.T, f func(*testing.T)) {
	t.Helper()
	synctest.Test(t, f)
}

// shard is a fake that accepts nodes and responds to their commands with the answer function given to serve. A nil
// result sends nothing.
type shard struct {
	addr string
	stop func()
}

func serve(t *testing.T, boot string, answer func(comms.Command) []comms.Event) shard {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	var conns []*comms.Conn
	wg.Go(func() {
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			conn := comms.NewServerConn(nc, time.Minute)
			mu.Lock()
			conns = append(conns, conn)
			mu.Unlock()
			wg.Go(func() { serveConn(t, conn, boot, answer) })
		}
	})
	stop := sync.OnceFunc(func() {
		ln.Close()
		mu.Lock()
		for _, c := range conns {
			c.Close()
		}
		mu.Unlock()
		wg.Wait()
	})
	t.Cleanup(stop)
	return shard{ln.Addr().String(), stop}
}

// serveConn serves one connection.
func serveConn(t *testing.T, conn *comms.Conn, boot string, answer func(comms.Command) []comms.Event) {
	defer conn.Close()
	for {
		c, err := conn.ReadCommand()
		if err != nil {
			return
		}
		if hello, ok := c.(comms.Hello); ok {
			if err := keys.Check(hello.Ticket, comms.AsMember, hello.User, time.Now()); err != nil {
				t.Errorf("a member's ticket: %v", err)
			}
			conn.WriteEvent(comms.Welcome{Version: 1, User: hello.User, Role: "shard", Name: "s1", Boot: boot, Release: boot})
			continue
		}
		conn.WriteEvent(answer(c)...)
	}
}

// inBubble runs f on virtual time, with a pool that finds a fake shard at every address.
func inBubble(t *testing.T, answer func(comms.Command) []comms.Event, f func(*testing.T, *peer.Pool)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var attended sync.WaitGroup
		defer attended.Wait()
		p := peer.NewPool(keys, "s2", "boot-2", func(context.Context, string) (net.Conn, error) {
			near, far := net.Pipe()
			attended.Go(func() { serveConn(t, comms.NewServerConn(far, time.Minute), "b", answer) })
			return near, nil
		})
		defer p.Close()
		f(t, p)
	})
}

func pool(t *testing.T) *peer.Pool {
	t.Helper()
	p := peer.NewPool(keys, "s2", "boot-2", nil)
	t.Cleanup(func() { p.Close() })
	return p
}

func offers(c comms.Command) []comms.Event {
	if o, ok := c.(comms.Offer); ok {
		return []comms.Event{comms.Offered{Partition: o.Partition, OK: o.Partition%2 == 0}}
	}
	return nil
}

func TestLinkVerifiesBootID(t *testing.T) {
	overTCP(t, func(t *testing.T) {
		s, p := serve(t, "boot-1", offers), pool(t)
		if _, err := p.Link(t.Context(), s.addr, "boot-0"); !errors.Is(err, peer.ErrBootMismatch) {
			t.Errorf("another boot: %v", err)
		}
		link, err := p.Link(t.Context(), s.addr, "boot-1")
		if err != nil {
			t.Fatal(err)
		}
		s.stop()
		<-link.Done()
		if _, err := p.Link(t.Context(), s.addr, "boot-1"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("nobody listens: %v", err)
		}
	})
}

// After a power failure, the connection to the earlier boot still looks alive. Link replaces it instead of reporting
// the new boot as dead.
func TestLinkReplacesConnectionToEarlierBoot(t *testing.T) {
	overTCP(t, func(t *testing.T) {
		boots := make(chan string, 2)
		boots <- serve(t, "boot-1", offers).addr
		boots <- serve(t, "boot-2", offers).addr
		p := peer.NewPool(keys, "s2", "b", func(ctx context.Context, _ string) (net.Conn, error) {
			var d net.Dialer
			return d.DialContext(ctx, "tcp", <-boots)
		})
		defer p.Close()
		for _, boot := range []string{"boot-1", "boot-2"} {
			if _, err := p.Link(t.Context(), "s1", boot); err != nil {
				t.Error(err)
			}
		}
		if _, err := p.Link(t.Context(), "s1", "boot-1"); !errors.Is(err, peer.ErrBootMismatch) {
			t.Errorf("the boot that is over: %v", err)
		}
	})
}

func TestConcurrentCallsGetOwnResponses(t *testing.T) {
	inBubble(t, offers, func(t *testing.T, p *peer.Pool) {
		var wg sync.WaitGroup
		for i := range 200 {
			wg.Go(func() {
				e, err := p.Call(t.Context(), "s1", comms.Offer{Partition: i})
				if o, ok := e.(comms.Offered); err != nil || !ok || o.Partition != i || o.OK != (i%2 == 0) {
					t.Errorf("%d: %+v, %v", i, e, err)
				}
			})
		}
		wg.Wait()
	})
}

func TestRefusalIsAnError(t *testing.T) {
	inBubble(t, func(comms.Command) []comms.Event {
		return []comms.Event{comms.Error{Code: comms.CodeNotAllowed, Message: "no"}}
	}, func(t *testing.T, p *peer.Pool) {
		var refused *comms.Error
		if _, err := p.Call(t.Context(), "s1", comms.Status{}); !errors.As(err, &refused) || refused.Code != comms.CodeNotAllowed {
			t.Errorf("got %v", err)
		}
	})
}

// A tagged rejection must not complete an older untagged call.
func TestTaggedRejectionMatchesItsCall(t *testing.T) {
	inBubble(t, func(c comms.Command) []comms.Event {
		if name, ok := c.(comms.ChangeName); ok {
			return []comms.Event{comms.Error{Code: comms.CodeNameTaken, Message: "no", Tag: name.Tag}, comms.StatusReport{Members: []comms.MemberStatus{}}}
		}
		return []comms.Event{comms.PongEvent{}} // not a response to any call
	}, func(t *testing.T, p *peer.Pool) {
		status := make(chan error, 1)
		go func() {
			_, err := p.Call(t.Context(), "a", comms.Status{})
			status <- err
		}()
		synctest.Wait() // the status call is pending
		var refused *comms.Error
		if _, err := p.Call(t.Context(), "a", comms.ChangeName{User: "ada", Do: comms.BlockName, Tag: "t"}); !errors.As(err, &refused) || refused.Code != comms.CodeNameTaken {
			t.Errorf("the name: got %v", err)
		}
		if err := <-status; err != nil {
			t.Errorf("the status: got %v", err)
		}
	})
}

// The response to an abandoned call must not be delivered to the next call.
func TestLateResponseIsDiscarded(t *testing.T) {
	var first chan struct{} // made in the bubble
	n := 0
	answer := func(c comms.Command) []comms.Event {
		y := c.(comms.Yield)
		n++
		if n == 1 {
			<-first
			return []comms.Event{comms.Yielded{Partition: y.Partition, Answer: comms.YieldReleased}}
		}
		return []comms.Event{comms.Yielded{Partition: y.Partition, Answer: comms.YieldNo}}
	}
	inBubble(t, answer, func(t *testing.T, p *peer.Pool) {
		first = make(chan struct{})
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if _, err := p.Call(ctx, "s1", comms.Yield{Partition: 7}); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("unanswered call: %v", err)
		}
		close(first)
		e, err := p.Call(t.Context(), "s1", comms.Yield{Partition: 7})
		if y, ok := e.(comms.Yielded); err != nil || !ok || y.Answer != comms.YieldNo {
			t.Errorf("the second call got %+v, %v", e, err)
		}
	})
}

// After a network partition, TCP backs off before it retransmits. The pool opens a new connection so that calls do
// not wait for that.
func TestConnectionThatHangsIsReplaced(t *testing.T) {
	var asked atomic.Int32
	deaf := make(chan struct{})
	defer close(deaf)
	s, p := serve(t, "b", func(c comms.Command) []comms.Event {
		if asked.Add(1) == 1 {
			<-deaf // stop reading this connection
		}
		return offers(c)
	}), pool(t)
	start := time.Now()
	for {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		_, err := p.Call(ctx, s.addr, comms.Offer{Partition: 2})
		cancel()
		took := time.Since(start)
		if err == nil {
			t.Logf("answered over a new connection after %s", took)
			if took < time.Second {
				t.Error("a shard that is only slow keeps its connection for a second")
			}
			return
		}
		if took > time.Minute {
			t.Fatalf("after %s: %v", took, err)
		}
	}
}

func TestBrokenConnectionFailsPendingCalls(t *testing.T) {
	overTCP(t, func(t *testing.T) {
		asked := make(chan struct{})
		s, p := serve(t, "b", func(comms.Command) []comms.Event { close(asked); return nil }), pool(t)
		answer := make(chan error, 1)
		go func() {
			_, err := p.Call(t.Context(), s.addr, comms.Status{})
			answer <- err
		}()
		<-asked
		s.stop()
		if err := <-answer; err == nil {
			t.Error("a call over a broken connection succeeded")
		}
	})
}

func TestWatchReportsUntilDisconnect(t *testing.T) {
	overTCP(t, func(t *testing.T) {
		s, p := serve(t, "b", func(c comms.Command) []comms.Event {
			if _, ok := c.(comms.WatchRooms); !ok {
				return nil
			}
			return []comms.Event{comms.RoomReport{Partition: 3, First: true, More: true}, comms.RoomReport{Partition: 3}}
		}), pool(t)
		reports := make(chan comms.RoomReport, 2)
		ended := make(chan error, 1)
		go func() { ended <- p.Watch(t.Context(), s.addr, func(r comms.RoomReport) { reports <- r }) }()
		if r := <-reports; r.Partition != 3 || !r.More {
			t.Errorf("first %+v", r)
		}
		if r := <-reports; r.More {
			t.Errorf("then %+v", r)
		}
		s.stop()
		if err := <-ended; err == nil {
			t.Error("a watch over a broken connection ended without an error")
		}
	})
}

// lateDeadlineConn delays setting a past deadline until the deadlines are reset or the connection is closed.
type lateDeadlineConn struct {
	net.Conn
	heard func() // called once data was read
	begun chan struct{}
	reset chan struct{}
	once  sync.Once
}

func (l *lateDeadlineConn) Read(b []byte) (int, error) {
	n, err := l.Conn.Read(b)
	l.heard()
	<-l.begun
	return n, err
}

func (l *lateDeadlineConn) SetDeadline(at time.Time) error {
	if at.IsZero() {
		l.once.Do(func() { close(l.reset) })
	} else {
		close(l.begun)
		<-l.reset
	}
	return l.Conn.SetDeadline(at)
}

func (l *lateDeadlineConn) Close() error {
	l.once.Do(func() { close(l.reset) })
	return l.Conn.Close()
}

// If ctx ends during the hello, the resulting deadline may be set late and would fail the reads of all later users of
// the connection.
func TestCancelledHandshakeConnectionIsNotShared(t *testing.T) {
	overTCP(t, func(t *testing.T) {
		s := serve(t, "b", offers)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p := peer.NewPool(keys, "s2", "boot-2", func(ctx context.Context, addr string) (net.Conn, error) {
			var d net.Dialer
			nc, err := d.DialContext(ctx, "tcp", addr)
			return &lateDeadlineConn{Conn: nc, heard: cancel, begun: make(chan struct{}), reset: make(chan struct{})}, err
		})
		defer p.Close()
		if _, err := p.Link(ctx, s.addr, ""); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}

func TestConcurrentUntaggedCallsAreMatchedByOrder(t *testing.T) {
	overTCP(t, func(t *testing.T) {
		s := serve(t, "b", func(c comms.Command) []comms.Event {
			return []comms.Event{comms.StatusReport{Partitions: c.(comms.Status).Focus.Limit}}
		})
		pool := peer.NewPool(keys, "r1", "rb", nil)
		defer pool.Close()
		var wg sync.WaitGroup
		for n := 1; n <= 50; n++ {
			wg.Go(func() {
				for range 100 {
					e, err := pool.Call(t.Context(), s.addr, comms.Status{Focus: &comms.Focus{Limit: n}})
					if report, _ := e.(comms.StatusReport); report.Partitions != n {
						t.Errorf("caller %d got the answer for %d, %v", n, report.Partitions, err)
						return
					}
				}
			})
		}
		wg.Wait()
	})
}

// The fake shard reports its boot ID as its release.
func TestOlderShardGetsNoCommandThatItLacks(t *testing.T) {
	s, p := serve(t, "0.13.0", func(c comms.Command) []comms.Event {
		t.Errorf("the shard got %+v", c)
		return nil
	}), peer.NewPool(keys, "s2", "boot-2", nil)
	defer p.Close()
	_, err := p.FindUnread(t.Context(), func() string { return s.addr }, comms.FindUnread{User: "ada", Room: "go"})
	if announced := p.AnnounceRooms(t.Context(), s.addr, []string{"go"}); err == nil || announced == nil {
		t.Errorf("got %v and %v, want two errors", err, announced)
	}
}
