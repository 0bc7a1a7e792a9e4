// Package latency remembers how slow an operation has recently been, so that timeouts can follow a slow cluster
// without delaying the failover of a fast one.
package latency

import (
	"math"
	"sync"
	"time"
)

// halfLife is the time after which a measurement counts half.
const halfLife = 3 * time.Second

// Peak is the longest of the recent measurements. Unlike an average, it is not lowered by a burst of fast local
// operations. The zero value is ready for use, and it is safe for concurrent use.
type Peak struct {
	mu      sync.Mutex
	longest time.Duration
	at      time.Time
}

// Observe adds a measurement.
func (p *Peak) Observe(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if took > p.decayed() {
		p.longest, p.at = took, time.Now()
	}
}

// Get returns the longest measurement, reduced according to its age.
func (p *Peak) Get() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.decayed()
}

func (p *Peak) decayed() time.Duration {
	return time.Duration(float64(p.longest) * math.Exp2(-float64(time.Since(p.at))/float64(halfLife)))
}
