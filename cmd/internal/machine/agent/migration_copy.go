package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/mirror"
)

const (
	// shortPass is the duration of a pass after which the last one is expected to be unnoticeable. Under heavy load no
	// pass may be that short, so the copy also counts as caught up after maxPasses.
	shortPass = 250 * time.Millisecond
	maxPasses = 6

	firstRetryDelay = time.Second
	maxRetryDelay   = time.Minute

	progressInterval    = 250 * time.Millisecond
	progressLogInterval = 5 * time.Second
)

// roomCopy copies the rooms from SQLite to the streams.
type roomCopy struct {
	agent *Agent
	files trackedFiles

	streams   roomlog.Log // nil until the stores are connected
	mirror    *mirror.Mirror
	passTook  time.Duration // duration of the latest pass
	discarded bool          // this run has started the copy over
}

func (c *roomCopy) close() {
	if c.streams != nil {
		c.streams.Close()
		c.streams, c.mirror = nil, nil
		c.files.tracker.Reset()
	}
}

// catchUp waits for the stores, and makes passes until few changes are left. It retries after failures, because users
// are served from SQLite meanwhile.
func (c *roomCopy) catchUp(ctx context.Context) error {
	a := c.agent
	for delay := firstRetryDelay; ; delay = min(2*delay, maxRetryDelay) {
		err := c.makePasses(ctx)
		switch {
		case err == nil || ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, mirror.ErrTargetInUse) || a.roster().Replicated:
			return ErrStaleFiles
		case errors.Is(err, mirror.ErrDiverged) && !c.discarded:
			a.logger.Warn("restarting the migration to replicated storage, because the data copied so far does not match the SQLite files; a power failure or a restore can cause this", "err", err)
			if err = c.discard(ctx); err == nil {
				continue
			}
		}
		a.logger.Warn("cannot copy the rooms to the replicated storage; retrying", "in", delay, "err", err)
		a.setProgress("cannot copy the rooms, retrying: " + err.Error())
		if err := ctxtime.Sleep(ctx, delay); err != nil {
			return err
		}
	}
}

// discard deletes the copy. Mirror has confirmed that no shard has used it.
func (c *roomCopy) discard(ctx context.Context) error {
	defer c.close()
	streams, ok := c.streams.(*jetstreamlog.Log)
	if !ok {
		return fmt.Errorf("internal error: cannot delete the partly migrated data from storage of type %T", c.streams)
	}
	err := streams.DiscardRooms(ctx)
	c.discarded = err == nil
	return err
}

func (c *roomCopy) makePasses(ctx context.Context) error {
	for passes := 1; ; passes++ {
		if err := c.prepare(ctx); err != nil {
			return err
		}
		start := time.Now()
		if err := c.pass(ctx); err != nil {
			return err
		}
		failpoint.Hit("migration.afterPass")
		if c.passTook = time.Since(start); passes > 1 && c.passTook < shortPass || passes >= maxPasses {
			return nil
		}
	}
}

// prepare waits until the stores are connected and no other process uses the SQLite files, and opens the streams.
func (c *roomCopy) prepare(ctx context.Context) (err error) {
	if err := c.agent.awaitStores(ctx); err != nil {
		return err
	}
	if err := c.awaitSoleUse(ctx); err != nil || c.streams != nil {
		return err
	}
	c.agent.setProgress("creating the replicated storage")
	streams, err := c.agent.openStreams(ctx, c.files.Identity())
	if err != nil {
		return err
	}
	c.agent.logger.Info("copying the rooms to the replicated storage")
	c.streams, c.mirror = streams, mirror.New(c.files.tracker, streams)
	return nil
}

// pass copies what has changed, and publishes its progress meanwhile.
func (c *roomCopy) pass(ctx context.Context) error {
	passing, stop := context.WithCancel(ctx)
	var reporting sync.WaitGroup
	defer reporting.Wait()
	defer stop()
	reporting.Go(func() { c.reportProgress(passing) })
	return c.mirror.Pass(ctx)
}

func (c *roomCopy) reportProgress(ctx context.Context) {
	for logged := time.Now(); ctxtime.Sleep(ctx, progressInterval) == nil; {
		done, total := c.mirror.Progress()
		text := fmt.Sprintf("copying the rooms: %d of %d records (%d%%)", done, total, 100*done/max(total, 1))
		if done == 0 { // The records are still being counted.
			text = "copying the rooms"
		} else if done == total {
			text = "copying the latest changes to the replicated storage"
		}
		c.agent.setProgress(text)
		if time.Since(logged) >= progressLogInterval {
			c.agent.logger.Info("the rooms are not replicated yet", "status", text)
			logged = time.Now()
		}
	}
}

// awaitSoleUse waits until no other process runs a node on the SQLite files. Such a node could neither be tracked nor
// paused, and would go on using the files after the switch.
func (c *roomCopy) awaitSoleUse(ctx context.Context) error {
	for logged := ""; ; {
		others, err := otherProcesses(ctx, c.files)
		if err != nil || len(others) == 0 {
			return err
		}
		live, err := roomlog.LiveNodes(ctx, c.files)
		if err != nil {
			return err
		}
		var running *roomlog.Entry
		for _, e := range others {
			if slices.ContainsFunc(live, func(other roomlog.Entry) bool { return other.Boot == e.Boot }) {
				running = cmp.Or(running, &e)
			} else if err := c.files.Deregister(ctx, e.Boot); err != nil { // If the node is only frozen, this makes it exit.
				return err
			}
		}
		if running == nil {
			continue
		}
		text := fmt.Sprintf("waiting for %s %s (process %d) to stop using the SQLite files: stop that node, and start it again once the rooms are replicated", running.Role, running.Name, running.OS.PID)
		if c.agent.setProgress(text); text != logged {
			c.agent.logger.Warn("cannot replicate the rooms while another process uses the SQLite files: stop that process", "node", running.Name, "pid", running.OS.PID)
			logged = text
		}
		if err := ctxtime.Sleep(ctx, refreshInterval); err != nil {
			return err
		}
	}
}

// otherProcesses returns the entries of the heartbeat registry that other processes have written, dead or alive.
func otherProcesses(ctx context.Context, log roomlog.Registry) ([]roomlog.Entry, error) {
	entries, err := log.Entries(ctx)
	self := roomlog.ThisProcess()
	return slices.DeleteFunc(entries, func(e roomlog.Entry) bool { return e.OS == self }), err
}
