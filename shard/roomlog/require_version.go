package roomlog

import (
	"context"
	"fmt"
	"slices"
)

// RequireVersion upgrades the log to want, which is at least Version4. Call it before storing anything that
// earlier releases would misread. They cannot open the log afterwards, so do not call it before a user needs the
// feature. It fails with ErrRefused while a live node does not support the version, and may take heartbeatWait to find
// that out.
//
// Nodes of earlier releases that are frozen or cut off lose their entries in the heartbeat registry, which makes them
// exit when they resume.
func RequireVersion(ctx context.Context, log Log, want int) error {
	version, err := log.Version(ctx)
	if err != nil || version >= want {
		return err
	}
	if version < VersionFacts {
		return fmt.Errorf("%w: the storage still uses the format of px's first release: run px user enable-accounts to upgrade it", ErrRefused)
	}
	entries, err := log.Entries(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(entries, func(e Entry) bool { return e.Version < want }) {
		if err := CheckNodeVersions(ctx, log, want); err != nil {
			return fmt.Errorf("%w: %w", ErrRefused, err)
		}
	}
	// The check may have taken a while. Do not undo an upgrade to a later version that happened meanwhile.
	if version, err = log.Version(ctx); err != nil || version >= want {
		return err
	}
	if err := log.SetVersion(ctx, want); err != nil {
		return err
	}
	if entries, err = log.Entries(ctx); err != nil { // read again, because a node may have started meanwhile
		return err
	}
	for _, e := range entries {
		if e.Version < want {
			if err := log.Deregister(ctx, e.Boot); err != nil {
				return err
			}
		}
	}
	return nil
}

// PredatesVersion4 reports whether the node runs a release that does not support Version4.
func (e Entry) PredatesVersion4() bool { return e.Version < Version4 }
