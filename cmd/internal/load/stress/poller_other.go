//go:build !linux

package stress

import (
	"net"

	"positivity-exchange/resources/ctxtime"
)

// poller sends the messages that are due under fixed-rate (open-loop) sending. On this system it reads no connections:
// each has a goroutine.
type poller struct{ engine *engine }

func newPoller(e *engine) (*poller, error) { return &poller{e}, nil }

func (p *poller) run() {
	for p.engine.profile.openLoop() {
		p.engine.mu.Lock()
		wait := p.engine.sendDue() - p.engine.now()
		p.engine.mu.Unlock()
		if ctxtime.Sleep(p.engine.ctx, wait) != nil {
			return
		}
	}
}

func (p *poller) stop() {} // poller.run returns when the engine's context is done

func (p *poller) close() {}

func (p *poller) delayAcks() error { return nil }

func (p *poller) receivedSegments() int64 { return 0 }

func (e *engine) open(l *link, nc net.Conn) error { return e.openReader(l, nc) }
