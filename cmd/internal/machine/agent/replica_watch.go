package agent

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/checksum"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

const (
	// positionsInterval is short, because a start cannot detect the loss of Raft entries that were not recorded yet.
	inventoryInterval, positionsInterval = time.Second, 250 * time.Millisecond
	// A replica has diverged if it differs from the majority in confirmations comparisons in a row.
	compareInterval, confirmations = 2 * time.Second, 3
	// While all replicas agree and none changes, only one of idleComparisons takes place, to save CPU time.
	idleComparisons = 5
	// callsPerInterval spaces out the comparisons of a large cluster while nothing is suspect, because each asks all stores.
	callsPerInterval = 2
	// maxUnconfirmed limits the counts per stream that wait for a leader.
	maxUnconfirmed = 8
)

// watchReplicas looks for damaged and diverged replicas in the running store, until ctx ends.
func (k *replicaKeeper) watchReplicas(ctx context.Context, s *store.Store) {
	if k.host.awaitState(ctx, func(s machine.State) bool { return s.Roster.Replicated }) != nil {
		return
	}
	var tasks sync.WaitGroup
	tasks.Go(func() { k.keepInventory(ctx) })
	tasks.Go(func() { k.recordPositions(ctx, s) })
	tasks.Go(func() { k.scrub(ctx, s) })
	tasks.Go(func() { k.compareReplicas(ctx, s) })
	tasks.Wait()
}

func (k *replicaKeeper) keepInventory(ctx context.Context) {
	inventory := store.OpenInventory(k.dir)
	for ctxtime.Tick(ctx, inventoryInterval) == nil {
		k.steps.observe(stepInventory, inventory.Update(k.status.findings().Suspects))
	}
}

// recordPositions records how far the Raft logs have come, regularly and once more when ctx ends.
func (k *replicaKeeper) recordPositions(ctx context.Context, s *store.Store) {
	recorder := store.NewPositionRecorder(s)
	for ctxtime.Tick(ctx, positionsInterval) == nil {
		k.steps.observe(stepPositions, recorder.UpdateIfDue())
	}
	k.steps.observe(stepPositions, recorder.Update())
}

// closeStore stops the store, and records its files for the next check.
func (k *replicaKeeper) closeStore(s *store.Store) {
	failed := s.Err() != nil
	s.Close()
	if failed || !k.file.State().Roster.Replicated {
		return
	}
	if err := store.OpenInventory(k.dir).Close(k.status.findings().Suspects); err != nil {
		k.logger.Debug("cannot record the sizes of the replicas' files", "err", err)
	}
}

func (k *replicaKeeper) scrub(ctx context.Context, s *store.Store) {
	scrubber := store.NewScrubber(k.dir, s.Counts)
	defer scrubber.Save()
	scrubber.IsBusy = func() bool { return !k.health.Load().HasCPU() || k.health.Load().HasSlowDisk() }
	failures := roomlog.NewOutage(k.logger, "cannot verify this machine's replicas; retrying", "")
	for ctxtime.Sleep(ctx, scrubber.Rest()) == nil {
		err := scrubber.Pass(ctx)
		if ctx.Err() != nil {
			return
		}
		switch damage, ok := errors.AsType[*store.DamageError](err); {
		case !ok || s.Err() != nil: // A full disk tears the last record.
		case !damage.ByIndex || k.repairObstacle(ctx) == "":
			k.onDamage(damage.Reason)
		}
		failures.Observe(err)
	}
}

// compareReplicas compares this machine's replicas with the others, until ctx ends. A difference does not show which
// replica is right, so it causes a repair only in a stream that has also lost files.
func (k *replicaKeeper) compareReplicas(ctx context.Context, s *store.Store) {
	forked, err := store.Forked(k.dir)
	allForked := errors.Is(err, checksum.ErrMismatch) // The file exists only if some replica has diverged.
	if err != nil {
		k.logger.Warn("cannot read which of this machine's replicas have diverged", "err", err)
	}
	histories := map[string]*history{}
	for stream, c := range k.status.findings().Counts {
		histories[stream] = &history{unconfirmed: []machine.Count{c}}
	}
	differences := map[string]int{} // consecutive comparisons
	var before machine.Sample
	for {
		now := machine.Sample{Own: s.Counts(), Others: k.otherCounts(ctx)}
		suspects := slices.Clone(k.status.findings().Suspects)
		diverged, allAgree := map[string]bool{}, true
		for stream, own := range now.Own {
			if histories[stream] == nil {
				histories[stream] = &history{}
			}
			if histories[stream].hasForked(ctx, s, stream, own) && !slices.Contains(forked, stream) {
				forked = append(forked, stream)
				if err := store.MarkForked(k.dir, stream); err != nil {
					k.logger.Warn("cannot record that a replica has diverged", "stream", stream, "err", err)
				}
			}
			verdict := machine.Judge(stream, before, now)
			differences[stream] = countDifferences(differences[stream], verdict)
			allAgree = allAgree && verdict == machine.Agrees
			if verdict == machine.Agrees {
				suspects = slices.DeleteFunc(suspects, func(name string) bool { return name == stream })
			}
			if differences[stream] >= confirmations && verdict == machine.Lacking && slices.Contains(suspects, stream) {
				k.onDamage(lostMessages(stream).Reason)
			}
			if differences[stream] >= confirmations || allForked || slices.Contains(forked, stream) {
				diverged[stream] = true
			}
		}
		k.handleDiverged(ctx, s, diverged, now)
		k.status.update(suspects, diverged)
		before = now
		isCalm := len(suspects)+len(diverged) == 0 && isUnremarkable(now.Own, differences)
		for waited := 1; waited <= idleComparisons; waited++ {
			if ctxtime.Tick(ctx, compareInterval) != nil {
				return
			}
			if isCalm && waited*callsPerInterval < len(now.Others) {
				continue
			}
			if !allAgree || len(diverged) > 0 || !maps.Equal(s.Counts(), now.Own) {
				break
			}
		}
	}
}

