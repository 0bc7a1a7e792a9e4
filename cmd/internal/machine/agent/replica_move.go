package agent

import (
	"context"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// NATS moves a replica regardless of the target's disk, and deletes the old one as soon as the target fails. px therefore
// checks the space first, and cancels a move before NATS gives up on its target.

const moveWatchInterval = 250 * time.Millisecond

// storeRoom returns the space on the machines that report it.
func (a *Agent) storeRoom() store.DiskRoom {
	room := store.DiskRoom{}
	for name, report := range a.reports(a.roster()) {
		if report.maxReplicas > 0 { // Releases up to 0.7.0 report neither figure.
			room[name] = report.diskRoom
		}
	}
	return room
}

// checkCanLeave returns an error if a leaving machine has a replica that no other machine has space for.
func checkCanLeave(streams []store.Stream, staying, leaving []string) error {
	move, ok := store.NextMove(streams, staying, leaving, nil)
	if !ok || !slices.Contains(leaving, move.From) {
		return nil
	}
	i := slices.IndexFunc(streams, func(s store.Stream) bool { return s.Name == move.Stream })
	return fmt.Errorf("cannot remove machine %s, because no other machine has space for its replica of %s (%s): "+
		"free space on machine %s, or add a machine", move.From, move.Stream, comms.FormatSize(streams[i].Bytes), move.To)
}

// watchMoves watches each replica move that this machine has started, until ctx ends.
func (a *Agent) watchMoves(ctx context.Context, s *store.Store, started <-chan store.Move) {
	var move store.Move
	for ctx.Err() == nil {
		var due <-chan time.Time
		if move != (store.Move{}) {
			due = time.After(ctxtime.UntilTick(moveWatchInterval))
		}
		select {
		case <-ctx.Done():
		case move = <-started:
		case <-due:
			if a.checkMove(ctx, s, move) {
				move = store.Move{}
			}
		}
	}
}

// checkMove cancels a move whose target fails, and reports whether the move has ended.
func (a *Agent) checkMove(ctx context.Context, s *store.Store, move store.Move) (ended bool) {
	if slices.Contains(s.Routes(), move.To) && a.storeRoom().Fits(store.Stream{}, move.To) {
		streams, err := s.Streams(ctx)
		i := slices.IndexFunc(streams, func(s store.Stream) bool { return s.Name == move.Stream && s.Leader != "" })
		if err != nil || i < 0 {
			return false
		}
		if !slices.Contains(streams[i].Silent, move.To) {
			return !streams[i].Changing
		}
	}
	err := s.Cancel(ctx, move)
	a.steps.observe(stepPlace, err)
	if err == nil {
		a.logger.Warn("cancelled the move of a replica, because its target is full or does not respond", "stream", move.Stream, "to", move.To)
	}
	return err == nil
}
