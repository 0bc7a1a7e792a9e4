package shard

import (
	"math"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
)

// meterPeriod is the time for which a meter counts before it begins anew.
const meterPeriod = 5 * time.Second

// meter counts what has happened in a room in this period and the one before. Times are Unix times in ns.
type meter struct {
	began           int64 // when the first thing was counted
	period          int64 // number of the period of current
	current, before traffic
}

// traffic is what has happened in some time.
type traffic struct {
	stored, refused   uint64
	bytesIn, bytesOut uint64
	delays            comms.Delays
}

// at returns where to count what happens now.
func (m *meter) at(now int64) *traffic {
	switch period := now / int64(meterPeriod); period - m.period {
	case 0, -1: // the caller may have read the clock before it got the lock
	case 1:
		m.period, m.before, m.current = period, m.current, traffic{}
	default:
		*m = meter{began: now, period: period}
	}
	return &m.current
}

// flow returns what has happened for each minute, and adds the delays to others. A nil meter has counted nothing.
func (m *meter) flow(now int64, delays *comms.Delays) comms.Flow {
	if m == nil {
		return comms.Flow{}
	}
	copied := *m
	current, before := copied.at(now), &copied.before
	// A room that has just come from another shard is as busy as it was there.
	minutes := max(time.Second, min(time.Duration(now-m.began), time.Duration(now)-time.Duration(copied.period-1)*meterPeriod)).Minutes()
	rate := func(a, b uint64) uint64 { return uint64(math.Round(float64(a+b) / minutes)) }
	own := current.delays
	own.Add(&before.delays)
	delays.Add(&own)
	return comms.Flow{
		Messages: rate(current.stored, before.stored), Refused: rate(current.refused, before.refused),
		BytesIn: rate(current.bytesIn, before.bytesIn), BytesOut: rate(current.bytesOut, before.bytesOut), P99: own.P99(),
	}
}

// isOver reports whether the meter has counted nothing that flow would tell.
func (m *meter) isOver(now int64) bool { return m == nil || now/int64(meterPeriod) > m.period+1 }

// traffic returns where to count what happens in the room now.
func (r *openRoom) traffic(now int64) *traffic {
	if r.meter == nil {
		r.meter = &meter{}
	}
	return r.meter.at(now)
}

// totals counts since the shard's start. Everybody can ask for them, so private rooms are left out.
type totals struct {
	stored            atomic.Uint64 // messages and topics
	refused           atomic.Uint64 // those that the store did not take
	slowed            atomic.Uint64 // those that came too fast, and were stored later
	bytesIn, bytesOut atomic.Uint64 // as in comms.Flow
	delays            [len(comms.Delays{}.Counts)]atomic.Uint64
	delayed           atomic.Uint64 // as comms.Delays.Micros
}

// describe adds the totals to the shard's status. Those that could pass the highest number of the protocol begin anew there.
func (t *totals) describe(m *comms.MemberStatus) {
	m.Stored, m.Refused, m.Slowed = t.stored.Load(), t.refused.Load(), t.slowed.Load()
	m.BytesIn, m.BytesOut, m.Delays.Micros = t.bytesIn.Load(), t.bytesOut.Load()%comms.MaxSeq, t.delayed.Load()%comms.MaxSeq
	for class := range t.delays {
		m.Delays.Counts[class] = t.delays[class].Load()
	}
}

// countStored counts a record that was stored now. accepted is when the room took it, 0 for no message. The caller holds the
// partition's mu.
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
	if comms.IsPrivate(r.Name()) {
		return
	}
	all := &r.partition.server.totals
	all.stored.Add(1)
	all.bytesIn.Add(uint64(bytesIn))
	all.bytesOut.Add(uint64(bytesOut))
	if accepted != 0 {
		all.delays[class].Add(1)
		all.delayed.Add(uint64(delay.Microseconds()))
	}
}

// countRefused counts records that the store did not take. The caller holds the partition's mu.
func (r *openRoom) countRefused(now int64, records int) {
	r.traffic(now).refused += uint64(records)
	if !comms.IsPrivate(r.Name()) {
		r.partition.server.totals.refused.Add(uint64(records))
	}
}
