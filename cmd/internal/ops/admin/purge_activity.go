package admin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog/query"
)

const (
	// maxClockSkew is how far the shards' clocks may differ from the local one.
	maxClockSkew = 2 * time.Minute
	// maxParallel is the number of tasks that runParallel runs concurrently.
	maxParallel = 8
	// blockPropagation is the longest time until all nodes know that a name is blocked.
	blockPropagation = 1500 * time.Millisecond
)

// FindActivity returns the activity of the named users, with one entry per room.
func (p *Purge) FindActivity(ctx context.Context, names map[string]bool) (all []query.UserActivity, err error) {
	err = RetryDuringFailover(ctx, func() (err error) {
		all, err = p.findActivityIn(ctx, names, anyPartition)
		return err
	})
	return all, err
}

func anyPartition(int) bool { return true }

// findActivityIn is one attempt of FindActivity, which only searches the partitions for which searches returns true.
func (p *Purge) findActivityIn(ctx context.Context, names map[string]bool, searches func(partition int) bool) (all []query.UserActivity, err error) {
	by := func(user string) bool { _, is := names[user]; return is }
	var mu sync.Mutex
	var tasks []func() error
	for partition := range membership.Partitions {
		if !searches(partition) {
			continue
		}
		tasks = append(tasks, func() error {
			return query.FindUserActivity(ctx, p.log, partition, by, p.since.Add(-maxClockSkew), func(d query.UserActivity) {
				mu.Lock()
				defer mu.Unlock()
				all = append(all, d)
			})
		})
	}
	err = runParallel(tasks)
	return all, err
}

// revertActivity reverts the activity of users who have just been blocked, by applying the room state changes (facts) that
// factsFor returns. It makes a second pass once all nodes know of the block.
func (p *Purge) revertActivity(ctx context.Context, names map[string]bool, factsFor func(query.UserActivity) []comms.Fact) error {
	known := time.Now().Add(blockPropagation)
	hasReactions := map[int]bool{} // partitions in which the users have added reactions
	for isLast := false; ; isLast = true {
		all, err := p.findActivityIn(ctx, names, anyPartition)
		if err != nil {
			return err
		}
		var tasks []func() error
		for _, d := range all {
			tasks = append(tasks, func() error { return p.setFacts(ctx, d.Room, factsFor(d)) })
			if len(d.ReactionRecords) > 0 {
				hasReactions[membership.Partition(d.Room)] = true
			}
		}
		if err := runParallel(tasks); err != nil {
			return err
		}
		if isLast {
			return p.deleteReactionRecords(ctx, names, hasReactions)
		}
		if ctxtime.Sleep(ctx, time.Until(known)) != nil {
			return service.ErrInterrupted
		}
	}
}

// deleteReactionRecords deletes the records of the users' reactions in the given partitions. It must run after the
// reactions were removed from their messages, because each removal adds another such record.
func (p *Purge) deleteReactionRecords(ctx context.Context, names map[string]bool, partitions map[int]bool) error {
	all, err := p.findActivityIn(ctx, names, func(partition int) bool { return partitions[partition] })
	if err != nil {
		return err
	}
	var tasks []func() error
	for _, d := range all {
		tasks = append(tasks, func() error {
			err := p.setFacts(ctx, d.Room, query.Deletions(d.ReactionRecords))
			if refused, ok := errors.AsType[*comms.Error](err); ok && refused.Code == comms.CodeNotAllowed {
				fmt.Fprintf(p.client.opts.Warnings, "px: cannot delete the history of reactions in #%s: %s; upgrade all shards and run this command again\n", d.Room, err)
				return nil
			}
			return err
		})
	}
	return runParallel(tasks)
}

// setFacts applies state changes (facts) to a room, in order.
func (p *Purge) setFacts(ctx context.Context, room string, facts []comms.Fact) error {
	for _, fact := range facts {
		err := p.client.SetFact(ctx, p.session, room, fact)
		if refused, ok := errors.AsType[*comms.Error](err); ok && refused.Code == comms.CodeBadRange {
			continue // Retention has removed the message in the meantime.
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runParallel runs all tasks, maxParallel at a time, and returns the first error.
func runParallel(tasks []func() error) error {
	next, errs := make(chan func() error), make(chan error, len(tasks))
	var wg sync.WaitGroup
	for range maxParallel {
		wg.Go(func() {
			for task := range next {
				errs <- task()
			}
		})
	}
	for _, task := range tasks {
		next <- task
	}
	close(next)
	wg.Wait()
	close(errs)
	for err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
