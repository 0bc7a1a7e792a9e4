package netns

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	logPort    = 4222
	gossipPort = 7946
)

// newNetwork returns a network of machines that echo TCP and UDP on both ports.
func newNetwork(t *testing.T, names ...string) (*Network, []*Machine) {
	t.Helper()
	testlevel.System(t)
	n, err := New()
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	var machines []*Machine
	for _, name := range names {
		m, err := n.Machine(name)
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
		for _, port := range []int{logPort, gossipPort} {
			if err := m.Do(func() error { return serve(t, m.Addr(), port) }); err != nil {
				t.Fatal(err)
			}
		}
	}
	return n, machines
}

// serve runs a TCP and UDP echo server.
func serve(t *testing.T, addr string, port int) error {
	at := net.JoinHostPort(addr, strconv.Itoa(port))
	l, err := net.Listen("tcp", at)
	if err != nil {
		return err
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				io.Copy(c, c)
				c.Close()
			}()
		}
	}()
	p, err := net.ListenPacket("udp", at)
	if err != nil {
		return err
	}
	t.Cleanup(func() { p.Close() })
	go func() {
		b := make([]byte, 100)
		for {
			size, from, err := p.ReadFrom(b)
			if err != nil {
				return
			}
			p.WriteTo(b[:size], from) //nolint:errcheck // UDP may be lost anyway
		}
	}()
	return nil
}

// packetTimeout returns how long to wait for a packet. The wait for an expected packet is long, because the receiver may be
// busy.
func packetTimeout(passes bool) time.Duration {
	if passes {
		return 10 * time.Second
	}
	return 300 * time.Millisecond
}

// echoes reports whether a probe sent through from is echoed. expected only selects the timeout.
func echoes(t *testing.T, from func(func() error) error, network, addr string, port int, expected bool) bool {
	t.Helper()
	var got string
	err := from(func() error {
		c, err := net.DialTimeout(network, net.JoinHostPort(addr, strconv.Itoa(port)), packetTimeout(expected))
		if err != nil {
			return err
		}
		defer c.Close()
		c.SetDeadline(time.Now().Add(packetTimeout(expected)))
		if _, err := io.WriteString(c, "word"); err != nil {
			return err
		}
		b := make([]byte, 4)
		_, err = io.ReadFull(c, b)
		got = string(b)
		return err
	})
	var timeout net.Error
	silence := errors.As(err, &timeout) && timeout.Timeout() ||
		errors.Is(err, syscall.EHOSTUNREACH) // from the sender's own kernel, once neighbour discovery fails after 3 s
	if err != nil && !silence {
		t.Errorf("%s to %s:%d: %v; a packet that is dropped is nobody's error", network, addr, port, err)
	}
	return got == "word"
}

func here(f func() error) error { return f() }

