package app

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// releaseCheckInterval is how often a node looks for nodes that are too old, and have started after it.
const releaseCheckInterval = 5 * time.Second

// prepareStorage fails if a running node is too old for this release, and otherwise upgrades the storage to the
// oldest format that nodes work with.
func (m *node) prepareStorage(ctx context.Context) error {
	return m.liveness.AwaitStorage(ctx, func() error {
		if err := roomlog.CheckReleases(ctx, m.log); err != nil {
			return err
		}
		return roomlog.RequireVersion(ctx, m.log, roomlog.Version4)
	})
}

// watchReleases reports a fault for each node that is too old. Such a node cannot be kept from joining.
func (m *node) watchReleases(ctx context.Context) error {
	for {
		var faults []comms.Fault
		for _, e := range m.liveness.Entries() {
			if e.IsTooOld() && m.cluster.Alive(e.Boot) {
				problem := roomlog.TooOldError{Node: e.Process}.Problem()
				faults = append(faults, comms.Fault{What: problem, Remedy: "stop that node, and upgrade it"})
			}
		}
		m.health.Set("releases", faults...)
		if err := ctxtime.Tick(ctx, releaseCheckInterval); err != nil {
			return err
		}
	}
}

// releaseOf returns the release of a node from the heartbeat registry. Routers do not report their status to each other.
func (m *node) releaseOf(boot string) string {
	for _, e := range m.liveness.Entries() {
		if e.Boot == boot {
			return e.Release
		}
	}
	return ""
}
