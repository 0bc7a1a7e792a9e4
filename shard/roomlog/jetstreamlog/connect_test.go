package jetstreamlog

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// A temporary misconfiguration of the server must not require a restart of px.
func TestReconnectsAfterAuthorizationFailures(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{User: "px", Password: "right"})
	refused := make(chan error, 1000)
	l, ctx := openOwned(t, strings.Replace(s.URL(), "nats://", "nats://px:right@", 1)), t.Context()
	l.nc.SetErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { refused <- err })
	s.Stop()
	s.Config.Password = "wrong"
	s.Start(t)
	for n := 0; n < 3; {
		select {
		case err := <-refused:
			if errors.Is(err, nats.ErrAuthorization) {
				n++
			}
		case <-time.After(time.Minute):
			t.Fatalf("refused %d times, closed: %v", n, l.nc.IsClosed())
		}
	}
	s.Stop()
	s.Config.Password = "right"
	s.Start(t)
	if o, err := l.Owner(ctx, 0); err != nil || o.Epoch != 1 {
		t.Errorf("after the password was restored: %+v, %v", o, err)
	}
}

// A busy server may not greet the first connection in time. Open must try a second one.
func TestOpenRetriesAfterHandshakeTimeout(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var conns sync.WaitGroup
	defer conns.Wait()
	defer ln.Close()
	var late atomic.Bool // the next connection gets no greeting
	conns.Go(func() {
		for {
			near, err := ln.Accept()
			if err != nil {
				return
			}
			conns.Go(func() {
				defer near.Close()
				if late.CompareAndSwap(true, false) {
					io.Copy(io.Discard, near)
					return
				}
				far, err := net.Dial("tcp", strings.TrimPrefix(s.URL(), "nats://"))
				if err != nil {
					t.Error(err)
					return
				}
				conns.Go(func() {
					defer far.Close()
					io.Copy(far, near)
				})
				io.Copy(near, far)
			})
		}
	})
	retryIfStalled(3*time.Second, func() { // enough for two attempts
		late.Store(true)
		var l *Log
		if l, err = openUnsynced(Options{URL: "nats://" + ln.Addr().String(), Cluster: "px", Partitions: 1}); err == nil {
			l.Close()
		}
	})
	if err != nil {
		t.Error(err)
	}
}

// px may start before NATS when their hosts boot together.
func TestOpenWaitsForServerToStart(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	s.Stop()
	opened := make(chan error, 1)
	go func() {
		l, err := openUnsynced(Options{URL: s.URL(), Cluster: "px", Partitions: 1})
		if err == nil {
			err = l.Close()
		}
		opened <- err
	}()
	select {
	case err := <-opened:
		t.Errorf("without a server: %v", err)
	case <-time.After(5 * time.Second):
		s.Start(t)
		if err := <-opened; err != nil {
			t.Error(err)
		}
	}
}

func TestTimeoutFactorOutlastsAStalledServer(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	l := mustOpen(t, Options{URL: server.URL(), Cluster: "px", Partitions: 1, TimeoutFactor: natstest.TimeoutFactor}).Log
	server.Freeze(t)
	time.AfterFunc(ownerTimeout+attemptTimeout, server.Thaw)
	if _, err := l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b"}); err != nil {
		t.Error(err)
	}
	if n := l.nc.Stats().Reconnects; n != 0 {
		t.Errorf("the log has reconnected %d times, want 0", n)
	}
}
