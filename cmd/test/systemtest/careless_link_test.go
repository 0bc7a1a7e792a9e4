package systemtest

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// dialFunc opens a connection, on a real or a simulated network.
type dialFunc = func(ctx context.Context, addr string) (net.Conn, error)

// slowLink is the network between one client and its servers. Unlike faultyNetwork, it also works in a synctest bubble,
// and can hold data back until the test releases it.
type slowLink struct {
	dial    dialFunc
	copying sync.WaitGroup
	packets atomic.Int64 // in flight

	mu       sync.Mutex
	delay    time.Duration // in each direction
	released chan struct{} // not nil while data is held back
	isDown   bool
	conns    []net.Conn
}

// connect returns a connection to addr that passes through the link.
func (l *slowLink) connect(ctx context.Context, addr string) (net.Conn, error) {
	near, far := net.Pipe()
	return near, l.attach(ctx, far, addr)
}

// serve connects the clients of a listener to addr, until the listener is closed.
func (l *slowLink) serve(listener net.Listener, addr string) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		l.attach(context.Background(), conn, addr) //nolint:errcheck // the client sees its connection close
	}
}

// attach relays between a client and addr. On failure, it closes the client's connection.
func (l *slowLink) attach(ctx context.Context, client net.Conn, addr string) error {
	server, err := l.dial(ctx, addr)
	if err != nil {
		client.Close()
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isDown {
		client.Close()
		server.Close()
		return errors.New("the network is unreachable")
	}
	l.conns = append(l.conns, client, server)
	l.relay(client, server)
	l.relay(server, client)
	return nil
}

// relay copies one direction of a connection in the background.
func (l *slowLink) relay(to, from net.Conn) {
	type packet struct {
		data     []byte
		due      time.Time
		released chan struct{}
	}
	inFlight := make(chan packet, 4096)
	l.copying.Go(func() {
		defer close(inFlight)
		buffer := make([]byte, 32<<10)
		for {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			l.mu.Lock()
			p := packet{append([]byte(nil), buffer[:size]...), time.Now().Add(l.delay), l.released}
			l.mu.Unlock()
			l.packets.Add(1)
			inFlight <- p
		}
	})
	l.copying.Go(func() {
		defer to.Close()
		for p := range inFlight {
			time.Sleep(time.Until(p.due))
			if p.released != nil {
				<-p.released
			}
			to.Write(p.data)
			l.packets.Add(-1)
		}
	})
}

func (l *slowLink) setDelay(delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = delay
}

// hold holds back all data until repair is called.
func (l *slowLink) hold() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.released = make(chan struct{})
}

// cut closes all connections. The data in flight is lost.
func (l *slowLink) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, conn := range l.conns {
		conn.Close()
	}
	l.conns = nil
}

// unplug closes all connections, and rejects new ones until repair is called.
func (l *slowLink) unplug() {
	l.mu.Lock()
	l.isDown = true
	l.mu.Unlock()
	l.cut()
}

// repair ends all faults. The data in flight keeps its delay.
func (l *slowLink) repair() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.released != nil {
		close(l.released)
	}
	l.delay, l.released, l.isDown = 0, nil, false
}

// whileRepaired calls do with a working link, and then restores the link's delay, stall or outage.
func (l *slowLink) whileRepaired(do func()) {
	l.mu.Lock()
	delay, wasHeld, wasDown := l.delay, l.released != nil, l.isDown
	l.mu.Unlock()
	l.repair()
	do()
	l.setDelay(delay)
	if wasHeld {
		l.hold()
	}
	if wasDown {
		l.unplug()
	}
}

// isEmpty reports whether no data is in flight.
func (l *slowLink) isEmpty() bool { return l.packets.Load() == 0 }

// close closes all connections, and waits for the link's goroutines.
func (l *slowLink) close() {
	l.repair()
	l.unplug()
	l.copying.Wait()
}
