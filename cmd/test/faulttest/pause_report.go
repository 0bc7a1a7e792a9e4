package faulttest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
)

// pauseStats holds the pauses that one nemesis caused.
type pauseStats struct {
	nemesis      Nemesis
	hit, others  []time.Duration
	worst, other checker.Pause
}

// report prints counts and pauses, and checks the pauses against their limits.
func (r *run) report(c *checker.Report, usage []string) {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d, %d phases, history of %d lines, %d rooms\n", r.plan.Seed, len(r.plan.Phases), c.Lines, c.Rooms)
	fmt.Fprintf(&b, "  sent %d, repeated %d, acknowledged %d, refused for good %d, unknown %d, unsettled %d; delivered %d\n",
		c.Sent, c.Repeated, c.Acknowledged, c.Refused, c.Unknown, c.Unsettled, c.Delivered)
	fmt.Fprintf(&b, "  moves %d, redirects %d, disconnects %d; appends of a deposed owner refused %d, processes ended by force %d\n",
		c.Moves, c.Redirects, c.Disconnects, r.cluster.countLogged("append refused"), r.cluster.countLogged(killedLockHolder))
	fmt.Fprintf(&b, "  converged after %v\n", rounded(r.converged))
	for _, line := range usage {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	noise := max(c.Noise(), time.Duration(r.maxTimerLateness.Load()))
	for i, took := range r.converged {
		if took > failThreshold(convergeLimit+noise) && !r.plan.SkipLimits {
			r.t.Errorf("I12 converges: phase %d took %s after its last fault, at most %s is allowed and the machine adds up to %s by itself",
				i+1, took.Round(time.Millisecond), convergeLimit, noise.Round(time.Millisecond))
		}
	}
	fmt.Fprintf(&b, "  pauses in ms (what the machine adds by itself: at most %d; limits in brackets):\n", noise.Milliseconds())
	for _, f := range r.pausesByNemesis(c) {
		if !r.neverOverlapped(f.nemesis.Name) {
			fmt.Fprintf(&b, "    %-20s overlapped: rooms hit %4d, max %.1f; others max %.1f\n", f.nemesis.Name, len(f.hit), ms(f.hit, 1), ms(f.others, 1))
			continue
		}
		fmt.Fprintf(&b, "    %-20s hit %4d: p50 %6.1f %s p99 %6.1f %s max %6.1f %s #%s line %d | others %4d: max %6.1f %s\n", f.nemesis.Name,
			len(f.hit), ms(f.hit, 0.5), limit(f.nemesis.Limits.P50), ms(f.hit, 0.99), limit(f.nemesis.Limits.P99), ms(f.hit, 1), limit(f.nemesis.Limits.Max), f.worst.Room, f.worst.Line,
			len(f.others), ms(f.others, 1), limit(f.nemesis.OtherRoomLimits.Max))
		for _, over := range []struct {
			what  string
			pause checker.Pause
			most  time.Duration
		}{{"a room that it hits", f.worst, f.nemesis.Limits.Max}, {"I11 isolation: a room of another shard", f.other, f.nemesis.OtherRoomLimits.Max}} {
			if over.most > 0 && over.pause.Took > failThreshold(over.most+noise) && !r.plan.SkipLimits {
				r.t.Errorf("%s: %s, #%s, paused for %s at line %d, at most %s is allowed and the machine adds up to %s by itself",
					f.nemesis.Name, over.what, over.pause.Room, over.pause.Took.Round(time.Millisecond), over.pause.Line, over.most, noise.Round(time.Millisecond))
			}
		}
	}
	for _, e := range r.episodes {
		for _, note := range e.notes {
			fmt.Fprintf(&b, "    %s: %s\n", e.ID, note)
		}
		for _, m := range e.timings {
			fmt.Fprintf(&b, "    %s: %s after %s %s\n", e.ID, m.what, m.took, limit(m.limit))
			if e.alone && m.took > failThreshold(m.limit+noise) {
				r.t.Errorf("%s: %s after %s, at most %s is allowed and the machine adds up to %s by itself",
					e.ID, m.what, m.took, m.limit, noise.Round(time.Millisecond))
			}
		}
	}
	if r.plan.Cluster.Machines > 0 {
		r.reportMachineWaits(&b, c, noise)
	} else {
		r.reportSteps(&b, c, noise)
	}
	r.t.Log(b.String())
	if err := r.exportPauses(c); err != nil {
		r.t.Error(err)
	}
}

// exportPauses appends a line per pause to the file named by PX_FAULT_FIGURES, from which scripts/faults builds one
// table for many runs.
func (r *run) exportPauses(c *checker.Report) error {
	path := os.Getenv("PX_FAULT_FIGURES")
	if path == "" {
		return nil
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	log := "sqlite"
	if r.plan.NATS > 0 {
		log = "nats"
	} else if r.plan.Cluster.Machines > 0 {
		log = "machines"
	}
	for _, fig := range r.pausesByNemesis(c) {
		kind := fig.nemesis.Name
		if !r.neverOverlapped(kind) {
			continue
		}
		for _, took := range fig.hit {
			if _, err := fmt.Fprintln(f, log, kind, took.Milliseconds()); err != nil {
				return err
			}
		}
	}
	return nil
}

// neverOverlapped reports whether no episode of a nemesis overlapped with another nemesis.
func (r *run) neverOverlapped(nemesis string) bool {
	return !slices.ContainsFunc(r.episodes, func(e *Episode) bool { return e.Nemesis.Name == nemesis && !e.alone })
}

// pausesByNemesis groups the pauses by nemesis. For a planned operation, such as draining a shard, the pauses are those
// of the room moves during its episodes. For any other nemesis, they are the pauses at the moment when its fault was
// injected.
func (r *run) pausesByNemesis(c *checker.Report) (list []*pauseStats) {
	of := func(id string) *pauseStats {
		i := slices.IndexFunc(r.episodes, func(e *Episode) bool { return e.ID == id })
		if i < 0 {
			return nil
		}
		n := r.episodes[i].Nemesis
		for _, f := range list {
			if f.nemesis.Name == n.Name {
				return f
			}
		}
		list = append(list, &pauseStats{nemesis: n})
		return list[len(list)-1]
	}
	isPlanned := func(id string) bool { f := of(id); return f != nil && f.nemesis.Limits == plannedLimits }
	pauses := c.Pauses(func(id string) bool { return !isPlanned(id) })
	for _, p := range pauses {
		id := p.Event.Name
		if id == "" {
			// A move is attributed to the last episode that began before it.
			for _, e := range c.Events {
				if e.Name != "" && e.At <= p.Event.At {
					id = e.Name
				}
			}
		} else if isPlanned(id) {
			continue
		}
		f := of(id)
		switch {
		case f == nil:
		case p.Event.Name == "" || p.Moved || isTarget(p.Event.Code, p.Owner):
			if f.hit = append(f.hit, p.Took); p.Took > f.worst.Took {
				f.worst = p
			}
		default:
			if f.others = append(f.others, p.Took); p.Took > f.other.Took {
				f.other = p
			}
		}
	}
	return list
}

func ms(list []time.Duration, p float64) float64 {
	return float64(checker.Percentile(list, p).Microseconds()) / 1000
}

func limit(d time.Duration) string {
	if d == 0 {
		return "[]"
	}
	return fmt.Sprintf("[%d]", d.Milliseconds())
}

func rounded(list []time.Duration) (out []time.Duration) {
	for _, d := range list {
		out = append(out, d.Round(time.Millisecond))
	}
	return out
}

// failThreshold returns the pause at which a run fails. That is three times the limit, because other work on the
// machine lengthens pauses by more than the test can measure. With PX_FAULT_STRICT=1, for an idle machine, it is the
// limit itself. The report always prints both the pause and the limit.
//
// Callers add the machine's measured delay to the limit, not to the result: a pause consists of several writes and round
// trips, and each of them can be delayed.
func failThreshold(limit time.Duration) time.Duration {
	if os.Getenv("PX_FAULT_STRICT") != "" {
		return limit
	}
	return 3 * limit
}
