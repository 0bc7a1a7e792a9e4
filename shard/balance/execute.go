package balance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

const (
	moveTimeout  = 30 * time.Second
	pollInterval = 200 * time.Millisecond
)

// Cluster is a running cluster.
type Cluster interface {
	// Status returns a report of all nodes, with Activity.
	Status(context.Context) (comms.StatusReport, error)
	// Change sends a command to the shard that owns the accounts room.
	Change(context.Context, comms.ChangeName) error
}

// Await returns a snapshot of the cluster as soon as no partition is moving.
func Await(ctx context.Context, c Cluster) (*Snapshot, error) {
	return await(ctx, c, func(*Snapshot) bool { return true })
}

// await is like Await, but also waits until isDone holds.
func await(ctx context.Context, c Cluster, isDone func(*Snapshot) bool) (*Snapshot, error) {
	for deadline := time.Now().Add(moveTimeout); time.Now().Before(deadline); {
		report, err := c.Status(ctx)
		if err != nil {
			return nil, err
		}
		s, err := Observe(report, time.Now())
		isMoving := errors.Is(err, errMoving) || (err == nil && !isDone(s))
		if !isMoving {
			return s, err
		}
		if err := ctxtime.Sleep(ctx, pollInterval); err != nil {
			return nil, err
		}
	}
	return nil, errMoving
}

// Exception returns the command that assigns a partition to a shard, or that drops its exception if shard is empty.
func Exception(partition int, shard, why string) comms.ChangeName {
	value := strconv.Itoa(partition)
	if shard != "" {
		value += " " + shard
	}
	return comms.ChangeName{User: comms.OperatorUser, Do: comms.SetException, Value: value, Why: why}
}

// Execute makes the moves of a plan for s, each after the previous one has finished and pause has passed. It stops if
// the cluster becomes unhealthy or changes otherwise, and returns the number of stored moves.
func Execute(ctx context.Context, c Cluster, s *Snapshot, moves []Move, load *Load, pause time.Duration) (int, error) {
	for done, m := range moves {
		share := 100 * s.ShardLoads(load)[m.From] / load.Total()
		change := Exception(m.Partition, s.Shards[m.To], fmt.Sprintf("%s had %.0f%% of the load", s.Shards[m.From], share))
		if s.Drops(m) {
			change = Exception(m.Partition, "", "the exception no longer helped")
		}
		if rooms := s.BusiestRooms(m.Partition); len(rooms) > 0 {
			change.Why += "; moving #" + strings.Join(rooms, " #")
		}
		change.Code = s.Report.Table
		if err := c.Change(ctx, change); err != nil {
			return done, err
		}
		if err := ctxtime.Sleep(ctx, pause); err != nil {
			return done + 1, err
		}
		next, err := await(ctx, c, func(now *Snapshot) bool { return now.Partitions != s.Partitions })
		if err != nil {
			return done + 1, err
		}
		if !slices.Equal(next.boots, s.boots) || next.Partitions != s.After(m).Partitions {
			return done + 1, errChanged
		}
		s = next
	}
	return len(moves), nil
}
