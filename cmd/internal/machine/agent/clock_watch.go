package agent

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/resources/ctxtime"
)

// A machine with a wrong clock would lock users out of its rooms, because tickets seem expired. Each machine therefore
// compares its clock with those of the stores, and stops its nodes while it is far off. Its store needs no wall clock.

// clockPatience is the number of checks for which a difference must last. In that time, new readings replace those from
// before a suspend, and NTP can step the other machines' clocks too.
const clockPatience = 8

var errWithdrawn = errors.New("this machine's shards and router stay stopped until its clock is corrected")

// clockState is what a machine has concluded about its own clock.
type clockState struct {
	finding     clocks.Finding // zero until the difference has lasted for clockPatience checks
	differing   int            // consecutive checks with a noticeable difference
	outlying    int            // consecutive checks as a harmful outlier
	isWithdrawn bool
}

// next returns the state after one check, with the findings for both tolerances. A withdrawn machine stays out until
// its clock agrees, even if a restart briefly leaves the other clocks without a majority. It returns at once if no
// other machine serves.
func (s clockState) next(noticeable, harmful clocks.Finding, othersServe bool) (next clockState) {
	if noticeable.Standing != clocks.Agreed {
		next.differing = s.differing + 1
	}
	if harmful.Standing == clocks.Outlier {
		next.outlying = s.outlying + 1
	}
	if next.differing >= clockPatience {
		next.finding = noticeable
	}
	staysOut := s.isWithdrawn && harmful.Standing != clocks.Agreed
	next.isWithdrawn = othersServe && (staysOut || next.outlying >= clockPatience)
	return next
}

// obstacle returns why the nodes do not run, or "".
func (s clockState) obstacle() string {
	if !s.isWithdrawn {
		return ""
	}
	return errWithdrawn.Error() + "; " + s.finding.Fault("this machine").Remedy
}

// clockWatch has a machine's readings of other clocks, and its conclusion.
type clockWatch struct {
	clocks.Comparison
	concluded atomic.Value // a clockState
}

func (w *clockWatch) state() clockState {
	state, _ := w.concluded.Load().(clockState)
	return state
}

// judge returns the findings about the machine's own clock for both tolerances.
func (w *clockWatch) judge(state machine.State) (noticeable, harmful clocks.Finding) {
	var voters []string
	for _, m := range state.Roster.Stores() {
		voters = append(voters, m.Name)
	}
	now := w.Snapshot(state.Name, voters)
	return now.Judge(state.Name, clocks.Noticeable), now.Judge(state.Name, clocks.Harmful)
}

// awaitWithdrawn waits until clockState.isWithdrawn equals want.
func (w *clockWatch) awaitWithdrawn(ctx context.Context, want bool) error {
	for w.state().isWithdrawn != want {
		if err := ctxtime.Tick(ctx, refreshInterval); err != nil {
			return err
		}
	}
	return nil
}

// watchClock keeps the conclusion up to date until ctx ends.
func (a *Agent) watchClock(ctx context.Context) error {
	serves := func(m machine.Member) bool {
		report, _ := a.peers.get(m)
		return len(report.nodes) > 0
	}
	for ctxtime.Tick(ctx, syncInterval) == nil {
		state, before := a.file.State(), a.clock.state()
		noticeable, harmful := a.clock.judge(state)
		now := before.next(noticeable, harmful, state.Roster.Replicated && slices.ContainsFunc(state.Roster.Stores(), serves))
		a.clock.concluded.Store(now)
		switch now.finding.Standing {
		case before.finding.Standing:
		case clocks.Agreed:
			a.logger.Info("the clock of this machine no longer differs from the others")
		default:
			fault := now.finding.Fault("this machine")
			a.logger.Error(fault.What + "; " + fault.Remedy)
		}
	}
	return nil
}

// clockFaults names the machines that report a difference.
func (a *Agent) clockFaults() (faults []comms.Fault) {
	for _, m := range a.roster().Current() {
		if report, _ := a.reportOf(m); report.clock.Standing != clocks.Agreed {
			faults = append(faults, report.clock.Fault("machine "+m.Name+" at "+m.Addr.Host()))
		}
	}
	return faults
}