func TestFaultsBlockOnlyTheirTraffic(t *testing.T) {
	t.Parallel()
	n, m := newNetwork(t, "a", "b", "c")
	a, b, c := m[0], m[1], m[2]
	type way struct {
		network string
		from    *Machine // nil: the test's own process
		to      *Machine
		port    int
	}
	var all []way
	for _, network := range []string{"tcp", "udp"} {
		for _, from := range []*Machine{nil, a, b, c} {
			for _, to := range m {
				if from != to {
					all = append(all, way{network, from, to, logPort}, way{network, from, to, gossipPort})
				}
			}
		}
	}
	cut := func(c Cut) func() (func() error, error) {
		return func() (func() error, error) { return n.Cut(c) }
	}
	between := func(w way, x, y *Machine) bool { return w.from == x && w.to == y || w.from == y && w.to == x }
	for _, test := range []struct {
		name string
		do   func() (func() error, error)
		gone func(way) bool
	}{
		{"nothing", func() (func() error, error) { return n.Heal, nil }, func(way) bool { return false }},
		{"one machine off the bridge", func() (func() error, error) {
			return func() error { return n.Rejoin(a) }, n.Isolate(a)
		}, func(w way) bool { return w.from == a || w.to == a }},
		{"halves", cut(Cut{From: []string{a.Addr()}, To: []string{b.Addr(), c.Addr()}, Both: true}),
			func(w way) bool { return between(w, a, b) || between(w, a, c) }},
		// An echo needs both directions, so a one-way cut breaks it for both ends. TestOneWayCutPassesOtherDirection
		// checks which packets are dropped.
		{"one way", cut(Cut{From: []string{a.Addr()}, To: []string{b.Addr()}}), func(w way) bool { return between(w, a, b) }},
		{"one port", cut(Cut{From: []string{a.Addr()}, To: []string{b.Addr()}, Both: true, Ports: []int{logPort}}),
			func(w way) bool { return between(w, a, b) && w.port == logPort }},
		{"two ports", cut(Cut{From: []string{a.Addr()}, To: []string{b.Addr()}, Both: true, Ports: []int{logPort, gossipPort}}),
			func(w way) bool { return between(w, a, b) }},
		{"from the test's process", cut(Cut{From: []string{n.Host()}, To: []string{c.Addr()}}), func(w way) bool { return w.from == nil && w.to == c }},
		{"all of UDP", func() (func() error, error) { return n.LoseUDP(100) },
			func(w way) bool { return w.network == "udp" }},
	} {
		t.Run(test.name, func(t *testing.T) {
			heal, err := test.do()
			if err != nil {
				t.Fatal(err)
			}
			wrong := make(chan string, len(all))
			for _, w := range all {
				go func() {
					from, name := here, "here"
					if w.from != nil {
						from, name = w.from.Do, w.from.Name
					}
					want := !test.gone(w)
					if got := echoes(t, from, w.network, w.to.Addr(), w.port, want); got != want {
						wrong <- fmt.Sprintf("%s from %s to %s:%d: answered %t, want %t", w.network, name, w.to.Name, w.port, got, want)
						return
					}
					wrong <- ""
				}()
			}
			for range all {
				if s := <-wrong; s != "" {
					t.Error(s)
				}
			}
			if err := heal(); err != nil {
				t.Fatal(err)
			}
			for _, to := range m {
				for _, network := range []string{"tcp", "udp"} {
					if !echoes(t, here, network, to.Addr(), logPort, true) {
						t.Errorf("%s to %s does not pass after the heal", network, to.Name)
					}
				}
			}
		})
	}
}

// TestOneWayCutPassesOtherDirection sends single packets, which need no reply.
func TestOneWayCutPassesOtherDirection(t *testing.T) {
	n, m := newNetwork(t, "a", "b")
	socket := func(m *Machine) net.PacketConn {
		var p net.PacketConn
		err := m.Do(func() (err error) {
			p, err = net.ListenPacket("udp", m.Addr()+":9000")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { p.Close() })
		return p
	}
	a, b := socket(m[0]), socket(m[1])
	if _, err := n.Cut(Cut{From: []string{m[0].Addr()}, To: []string{m[1].Addr()}}); err != nil {
		t.Fatal(err)
	}
	passes := func(from, to net.PacketConn, expected bool) bool {
		if _, err := from.WriteTo([]byte("word"), to.LocalAddr()); err != nil {
			t.Fatal(err)
		}
		to.SetReadDeadline(time.Now().Add(packetTimeout(expected)))
		_, _, err := to.ReadFrom(make([]byte, 10))
		return err == nil
	}
	if !passes(b, a, true) {
		t.Error("b to a does not pass")
	}
	if passes(a, b, false) {
		t.Error("a to b passes")
	}
}

func TestHealClearsFaultsAndCloseRemovesNetwork(t *testing.T) {
	n, m := newNetwork(t, "a", "b")
	if _, err := n.Cut(Cut{From: []string{n.Host()}, To: []string{m[0].Addr()}}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.LoseUDP(100); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{n.Isolate(m[1]), n.Slow(m[0], 64<<10), n.Heal()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, to := range m {
		if !echoes(t, here, "udp", to.Addr(), logPort, true) {
			t.Errorf("%s does not answer", to.Name)
		}
	}
	cmd := exec.Command("cat", "/proc/net/fib_trie")
	var out strings.Builder
	cmd.Stdout = &out
	if err := errors.Join(m[0].Start(cmd), cmd.Wait()); err != nil || !strings.Contains(out.String(), m[0].Addr()) {
		t.Errorf("a process does not run on its machine: %v", err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range addrs {
		if strings.HasPrefix(a.String(), n.Host()+"/") {
			t.Errorf("%s is still there", a)
		}
	}
}
