// Package health collects the faults that a node detects in itself. Probes elsewhere record their findings here, and
// the node includes them in its status reports.
package health

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// maxFaults limits the faults reported per probe, to keep status reports short.
const maxFaults = 20

// Registry holds the current faults of one node. The zero value is ready to use, and any of the function fields may be
// nil.
type Registry struct {
	Version           string               // px version
	CertificateExpiry func() time.Time     // when the TLS certificate or its chain expires; zero without a certificate
	TLS               func() []comms.Fault // problems with the TLS files
	Secrets           func() string        // returns the fingerprints of the accepted cluster secrets
	Memory            func() uint64        // returns the process's memory use in bytes

	lastBackup    atomic.Int64
	rebalanceWait atomic.Pointer[string]

	mu     sync.Mutex
	faults map[string][]comms.Fault // by probe name
}

// Set replaces a probe's faults. A fault that the probe had already reported keeps its original Since time.
func (b *Registry) Set(probe string, found ...comms.Fault) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.faults[probe]
	found = slices.Clone(found[:min(len(found), maxFaults)])
	for i := range found {
		f := &found[i]
		if f.Since == 0 {
			f.Since = time.Now().UnixMilli()
		}
		if j := slices.IndexFunc(before, func(old comms.Fault) bool { return old.What == f.What }); j >= 0 {
			f.Since = before[j].Since
		}
	}
	if b.faults == nil {
		b.faults = map[string][]comms.Fault{}
	}
	b.faults[probe] = found
}

// SetLastBackup sets comms.MemberStatus.LastBackup.
func (b *Registry) SetLastBackup(unixMilli int64) { b.lastBackup.Store(unixMilli) }

// Faults returns all current faults.
func (b *Registry) Faults() (all []comms.Fault) {
	b.mu.Lock()
	for _, probe := range slices.Sorted(maps.Keys(b.faults)) {
		all = append(all, b.faults[probe]...)
	}
	b.mu.Unlock()
	if b.TLS != nil {
		all = append(all, b.TLS()...)
	}
	return all
}

// certificateExpiry returns when the certificate expires, or zero if there is none.
func (b *Registry) certificateExpiry() time.Time {
	if b.CertificateExpiry == nil {
		return time.Time{}
	}
	return b.CertificateExpiry()
}

// SetRebalanceWait sets comms.MemberStatus.RebalanceWait, and reports whether it has changed.
func (b *Registry) SetRebalanceWait(reason string) bool {
	before := b.rebalanceWait.Swap(&reason)
	return before == nil || *before != reason
}

// Describe fills in the status fields that routers and shards have in common.
func (b *Registry) Describe(m *comms.MemberStatus) {
	m.Version = b.Version
	m.Panics = contain.Count()
	m.LastBackup = b.lastBackup.Load()
	if reason := b.rebalanceWait.Load(); reason != nil {
		m.RebalanceWait = *reason
	}
	if ends := b.certificateExpiry(); !ends.IsZero() {
		m.CertificateEnds = ends.UnixMilli()
	}
	if b.Secrets != nil {
		m.Secrets = b.Secrets()
	}
	if b.Memory != nil {
		m.Memory = b.Memory()
	}
}
