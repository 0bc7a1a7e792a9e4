package stress

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// A probe is an SDK client outside the generated load, and its latencies are reported under the name "guests" (see
// Result.Guests). One probe runs each second, and should see the same latency as on an idle server.
const (
	probeRoom     = "stress-guest"
	probeInterval = time.Second
	probeTimeout  = 30 * time.Second
)

// Guests holds the latencies of the probe clients.
type Guests struct {
	Said   Latency `json:"said"`   // time to connect, join a room and have a message acknowledged
	Status Latency `json:"status"` // time to fetch everything that px status prints
}

func (r *run) probeLatencies() Guests {
	return Guests{quantiles(r.probeTimes), quantiles(r.statusTimes)}
}

// probeIdle runs several probes before any load is applied.
func (r *run) probeIdle() {
	for range 10 {
		r.probeOnce()
	}
	r.result.Alone = r.probeLatencies()
	r.resetTimes()
}

// probeLoop runs one probe after another until the run ends.
func (r *run) probeLoop() {
	for ctxtime.Sleep(r.ctx, probeInterval) == nil {
		r.probeOnce()
	}
}

func (r *run) probeOnce() {
	said, status, err := r.opts.Guests.probe(r.ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.ctx.Err() != nil:
	case err != nil:
		r.recordViolation(fmt.Errorf("latency probe: %w", err))
	default:
		record(r.probeTimes, said)
		record(r.statusTimes, status)
	}
}

// probe connects, joins a room and sends a message, as px client does. It then requests the status, as px status
// does, until every shard is included. It returns the durations of both steps.
func (p *Px) probe(ctx context.Context) (said, status time.Duration, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, probeTimeout, errors.New("no answer within "+probeTimeout.String()))
	defer cancel()
	began := time.Now()
	session, err := client.Connect(ctx, client.Options{Routers: p.routers, TLS: p.tls, EventBuffer: -1})
	if err != nil {
		return 0, 0, err
	}
	defer session.Close()
	if err := session.Join(ctx, probeRoom, nil); err != nil {
		return 0, 0, fmt.Errorf("cannot join the room: %w", err)
	}
	if _, err := session.Send(ctx, probeRoom, "hello"); err != nil {
		return 0, 0, fmt.Errorf("cannot send a message: %w", err)
	}
	said = time.Since(began)
	for {
		report, err := session.Status(ctx)
		if err != nil {
			return 0, 0, fmt.Errorf("status: %w", err)
		}
		if !slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.Unknown && m.Role == string(membership.RoleShard) }) {
			return said, time.Since(began) - said, nil
		}
	}
}
