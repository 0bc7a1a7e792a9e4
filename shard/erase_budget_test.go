package shard

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// eraseInTurns works through backlogs on one of three shards, until ctx ends. It returns the index of each turn's backlog.
func eraseInTurns(ctx context.Context, backlogs []roomlog.Backlog) (order []int) {
	const blockTime = 50 * time.Millisecond
	ctx, cancel := context.WithCancel(ctx)
	budget := newEraseBudget(func() int { return 3 })
	var jobs, running sync.WaitGroup
	for i := range backlogs {
		paced := budget.paced(ctx, eraseJob{partition: uint64(i)}, func() {})
		jobs.Go(func() {
			for b := &backlogs[i]; b.Count > 0; b.Count-- {
				end, err := roomlog.AwaitTurn(paced, *b)
				if err != nil {
					return
				}
				order = append(order, i)
				time.Sleep(blockTime)
				end(1)
			}
		})
	}
	synctest.Wait()
	running.Go(func() { budget.run(ctx) })
	jobs.Wait()
	cancel()
	running.Wait()
	return order
}

func TestEraseBudgetSetsThePace(t *testing.T) {
	for name, c := range map[string]struct {
		age        time.Duration
		lacksSpace bool
		want       time.Duration
	}{
		"a third of the budget": {0, false, 100 * 3 * eraseBlockInterval},
		"little time left":      {eraseTarget - 100*time.Second, false, 100 * time.Second},
		"no time left":          {eraseTarget, false, 5 * time.Second},
		"little space left":     {0, true, 5 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			backlog := roomlog.Backlog{Count: 50, Since: began.Add(-c.age), LacksSpace: c.lacksSpace}
			eraseInTurns(t.Context(), []roomlog.Backlog{backlog, backlog})
			if took := time.Since(began); took > c.want || took < c.want*9/10 {
				t.Errorf("%s: 100 blocks took %s, want about %s", name, took, c.want)
			}
		})
	}
}

func TestUrgentAndSmallErasuresGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		got := eraseInTurns(t.Context(), []roomlog.Backlog{
			{Count: 3, Since: now.Add(-time.Hour)}, {Count: 1, Since: now}, {Count: 4, Since: now, IsUrgent: func() bool { return true }},
		})
		if want := []int{2, 2, 2, 2, 1, 0, 0, 0}; !slices.Equal(got, want) {
			t.Errorf("the turns went to %v, want %v", got, want)
		}
	})
}

// All the work falls to one shard, which restarts every three hours. Only what the log stores survives that.
func TestLargeBacklogEndsWithinTheDayAcrossRestarts(t *testing.T) {
	for name, delay := range map[string]time.Duration{"quiet partitions": eraseQuiet, "busy partitions": eraseAfter} {
		synctest.Test(t, func(t *testing.T) {
			deleted := time.Now()
			stored := []roomlog.Backlog{{Count: 90_000, Since: deleted}, {Count: 9_000, Since: deleted}, {Count: 1_000, Since: deleted}}
			time.Sleep(delay)
			for left := 100_000; left > 0; time.Sleep(10 * time.Minute) {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour)
				left -= len(eraseInTurns(ctx, stored))
				cancel()
			}
			if took := time.Since(deleted); took > erasePromise || took < eraseTarget-time.Hour {
				t.Errorf("%s: 100,000 erasures took %s, want most of a day", name, took)
			}
		})
	}
}

func TestOverdueBacklogIsAFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget, job := newEraseBudget(func() int { return 1 }), eraseJob{partition: 1}
		budget.add(job, 2)
		time.Sleep(erasePromise)
		budget.add(job, 1)
		if count, age := budget.backlog(); count != 3 || age != erasePromise || budget.faults() != nil {
			t.Errorf("got %d for %s with %v, want 3 for a day without a fault", count, age, budget.faults())
		}
		time.Sleep(time.Minute)
		if budget.faults() == nil {
			t.Error("an overdue backlog is no fault")
		}
		budget.forget(job)
		if count, age := budget.backlog(); count != 0 || age != 0 {
			t.Errorf("got %d for %s after the erasure, want nothing", count, age)
		}
	})
}

// endlessEraseLog has a backlog that is two days old, and never ends.
type endlessEraseLog struct {
	roomlog.Log
	blanked atomic.Pointer[string]
}

func (l *endlessEraseLog) Erase(ctx context.Context, _ int, _ uint64) error {
	end, err := roomlog.AwaitTurn(ctx, roomlog.Backlog{Count: 5000, Since: time.Now().Add(-2 * erasePromise)})
	if err != nil {
		return err
	}
	end(0)
	return ctxtime.Sleep(ctx, time.Hour)
}

func (l *endlessEraseLog) Blank(_ context.Context, _ int, _ uint64, room string) error {
	l.blanked.Store(&room)
	return nil
}

func TestUnfinishedErasureIsReportedAndBlocksNothing(t *testing.T) {
	t.Parallel()
	log := &endlessEraseLog{Log: memlog.NewStore().Open()}
	s := serverOn(t, log, func(s *Server) { s.timing.eraseQuiet = time.Millisecond })
	addr := s.opts.Listener.Addr().String()
	ada, operator := login(t, addr, "ada"), loginOperator(t, addr)
	ada.join("go", nil)
	ada.join("tea", nil)
	await(t, "the overdue backlogs of two partitions", func() bool {
		report := s.Status()
		m := report.Members[0]
		return m.Unerased >= 10_000 && m.UnerasedSeconds > int64(erasePromise.Seconds()) && len(report.Faults) == 1
	})
	if code := operator.setFact(comms.FactClosed, "yes"); code != "" {
		t.Fatal(code)
	}
	await(t, "the blanking of the closed room", func() bool { return log.blanked.Load() != nil })
}

// largeLog rewrites 100 MiB for each erasure.
type largeLog struct{ roomlog.Log }

func (largeLog) RewriteSize(context.Context, int) int64 { return 100 << 20 }

func TestLargePartitionRestsAfterARewrite(t *testing.T) {
	t.Parallel()
	const quiet = 10 * time.Millisecond
	s := serverOn(t, largeLog{memlog.NewStore().Open()}, func(s *Server) { s.timing.eraseQuiet = quiet })
	login(t, s.opts.Listener.Addr().String(), "ada").join("go", nil)
	var state eraseState
	await(t, "an erasure", func() bool {
		p := s.findPartition(membership.Partition("go"))
		p.mu.Lock()
		defer p.mu.Unlock()
		state = p.erase
		return !state.restEnds.IsZero()
	})
	if rest := state.restEnds.Sub(state.storedAt); rest < 100*quiet {
		t.Errorf("the rest ends after %s, want at least %s", rest, 100*quiet)
	}
	now := time.Now()
	state = eraseState{since: now, storedAt: now, restEnds: now.Add(time.Hour)}
	if state.due(now.Add(59*time.Minute), eraseQuiet) || !state.due(now.Add(time.Hour), eraseQuiet) {
		t.Error("the next rewrite is not due when the rest ends")
	}
	state.restEnds = now.Add(2 * erasePromise)
	if !state.due(now.Add(eraseAfter), eraseQuiet) {
		t.Errorf("the rest delays an erasure by more than %s", eraseAfter)
	}
}
