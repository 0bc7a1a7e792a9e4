package faulttest

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
)

// lostTailWarning begins the warning of a shard whose append has returned roomlog.ErrLostTail.
const lostTailWarning = "storage has lost its newest records"

// machineKeys returns keys with the secret that a host has now. They do not follow a rotation.
func (c *Cluster) machineKeys(host string) (*machine.Keys, error) {
	secret, err := membership.ReadSecret(c.dataOf(host), "", "")
	return machine.NewKeys("test", func() (membership.Secret, error) { return secret, err })
}

// checkRefusal returns an error unless a machine's store and control ports answer the keys with only a TLS alert.
func checkRefusal(ctx context.Context, addr machine.Addr, keys *machine.Keys) error {
	config := keys.TLS()
	config.VerifyConnection = nil // Only the machine's own check is under test.
	for _, port := range []machine.Port{machine.PortStore, machine.PortRoutes, machine.PortControl} {
		dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 5 * time.Second}, Config: config}
		conn, err := dialer.DialContext(ctx, "tcp", addr.At(port))
		if err == nil { // In TLS 1.3 the client learns of the refusal at its first read.
			if err = conn.SetDeadline(time.Now().Add(5 * time.Second)); err == nil {
				_, err = conn.Read(make([]byte, 1))
			}
			conn.Close()
		}
		if !machine.IsTLSRefusal(err) {
			return fmt.Errorf("%s answers the old secret with %v, want a TLS refusal", addr.At(port), err)
		}
	}
	return nil
}

// stepWithin is step for a cluster of machines. No room may wait longer than limit; 0 means no limit.
func (r *run) stepWithin(ctx context.Context, name string, limit time.Duration, do func() error) {
	r.t.Helper()
	if r.waitLimits == nil {
		r.waitLimits = map[string]time.Duration{}
	}
	r.waitLimits[name] = limit
	r.step(ctx, name, do)
}

// reportMachineWaits prints and checks the longest wait of any room during each fault and step. Unlike a pause, that
// includes the time after the fault has been healed.
func (r *run) reportMachineWaits(b *strings.Builder, c *checker.Report, noise time.Duration) {
	fmt.Fprintln(b, "  the longest wait of any room in ms (limits in brackets):")
	for _, event := range c.Events {
		if event.Name == "" {
			continue
		}
		most, longest, where := r.waitLimits[event.Name], time.Duration(0), ""
		for _, e := range r.episodes {
			if e.ID == event.Name && e.alone {
				most = e.Nemesis.Limits.Max
			}
		}
		for _, room := range r.load.Rooms() {
			if took := c.Longest(room, event); took > longest {
				longest, where = took, room
			}
		}
		fmt.Fprintf(b, "    %-22s %-6s %6d %-7s #%s\n", event.Name, event.Code, longest.Milliseconds(), limit(most), where)
		if most > 0 && longest > failThreshold(most+noise) && !r.plan.SkipLimits {
			r.t.Errorf("%s: #%s waited for %s, at most %s is allowed and the machine adds up to %s by itself", event.Name, where, longest.Round(time.Millisecond), most, noise.Round(time.Millisecond))
		}
	}
	if n := r.cluster.countLogged(lostTailWarning); n > 0 {
		r.t.Errorf("shards have logged %q %d times, although no store has lost anything", lostTailWarning, n)
	}
	if err := r.cluster.checkNoFalseAlarm(); err != nil {
		r.t.Error(err)
	}
}
