package membershiptest

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

// Network is an in-memory network of hosts. Create it with New.
type Network struct {
	latency bool // data takes time to arrive, see EnableLatency

	mu      sync.Mutex // guards all below, and the fields of hosts, streams and views
	rng     *rand.Rand
	hosts   map[string]*Host // the newest host for each IP
	ips     int              // number of IPs assigned
	cut     map[[2]string]bool
	delays  map[string]time.Duration // extra stream latency by host IP; see SetDelay
	loss    float64                  // fraction of packets that are lost
	streams []*stream                // in creation order; connect prunes finished ones
	pruneAt int                      // length of streams at which connect next prunes
	traffic Traffic
}

// Traffic counts what hosts sent, delivered or not.
type Traffic struct {
	Packets     int64
	PacketBytes int64
	StreamBytes int64
	Connections int64 // total number of connections opened
}

// New creates a network without hosts. The seed determines packet loss and latency.
func New(seed uint64) *Network {
	return &Network{rng: rand.New(rand.NewPCG(seed, seed)), hosts: map[string]*Host{}, cut: map[[2]string]bool{}, delays: map[string]time.Duration{}}
}

// EnableLatency adds random latency to streams and dials: usually a fraction of a millisecond, and occasionally up to
// 20 ms. Call it before the first Dial. Packets always arrive at once.
func (n *Network) EnableLatency() { n.latency = true }

// Host adds a host with an IP of its own.
func (n *Network) Host() *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ips++
	return n.add(fmt.Sprintf("10.0.%d.%d", n.ips/250, n.ips%250+1))
}

// Replace adds a host that takes over the IP of a dead one.
func (n *Network) Replace(ip string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.add(ip)
}

func (n *Network) add(ip string) *Host {
	h := &Host{network: n, ip: ip, thawed: make(chan struct{}), nextPort: 20000, listeners: map[int]*listener{}}
	close(h.thawed)
	n.hosts[ip] = h
	return h
}

// Cut stops all data between a and b, in both directions, until Heal: packets are
// lost, streams deliver nothing, dials wait.
func (n *Network) Cut(a, b *Host) {
	n.SetCut(a, b, true)
	n.SetCut(b, a, true)
}

// SetCut blocks or unblocks traffic from one host to another. Stream data that is written while traffic is blocked
// arrives once it is unblocked. The block also applies to a host that replaces either of the two.
func (n *Network) SetCut(from, to *Host, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if cut {
		n.cut[[2]string{from.ip, to.ip}] = true
		return
	}
	delete(n.cut, [2]string{from.ip, to.ip})
	n.wakeReaders()
}

// SetDelay adds a delay to all stream data from and to a host.
func (n *Network) SetDelay(h *Host, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delays[h.ip] = d
}

// Lose sets the fraction of packets that are dropped. Streams lose nothing.
func (n *Network) Lose(share float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loss = share
}

// Heal unblocks all traffic that Cut or SetCut has blocked, and removes all delays and packet loss. Frozen hosts stay
// frozen.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
	clear(n.delays)
	n.loss = 0
	n.wakeReaders()
}

// Traffic returns the totals sent so far.
func (n *Network) Traffic() Traffic {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.traffic
}

// OpenConnections returns the number of connections that are open at both ends.
func (n *Network) OpenConnections() (connections int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.streams {
		if !s.readerGone && !s.writerGone {
			connections++
		}
	}
	return connections / 2 // each connection has two streams, one per direction
}

// connected reports whether data passes between two hosts in both directions.
func (n *Network) connected(a, b *Host) bool {
	return !n.cut[[2]string{a.ip, b.ip}] && !n.cut[[2]string{b.ip, a.ip}]
}

// delay returns a random latency from one host to another.
func (n *Network) delay(from, to *Host) time.Duration {
	d := n.delays[from.ip] + n.delays[to.ip]
	if !n.latency {
		return d
	}
	d += 50*time.Microsecond + time.Duration(n.rng.ExpFloat64()*float64(200*time.Microsecond))
	if n.rng.IntN(200) == 0 {
		d += time.Duration(n.rng.Int64N(int64(20 * time.Millisecond)))
	}
	return d
}

// wakeReaders wakes the blocked reads of all streams, after traffic between hosts was unblocked or a host was thawed.
func (n *Network) wakeReaders() {
	for _, s := range n.streams {
		signalChan(s.readable)
	}
}
