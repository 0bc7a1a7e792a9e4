package roomlog

import (
	"context"
	"fmt"
	"slices"
)

// IsTooOld reports whether the node runs a release that cannot share a cluster with this one. The oldest supported
// release, 0.13.0, was the first to set Release.
func (p Process) IsTooOld() bool {
	isNode := p.Role == "shard" || p.Role == "router" // An import registers too.
	return isNode && p.Release == ""
}

// TooOldError reports a running node for which IsTooOld is true.
type TooOldError struct{ Node Process }

// Problem describes the error without its remedy.
func (e TooOldError) Problem() string {
	return fmt.Sprintf("%s %s runs px 0.12.0 or earlier", e.Node.Role, e.Node.Name)
}

func (e TooOldError) Error() string {
	return e.Problem() + ": upgrade all nodes to 0.13.0 first, or stop all nodes and then start this version"
}

// CheckReleases returns a TooOldError if a live node is too old. It may take heartbeatWait to find that out. Otherwise
// it removes the entries of such nodes from the registry, so that a frozen or disconnected one exits when it resumes.
func CheckReleases(ctx context.Context, log Registry) error {
	entries, err := log.Entries(ctx)
	if err != nil || !slices.ContainsFunc(entries, Entry.IsTooOld) {
		return err
	}
	live, err := LiveNodes(ctx, log)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(live, Entry.IsTooOld); i >= 0 {
		return TooOldError{live[i].Process}
	}
	for _, e := range entries {
		if !e.IsTooOld() {
			continue
		}
		if err := log.Deregister(ctx, e.Boot); err != nil {
			return err
		}
	}
	return nil
}
