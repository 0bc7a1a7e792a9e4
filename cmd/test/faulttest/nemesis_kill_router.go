package faulttest

import (
	"context"
	"errors"
	"fmt"
	"time"
)

func routerAndNATSNemeses() []Nemesis {
	return []Nemesis{
		{Name: "router", MinLength: 2 * time.Second, MaxLength: 5 * time.Second, Limits: bystanderLimits, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: killRouter},
		{Name: "routers", MinLength: 5 * time.Second, MaxLength: 5 * time.Second, Limits: bystanderLimits, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: killRouters},
		{Name: "nats", MinLength: 4 * time.Second, MaxLength: 8 * time.Second, Limits: Limits{Max: 15 * time.Second}, SkipReason: needsNATS, Run: killNATS},
		{Name: "nats-and-shard", MinLength: 4 * time.Second, MaxLength: 8 * time.Second, Limits: Limits{Max: 15 * time.Second}, SkipReason: needsNATS, Run: killNATSAndShard},
	}
}

// killRouter kills one router. Rooms must not be affected.
func killRouter(ctx context.Context, e *Episode) error { return e.killRouters(ctx, 1) }

// killRouters kills all routers at once.
func killRouters(ctx context.Context, e *Episode) error {
	return e.killRouters(ctx, len(e.Cluster.Live("router")))
}

func (e *Episode) killRouters(ctx context.Context, n int) error {
	list := e.Cluster.Live("router")
	e.Rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	var mine []*Process
	for _, p := range list {
		if len(mine) < n && e.Claim(p) {
			mine = append(mine, p)
		}
	}
	if len(mine) == 0 {
		return errNoFreeTarget
	}
	var names []string
	for _, p := range mine {
		names = append(names, p.Name)
	}
	e.RecordStart(names...)
	for _, p := range mine {
		p.Kill()
	}
	var entered <-chan error
	if len(mine) == len(list) && e.alone {
		entered = e.Load.joinAsync(ctx, "late-"+e.ID)
	}
	sleep(ctx, e.Length)
	var errs []error
	if len(entered) > 0 {
		errs = append(errs, fmt.Errorf("without a router a client's login is over (%v)", <-entered))
		entered = nil
	}
	for _, p := range mine {
		_, err := e.Cluster.StartRouter(p.Name)
		errs = append(errs, err)
	}
	if entered != nil {
		back := time.Now()
		errs = append(errs, <-entered)
		took := time.Since(back)
		e.Note("a client that came while no router lived was in its room %s after that", took.Round(time.Millisecond))
		if took > failThreshold(loginLimit)+e.slack() {
			errs = append(errs, fmt.Errorf("a client that came while no router lived was in its room %s after that, at most %s is allowed", took, loginLimit))
		}
	}
	return errors.Join(errs...)
}

// loginLimit bounds the login of a client that started while no router was running, measured from a router's restart.
const loginLimit = 2 * time.Second

// joinAsync logs a user in and joins the hot room in the background. The returned channel receives the result.
func (l *Load) joinAsync(ctx context.Context, user string) <-chan error {
	result := make(chan error, 1)
	go func() {
		s, err := l.connect(ctx, user)
		if err != nil {
			result <- fmt.Errorf("%s: %w", user, err)
			return
		}
		defer s.Close()
		discardEvents(s)
		ctx, cancel := context.WithTimeout(ctx, startTimeout)
		defer cancel()
		result <- s.Join(ctx, l.HotRoom(), nil)
	}()
	return result
}
