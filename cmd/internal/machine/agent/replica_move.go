package agent

import (
	"fmt"
	"slices"

	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/comms"
)

// NATS moves a replica regardless of the target's disk, so px checks the space first.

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
