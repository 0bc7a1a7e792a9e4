package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// isolatedAfter is how long a machine may reach no other store before it logs the addresses that it dials.
const isolatedAfter = 5 * time.Second

// warnOfLoopback warns if the machine's host name has made it listen where no other machine can reach it. Debian and
// Ubuntu map a machine's own name to 127.0.1.1.
func (a *Agent) warnOfLoopback(addr machine.Addr) {
	if bound, ok := a.control.Addr().(*net.TCPAddr); ok && bound.IP.IsLoopback() && addr.HasHostName() {
		a.logger.Warn("other machines cannot reach this machine, because its host name resolves to a loopback address here: "+
			"correct the name's line in /etc/hosts and restart px, or pass an IP address to --machine", "name", addr.Host(), "ip", bound.IP)
	}
}

// hostsFileHint returns further advice for a machine that does not respond at one of the addresses.
func hostsFileHint(addrs ...machine.Addr) string {
	i := slices.IndexFunc(addrs, machine.Addr.HasHostName)
	if i < 0 {
		return ""
	}
	return fmt.Sprintf(". Also check that /etc/hosts on %s does not map that name to a loopback address, such as 127.0.1.1", addrs[i].Host())
}

// otherStores returns the other machines that have a store, and whether none of them has reported recently.
func (a *Agent) otherStores() (others []machine.Member, isolated bool) {
	name := a.Self().Name
	others = slices.DeleteFunc(a.roster().Stores(), func(m machine.Member) bool { return m.Name == name })
	anyUp := slices.ContainsFunc(others, func(m machine.Member) bool {
		_, up := a.peers.get(m)
		return up
	})
	return others, len(others) > 0 && !anyUp
}

// findCluster runs until ctx ends. While the machine reaches no other store, it logs the addresses that it dials. Until
// it first reaches one, it also calls the addresses in the join token, which are newer than the roster if the whole
// cluster has moved.
func (a *Agent) findCluster(ctx context.Context) error {
	token, since, logged := a.opts.Token, time.Now(), false
	for ctxtime.Tick(ctx, syncInterval) == nil {
		others, isolated := a.otherStores()
		if !isolated {
			token, since, logged = nil, time.Now(), false
			continue
		}
		if token != nil {
			a.syncWithAddrs(ctx, token.Addrs)
		}
		if _, isolated = a.otherStores(); isolated && !logged && time.Since(since) >= isolatedAfter {
			logged = true
			a.logger.Warn("cannot reach any other machine: start px there, and check the firewalls. If all addresses have changed, "+
				"run px machine token on one machine, and restart the others with --machine ADDR --join TOKEN", "dialling", describeAddrs(others))
		}
	}
	return ctx.Err()
}

// syncWithAddrs exchanges reports with whichever machines of the cluster respond at addrs.
func (a *Agent) syncWithAddrs(ctx context.Context, addrs []machine.Addr) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout+syncTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, addr := range addrs {
		calls.Go(func() {
			name, err := machine.Identify.Call(ctx, a.client, addr, struct{}{})
			if err == nil && name != a.Self().Name {
				a.syncWith(ctx, machine.Member{Name: name, Addr: addr}) //nolint:errcheck // syncWith logs the error, and the caller retries
			}
		})
	}
	calls.Wait()
}

func describeAddrs(members []machine.Member) string {
	var parts []string
	for _, m := range members {
		parts = append(parts, m.Name+" at "+m.Addr.At(machine.PortControl))
	}
	return strings.Join(parts, ", ")
}

// isRefusal reports whether an exchange of reports has failed because of a different secret or cluster.
func isRefusal(err error) bool {
	_, rejected := errors.AsType[*machine.RejectedError](err)
	return rejected || errors.Is(err, machine.ErrWrongSecret) || machine.IsTLSRefusal(err)
}

// explainRefusal returns the warning for a machine whose exchange of reports keeps failing with a refusal.
func explainRefusal(m machine.Member, err error) string {
	_, otherCluster := errors.AsType[*machine.RejectedError](err)
	if wrong, ok := errors.AsType[*machine.WrongSecretError](err); ok && wrong.Peer != m.Name {
		otherCluster = true
	}
	if !otherCluster {
		return "cannot connect to a machine, because its cluster secret differs from this machine's: " +
			"copy the current secret file, or PX_SECRET, to the machine that has a wrong one or missed a rotation, and restart px there"
	}
	return fmt.Sprintf("cannot connect to a machine, because another cluster responds at its address, %s. "+
		"If that machine has lost its data, move its data directory away and keep it, and run px up --join TOKEN --replaces %s there. "+
		"If the cluster was restored there from a backup, move this machine's data directory away and keep it, "+
		"because it is newer than the backup, and join with a new token", m.Addr, m.Name)
}
