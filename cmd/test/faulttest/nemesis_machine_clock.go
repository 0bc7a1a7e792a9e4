package faulttest

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testclock"
)

// These faults step one machine's wall clock, and correct it later.

const (
	clockBinary = "px-clock"
	clockError  = "the clock of this machine differs"
	// clockLoginLimit is how long after a step new logins must reach every room.
	clockLoginLimit = 30 * time.Second
)

func (p *Process) clockFile() string { return p.Log + ".clock" }

// requiringClock skips a nemesis unless px comes from BuildWithClock.
func requiringClock(n Nemesis) Nemesis {
	n.SkipReason = func(c *Cluster) string {
		if filepath.Base(c.opts.Binary) != clockBinary {
			return "this build of px has no settable clock"
		}
		return ""
	}
	return n
}

func stepClock(offset time.Duration) func(context.Context, *Episode, *Process) error {
	return func(ctx context.Context, e *Episode, p *Process) error {
		e.Cluster.hasSteppedClock.Store(true)
		began, logged := time.Now(), strings.Count(p.Logged(), clockError)
		if err := testclock.Set(p.clockFile(), offset); err != nil {
			return err
		}
		lockedOut := waitFor(ctx, clockLoginLimit, "new logins in every room", func() bool {
			return strings.Count(p.Logged(), clockError) > logged && e.reachesAllRooms(ctx)
		})
		e.Load.logf("%s: new logins after %s; error: %v", e.ID, time.Since(began).Round(100*time.Millisecond), lockedOut)
		sleep(ctx, e.Length-time.Since(began))
		if err := testclock.Set(p.clockFile(), 0); err != nil {
			return err
		}
		absent := waitFor(ctx, machineTimeout, "return of "+p.Name, func() bool { return machine.Waiting(e.Cluster.dataOf(p.Name)) == "" })
		return errors.Join(e.ErrUnlessOverlapping(lockedOut), e.ErrUnlessOverlapping(absent))
	}
}

// reachesAllRooms reports whether a new login can read every room, whichever machine it tries first.
func (e *Episode) reachesAllRooms(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return onEach(e.Load.routers, func(first string) error {
		s, err := client.Connect(ctx, client.Options{Routers: append([]string{first}, e.Load.routers...)})
		if err != nil {
			return err
		}
		defer s.Close()
		discardEvents(s)
		for _, room := range e.Load.Rooms() {
			if _, err := s.History(ctx, comms.History{Room: room, Limit: 1}); err != nil {
				return err
			}
		}
		return nil
	}) == nil
}
