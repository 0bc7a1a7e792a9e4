package checker

import (
	"maps"
	"slices"
	"time"
)

// Window is the time before and after an event (a fault or a room move) in which messages count towards the event's
// pause. A message's latency runs from its scheduled send time to its acknowledgement. A room's pause is the highest
// latency in the window, minus the room's usual highest latency: the median over its windows without events.
const Window = time.Second

// settleTime is the time after a fault or move during which no window is used for the baseline latency.
const settleTime = 2 * time.Second

type latencySample struct {
	due, took int64
	line      int // history line of the acknowledgement
}

// Pause is the extra message latency that a fault or a room move caused in a room.
type Pause struct {
	Event Occurrence
	Room  string
	Owner string        // the room's owner at the time of the event
	Took  time.Duration // the highest message latency minus the baseline latency; never negative
	Base  time.Duration
	Line  int  // history line of the slowest acknowledgement
	Moved bool // the room moved to another owner
}

// Pauses returns the pause that each fault caused in each room with traffic, and the pause that each move caused in
// the room that moved. causes reports whether the named fault can make rooms move; moves around such a fault are not
// listed separately.
func (r *Report) Pauses(causes func(fault string) bool) []Pause {
	var list []Pause
	for _, room := range slices.Sorted(maps.Keys(r.samples)) {
		samples := r.samples[room]
		if len(samples) == 0 {
			continue
		}
		base := baselineLatency(samples, r.Events, room)
		add := func(e Occurrence) {
			took, line := worstLatencyAround(samples, e.At)
			if line == 0 {
				return
			}
			p := Pause{Event: e, Room: room, Owner: r.ownerAt(room, e.At), Took: max(0, took-base), Base: base, Line: line, Moved: e.Name == ""}
			for _, m := range r.Events {
				p.Moved = p.Moved || m.Name == "" && m.Room == room && m.At >= e.At && m.At <= e.Over+int64(settleTime)
			}
			list = append(list, p)
		}
		for _, e := range r.Events {
			if e.Name != "" || e.Room == room && !r.isCausedByFault(e, causes) {
				add(e)
			}
		}
	}
	return list
}

// Longest returns the highest latency, from due time to acknowledgement, of the room's messages that were due during
// a fault.
func (r *Report) Longest(room string, fault Occurrence) time.Duration {
	return longestLatencyDuring(r.samples[room], fault)
}

func longestLatencyDuring(samples []latencySample, fault Occurrence) (took time.Duration) {
	for _, s := range samples {
		if s.due >= fault.At && s.due <= fault.Over {
			took = max(took, time.Duration(s.took))
		}
	}
	return took
}

// isCausedByFault reports whether a fault may have caused a move.
func (r *Report) isCausedByFault(move Occurrence, causes func(string) bool) bool {
	return slices.ContainsFunc(r.Events, func(f Occurrence) bool {
		return f.Name != "" && causes(f.Name) && move.At >= f.At-int64(2*Window) && move.At <= f.Over+int64(settleTime)
	})
}

func (r *Report) ownerAt(room string, at int64) (owner string) {
	for _, o := range r.owners[room] {
		if o.At < at {
			owner = o.Code
		}
	}
	return owner
}

// Noise estimates the delay that the machine adds regardless of faults: the highest latency in any time window without
// a fault or room move, minus that room's baseline. It is at least the longest delay in sending a message, because
// pauses count from due times.
func (r *Report) Noise() (noise time.Duration) {
	noise = r.maxSendDelay
	for room, samples := range r.samples {
		free, _ := worstLatencyPerWindow(samples, r.Events, room)
		if len(free) > 0 {
			noise = max(noise, slices.Max(free)-Percentile(free, 0.5))
		}
	}
	return noise
}

func worstLatencyAround(samples []latencySample, at int64) (took time.Duration, line int) {
	for _, s := range samples {
		if d := s.due - at; d > -int64(Window) && d < int64(Window) && (line == 0 || time.Duration(s.took) > took) {
			took, line = time.Duration(s.took), s.line
		}
	}
	return took, line
}

// baselineLatency returns a room's normal latency: the median of the worst latencies of its time windows (see Window)
// without a fault or room move, or of all windows if each has one.
func baselineLatency(samples []latencySample, events []Occurrence, room string) time.Duration {
	free, all := worstLatencyPerWindow(samples, events, room)
	if len(free) == 0 {
		free = all
	}
	return Percentile(free, 0.5)
}

// worstLatencyPerWindow returns the worst latency of each of a room's time windows (see Window) without a fault or room
// move, and of all its windows.
func worstLatencyPerWindow(samples []latencySample, events []Occurrence, room string) (free, all []time.Duration) {
	if len(samples) == 0 {
		return nil, nil
	}
	end := samples[len(samples)-1].due
	for at := samples[0].due + int64(Window); at < end; at += int64(Window / 2) {
		took, line := worstLatencyAround(samples, at)
		if line == 0 {
			continue
		}
		all = append(all, took)
		if !slices.ContainsFunc(events, func(e Occurrence) bool {
			return (e.Name != "" || e.Room == room) && at+int64(Window) > e.At-int64(Window) && at-int64(Window) < e.Over+int64(settleTime)
		}) {
			free = append(free, took)
		}
	}
	return free, all
}

// Percentile sorts figures in place and returns their p-quantile, with p between 0 and 1. It returns 0 for an empty
// slice.
func Percentile(figures []time.Duration, p float64) time.Duration {
	if len(figures) == 0 {
		return 0
	}
	slices.Sort(figures)
	return figures[min(int(p*float64(len(figures))), len(figures)-1)]
}
