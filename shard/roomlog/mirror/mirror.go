package mirror

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

const (
	// ownerName is the node name and boot ID in the owner records that a Mirror writes.
	ownerName = "migration"
	// The numbers of partitions that are copied at once. The first pass leaves most of the machine to the shards. Later
	// ones mostly wait for the target, and the shorter they are, the less they leave to do.
	firstConcurrency = 4
	laterConcurrency = 32
)

var (
	// ErrDiverged means that the target has data that the source lacks, and that cannot be corrected.
	ErrDiverged = errors.New("the migration's target storage differs from its source storage")
	// ErrTargetInUse means that shards have written to the target, which may therefore be newer than the source.
	ErrTargetInUse = errors.New("shards have already used the migration's target storage")
)

// Mirror copies a log into another that no shard has used. Only Progress may be called concurrently with other methods.
type Mirror struct {
	from        *Tracker
	to          roomlog.Log
	partitions  []*partitionCopy
	files       *filestore.Copier // nil unless both logs store files
	version     int               // the version that the target was given; 0 before the first pass
	concurrency int               // of the next pass

	records atomic.Uint64 // records in the source before the first pass
	steps   atomic.Uint64 // each record counts once when it is copied, and once when it is verified
}

// New returns a Mirror. The target may contain an earlier Mirror's unfinished copy. A Tracker serves only its newest
// Mirror.
func New(from *Tracker, to roomlog.Log) *Mirror {
	from.Reset()
	m := &Mirror{from: from, to: to, concurrency: firstConcurrency}
	if src, dst := roomlog.Tiered(from.Log), roomlog.Tiered(to); src != nil && dst != nil { // Files in S3 stay there.
		m.files = filestore.NewCopier(verifyingStore{dst.Embedded}, src.Embedded)
	}
	for id := range from.partitions {
		m.partitions = append(m.partitions, &partitionCopy{id: id, from: from, to: to, steps: &m.steps})
	}
	return m
}

// Progress returns about how many of the source's records have been copied and verified.
func (m *Mirror) Progress() (done, total uint64) {
	total = m.records.Load()
	return min(m.steps.Load()/2, total), total
}

// Pass copies and verifies what has changed since the previous pass. It may be repeated after any error except
// ErrDiverged and ErrTargetInUse.
func (m *Mirror) Pass(ctx context.Context) error {
	ctx = roomlog.Strictly(ctx)
	if err := m.prepare(ctx); err != nil {
		return err
	}
	err := m.eachPartition(ctx, m.concurrency, func(ctx context.Context, p *partitionCopy) error { return p.update(ctx, false) })
	if err != nil {
		return err
	}
	m.concurrency = laterConcurrency
	return m.copyFiles(ctx)
}

// Finish makes the last pass, for which the shards must have stopped, and releases the target's partitions. It returns
// a summary of the target. Shards may continue on either log afterwards, and if they do so on the source, passes may
// continue too.
func (m *Mirror) Finish(ctx context.Context) (Summary, error) {
	ctx = roomlog.Strictly(ctx)
	if err := m.prepare(ctx); err != nil {
		return Summary{}, err
	}
	err := m.eachPartition(ctx, laterConcurrency, func(ctx context.Context, p *partitionCopy) error { return p.update(ctx, true) })
	if err == nil {
		err = m.copyFiles(ctx)
	}
	if err != nil {
		return Summary{}, err
	}
	sum := newLogSum()
	for _, p := range m.partitions {
		if m.from.hasChanges(p.id) {
			return Summary{}, fmt.Errorf("cannot finish the migration: partition %d changed while the last changes were being copied", p.id)
		}
		sum.add(p.id, p.rooms)
	}
	return sum.summary(), nil
}

// prepare gives the target the version that the source's records require. Before the first pass it also checks that
// the target may be written, and counts the records.
func (m *Mirror) prepare(ctx context.Context) error {
	if m.version == 0 {
		m.records.Store(0)
		if err := m.eachPartition(ctx, firstConcurrency, m.survey); err != nil {
			return err
		}
	}
	version, err := m.from.Version(ctx)
	if err != nil {
		return err
	}
	version, _ = roomlog.WithoutRetired(version)
	version = max(version, roomlog.Version4)
	if version != m.version {
		if err := m.to.SetVersion(ctx, version); err != nil {
			return err
		}
		m.version = version
	}
	return nil
}

func (m *Mirror) survey(ctx context.Context, p *partitionCopy) error {
	if err := p.readTargetOwner(ctx); err != nil {
		return err
	}
	for info, err := range roomlog.EachRoom(ctx, m.from, p.id, "") {
		if err != nil {
			return err
		}
		head, _, err := m.from.Head(ctx, p.id, info.Name)
		if err != nil {
			return err
		}
		m.records.Add(head.Seq + 1 - max(info.First, 1))
	}
	return nil
}

// eachPartition calls f for all partitions, and stops at the first error.
func (m *Mirror) eachPartition(ctx context.Context, concurrency int, f func(context.Context, *partitionCopy) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var started atomic.Int64
	var workers sync.WaitGroup
	for range concurrency {
		workers.Go(func() {
			for id := int(started.Add(1)) - 1; id < len(m.partitions) && ctx.Err() == nil; id = int(started.Add(1)) - 1 {
				if err := f(ctx, m.partitions[id]); err != nil {
					stop(fmt.Errorf("partition %d: %w", id, err))
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}