// isUnremarkable reports whether all replicas are current, and the last comparison has found no difference.
func isUnremarkable(own machine.Counts, differences map[string]int) bool {
	for stream, count := range own {
		if !count.Current || differences[stream] > 0 {
			return false
		}
	}
	return true
}

// countDifferences returns the number of consecutive differences after another comparison. A confirmed difference stays
// until the replica matches the majority again.
func countDifferences(n int, verdict machine.Verdict) int {
	switch {
	case verdict == machine.Differs, verdict == machine.Lacking:
		return min(n+1, confirmations)
	case verdict == machine.Undecided && n == confirmations:
		return n
	}
	return 0
}

// history finds out whether a new leader continues the messages that a replica has. It does not if a majority was
// restored from a snapshot of its disks.
type history struct {
	term        uint64          // of the last leader that had the replica's newest message
	unconfirmed []machine.Count // the counts since then
}

func (h *history) hasForked(ctx context.Context, s *store.Store, stream string, now machine.Count) (forked bool) {
	if !now.Current {
		isNew := !slices.ContainsFunc(h.unconfirmed, func(c machine.Count) bool { return c.Last == now.Last })
		if isNew && len(h.unconfirmed) < maxUnconfirmed {
			h.unconfirmed = append(h.unconfirmed, now)
		}
		return false
	}
	for _, c := range h.unconfirmed {
		if forked || now.Term == h.term {
			break
		}
		var err error
		if forked, err = s.HasForked(ctx, stream, c); err != nil { // The next call asks again.
			return false
		}
	}
	h.term, h.unconfirmed = now.Term, []machine.Count{now}
	return forked
}

// handleDiverged logs newly diverged replicas, and hands the leadership of all of them to other machines.
func (k *replicaKeeper) handleDiverged(ctx context.Context, s *store.Store, diverged map[string]bool, now machine.Sample) {
	if len(diverged) == 0 {
		return
	}
	known := k.status.integrity().Diverged
	self := k.file.State().Self().Name
	roster := k.file.State().Roster
	for _, stream := range s.LocalStreams() {
		if !diverged[stream.Name] {
			continue
		}
		if !slices.Contains(known, stream.Name) {
			counts := map[string]machine.Count{self: now.Own[stream.Name]}
			for name, other := range now.Others {
				counts[name] = other[stream.Name]
			}
			k.logger.Error("this machine's replica of a stream has diverged from the other replicas; see px status",
				"stream", stream.Name, "counts", counts)
		}
		i := slices.IndexFunc(stream.Followers, func(name string) bool {
			m, _ := roster.Find(name)
			return now.Others[name][stream.Name].Current && !slices.Contains(k.integrityOf(m).Diverged, stream.Name)
		})
		if stream.Leader != self || i < 0 {
			continue
		}
		k.steps.observe(stepRelieveDiverged, s.Apply(ctx, store.Move{Stream: stream.Name, From: self, To: stream.Followers[i], Leadership: true}))
	}
}

// otherCounts returns the counts of the other machines whose store is running.
func (k *replicaKeeper) otherCounts(ctx context.Context) map[string]machine.Counts {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	all := map[string]machine.Counts{}
	state := k.file.State()
	for _, m := range state.Roster.Stores() {
		if m.Name == state.Name {
			continue
		}
		calls.Go(func() {
			counts, err := machine.GetCounts.Call(ctx, k.client, m.Addr, m.Name)
			if err == nil && len(counts) > 0 {
				mu.Lock()
				defer mu.Unlock()
				all[m.Name] = counts
			}
		})
	}
	calls.Wait()
	return all
}

func (a *Agent) handleCounts(_ *http.Request, name string) (machine.Counts, error) {
	if s := a.store.Load(); s != nil && name == a.Self().Name {
		return s.Counts(), nil
	}
	return nil, nil
}
