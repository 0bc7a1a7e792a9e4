package shard

import (
	"math"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/balance"
)

// meterPeriod is the length of a meter's counting period.
const meterPeriod = 5 * time.Second

// trafficMeter counts a room's traffic in the current and the previous period. Times are monotonic nanoseconds.
type trafficMeter struct {
	began             int64 // when counting began
	period            int64 // index of the current period
	current, previous traffic
}

// traffic holds the counters of one period.
type traffic struct {
	stored, rejected  uint64
	bytesIn, bytesOut uint64
	delays            comms.Delays
}

// countersAt returns the counters for the given time, and starts a new period if necessary.
func (m *trafficMeter) countersAt(now int64) *traffic {
	switch period := now / int64(meterPeriod); period - m.period {
	case 0, -1:
		// A difference of -1 occurs if the caller read the clock before it got the lock, and another caller has started
		// a new period since.
	case 1:
		m.period, m.previous, m.current = period, m.current, traffic{}
	default:
		*m = trafficMeter{began: now, period: period}
	}
	return &m.current
}

// ratesPerMinute returns the traffic per minute, and adds the meter's latencies to delays. A nil meter has no traffic.
func (m *trafficMeter) ratesPerMinute(now int64, delays *comms.Delays) comms.Flow {
	if m == nil {
		return comms.Flow{}
	}
	copied := *m
	current, before := copied.countersAt(now), &copied.previous
	// Divide by the time actually measured, so that a room that has just moved here shows its true rate.
	minutes := max(time.Second, min(time.Duration(now-m.began), time.Duration(now)-time.Duration(copied.period-1)*meterPeriod)).Minutes()
	rate := func(a, b uint64) uint64 { return uint64(math.Round(float64(a+b) / minutes)) }
	roomDelays := current.delays
	roomDelays.Add(&before.delays)
	delays.Add(&roomDelays)
	return comms.Flow{
		Messages: rate(current.stored, before.stored), Refused: rate(current.rejected, before.rejected),
		BytesIn: rate(current.bytesIn, before.bytesIn), BytesOut: rate(current.bytesOut, before.bytesOut), P99: roomDelays.P99(),
	}
}

// isStale reports whether the meter has no counts recent enough for ratesPerMinute to include.
func (m *trafficMeter) isStale(now int64) bool {
	return m == nil || now/int64(meterPeriod) > m.period+1
}

// traffic returns the room's counters for the given time.
func (r *openRoom) traffic(now int64) *traffic {
	if r.meter == nil {
		r.meter = &trafficMeter{}
	}
	return r.meter.countersAt(now)
}

// trafficTotals holds the counters since the shard started. Any client can read them, so they exclude private rooms.
type trafficTotals struct {
	stored            atomic.Uint64 // records that were stored, such as messages and topics
	rejected          atomic.Uint64 // records that storage rejected
	throttled         atomic.Uint64 // records delayed by the rate limit
	load              atomic.Uint64 // see comms.MemberStatus.Load
	bytesIn, bytesOut atomic.Uint64 // bytes of stored message text, and of events sent to subscribers
	delays            [len(comms.Delays{}.Counts)]atomic.Uint64
	totalDelayMicros  atomic.Uint64 // sum of all commit latencies, in microseconds
}

// addToStatus adds the totals to the shard's status. Counters that could exceed the protocol's largest number wrap
// around.
func (t *trafficTotals) addToStatus(m *comms.MemberStatus) {
	m.Stored, m.Refused, m.Slowed = t.stored.Load(), t.rejected.Load(), t.throttled.Load()
	m.BytesIn, m.BytesOut, m.Delays.Micros = t.bytesIn.Load(), t.bytesOut.Load()%comms.MaxSeq, t.totalDelayMicros.Load()%comms.MaxSeq
	m.Load = t.load.Load()
	for class := range t.delays {
		m.Delays.Counts[class] = t.delays[class].Load()
	}
}

// countStored counts a stored record. accepted is when the room queued it, or 0 if it is not a message. The caller
// holds the partition's mu.
func (r *openRoom) countStored(now, accepted int64, bytesIn, bytesOut int) {
	delay := time.Duration(max(0, now-accepted))
	class := comms.DelayClass(delay)
	recent := r.traffic(now)
	recent.stored++
	recent.bytesIn += uint64(bytesIn)
	recent.bytesOut += uint64(bytesOut)
	if accepted != 0 {
		recent.delays.Counts[class]++
	}
	cost := balance.Cost(len(r.subscribers))
	r.partition.load += cost
	r.partition.server.counts.load.Add(cost)
	if comms.IsPrivate(r.Name()) {
		return
	}
	all := &r.partition.server.totals
	all.stored.Add(1)
	all.load.Add(cost)
	all.bytesIn.Add(uint64(bytesIn))
	all.bytesOut.Add(uint64(bytesOut))
	if accepted != 0 {
		all.delays[class].Add(1)
		all.totalDelayMicros.Add(uint64(delay.Microseconds()))
	}
}

// countRejected counts records that storage rejected. The caller holds the partition's mu.
func (r *openRoom) countRejected(now int64, records int) {
	r.traffic(now).rejected += uint64(records)
	if !comms.IsPrivate(r.Name()) {
		r.partition.server.totals.rejected.Add(uint64(records))
	}
}
