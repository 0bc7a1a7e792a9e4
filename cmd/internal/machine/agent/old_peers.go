package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// A first machine that has lost its data directory founds a second cluster at its next start. The only evidence is that
// the machines of the old cluster keep calling its control port. It cannot authenticate them, so anyone who reaches that
// port could do the same. Therefore only a cluster that is new, started empty and has no other machine stops.

// ErrOldPeers is returned by a new cluster whose address still belongs to a machine of another cluster.
var ErrOldPeers = errors.New("stopped, so that this machine does not serve a second, empty cluster")

const (
	// newClusterAge is how long a cluster counts as new.
	newClusterAge = time.Hour
	// A host is an old peer after oldPeerCalls calls, each within oldPeerSilence of the one before. An operator's
	// command calls only once.
	oldPeerCalls   = 4
	oldPeerSilence = 2 * noStoreSyncInterval
	// firstCallDelay is the longest time between two connection attempts of an old peer that has a store.
	firstCallDelay = 2 * time.Second
	// maxCallers limits the memory that strangers can occupy.
	maxCallers = 256
)

// foreignCalls counts the recent calls from machines of other clusters.
type foreignCalls struct {
	handshakes sync.Map // has a net.Conn as key while its peer may be a machine

	mu     sync.Mutex
	byHost map[string]caller
}

type caller struct {
	calls int
	last  time.Time
}

// add records a call, and reports whether it makes the host an old peer.
func (f *foreignCalls) add(host string, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.expire(now)
	c, known := f.byHost[host]
	if !known && len(f.byHost) >= maxCallers {
		return false
	}
	if f.byHost == nil {
		f.byHost = map[string]caller{}
	}
	f.byHost[host] = caller{calls: c.calls + 1, last: now}
	return c.calls+1 == oldPeerCalls
}

// hosts returns the sorted hosts that have made at least the given number of calls.
func (f *foreignCalls) hosts(calls int, now time.Time) (hosts []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.expire(now)
	for host, c := range f.byHost {
		if c.calls >= calls {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

func (f *foreignCalls) expire(now time.Time) {
	maps.DeleteFunc(f.byHost, func(_ string, c caller) bool { return now.Sub(c.last) > oldPeerSilence })
}

// watchHandshakes makes the control server notice machines that reject its certificate. They do so before they present
// their own.
func (a *Agent) watchHandshakes(server *http.Server, config *tls.Config) {
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if machine.IsMachineHello(hello) {
			a.foreign.handshakes.Store(hello.Conn, true)
		}
		return nil, nil
	}
	server.ConnState = func(conn net.Conn, state http.ConnState) {
		secure, ok := conn.(*tls.Conn)
		if !ok || state != http.StateClosed {
			return
		}
		_, fromMachine := a.foreign.handshakes.LoadAndDelete(secure.NetConn())
		if fromMachine && machine.IsTLSRefusal(secure.Handshake()) { // Handshake returns its earlier result.
			a.noteForeignCall(conn.RemoteAddr().String())
		}
	}
}

// noteForeignCall handles a call by a machine of another cluster, which came from the given host and port.
func (a *Agent) noteForeignCall(from string) {
	host, _, err := net.SplitHostPort(from)
	state := a.file.State()
	if err != nil || len(state.Roster.Members) > 1 || !a.foreign.add(host, time.Now()) {
		return
	}
	if !isNewCluster(state, time.Now()) {
		a.logger.Warn(oldPeerFault+": "+oldPeerRemedy(host), "from", host)
		return
	}
	err = a.file.Update(func(s *machine.State) { s.Contested = true })
	a.abort(errors.Join(err, fmt.Errorf("%w: a machine of another cluster, at %s, keeps calling this address. "+
		"If this machine has lost its data, check that the disk of %s is mounted; otherwise move that directory away and keep it. "+
		"Then start px with the cluster's --peers, or run "+
		"px up --join TOKEN --replaces NAME with the output of px machine token and px machine list on %[2]s. "+
		"To run a new cluster here anyway, add --new-cluster", ErrOldPeers, host, a.cfg.Data)))
}

// isNewCluster reports whether the machine stops if old peers call it.
func isNewCluster(s machine.State, now time.Time) bool {
	young := s.FoundedEmpty != 0 && now.Sub(time.Unix(s.FoundedEmpty, 0)).Abs() < newClusterAge
	return len(s.Roster.Members) == 1 && (young || s.Contested)
}

// awaitOldPeers gives the old peers of a new cluster time to call, before the cluster acknowledges any message.
func (a *Agent) awaitOldPeers(ctx context.Context) error {
	if !isNewCluster(a.file.State(), time.Now()) {
		return nil
	}
	if err := ctxtime.Sleep(ctx, firstCallDelay); err != nil {
		return err
	}
	if len(a.foreign.hosts(1, time.Now())) == 0 {
		return nil
	}
	return ctxtime.Sleep(ctx, oldPeerCalls*syncInterval)
}

const oldPeerFault = "a machine of another cluster keeps calling this machine"

func oldPeerRemedy(host string) string {
	return "if the cluster of " + host + " is still in use, replace this machine in it (px up --join TOKEN --replaces NAME, " +
		"with a new data directory). Otherwise stop px on " + host + ", and " + machine.MoveAway
}

// oldPeerFaults reports the old peers of a cluster that does not stop for them.
func (a *Agent) oldPeerFaults() []comms.Fault {
	hosts := a.foreign.hosts(oldPeerCalls, time.Now())
	if len(hosts) == 0 {
		return nil
	}
	return []comms.Fault{{What: oldPeerFault, Remedy: oldPeerRemedy(hosts[0])}}
}
