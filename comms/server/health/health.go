// Package health holds what a member of a cluster knows of its own health. Probes put there
// what they find, and the member's status tells it to others.
package health

import (
	"maps"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
)

// maxFaults is how many faults of one probe a member reports: its status must stay short.
const maxFaults = 20

// Board has the faults that one member sees. Its zero value is ready.
type Board struct {
	Version         string               // of px
	CertificateEnds func() time.Time     // when others begin to refuse the member's TLS certificate; zero: it has none. nil: the same
	TLS             func() []comms.Fault // what is wrong with the member's TLS files. nil: it has none
	Secrets         func() string        // comms.MemberStatus.Secrets. nil: it tells none
	Memory          func() uint64        // comms.MemberStatus.Memory. nil: the same

	mu     sync.Mutex
	faults map[string][]comms.Fault // by the name of the probe that found them
}

// Set replaces what a probe has found. A fault that the probe had found before keeps the time
// since when it lasts.
func (b *Board) Set(probe string, found ...comms.Fault) {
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

// Faults lists all that does not work.
func (b *Board) Faults() (all []comms.Fault) {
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

// certificateEnds is when the certificate expires, zero if there is none.
func (b *Board) certificateEnds() time.Time {
	if b.CertificateEnds == nil {
		return time.Time{}
	}
	return b.CertificateEnds()
}

// Describe adds to a member's status what all members say of themselves.
func (b *Board) Describe(m *comms.MemberStatus) {
	m.Version = b.Version
	if ends := b.certificateEnds(); !ends.IsZero() {
		m.CertificateEnds = ends.UnixMilli()
	}
	if b.Secrets != nil {
		m.Secrets = b.Secrets()
	}
	if b.Memory != nil {
		m.Memory = b.Memory()
	}
}
