package roomlog

import (
	"context"
	"fmt"
)

// Storage format versions. A program refuses to open a log whose version it does not support.
const (
	VersionFirst  = 1 // only messages and topics; authors are never marked as authenticated
	VersionFacts  = 2 // adds all other record kinds and authenticated authors; the version of new logs
	VersionCuts   = 3 // rooms may be truncated; see AllowCuts
	Version4      = 4 // JetStream partitions may have the narrow fence, among other features; see RequireVersion
	Version5      = 5 // the server is private, unless a record in accounts.Room makes it public
	Version6      = 6 // files may exceed comms.MaxFileSize; shards of earlier releases would delete those as orphans
	Version7      = 7 // accounts may be external; nodes of earlier releases would give those full access
	Version8      = 8 // files may be in S3, where nodes of earlier releases would neither find nor delete them
	NewestVersion = Version8
)

// accountsRoom must equal accounts.Room. It is repeated here so that storage does not depend on package accounts.
const accountsRoom = "@people"

// CheckNodeVersions returns an error if any live node does not support the given storage format version. From
// Version6 on, it also fails for an older shard that is unresponsive but may still run: when that shard resumes, it can
// delete large files or serve an external account before it notices the upgrade and exits.
func CheckNodeVersions(ctx context.Context, log Log, version int) error {
	living, err := LiveNodes(ctx, log)
	for _, e := range living {
		if e.Version < version {
			return fmt.Errorf("%s %s runs an older version of px: upgrade it, then try again", e.Role, e.Name)
		}
	}
	if err != nil || version < Version6 {
		return err
	}
	entries, err := log.Entries(ctx)
	for _, e := range entries {
		if _, gone := ProcessGone(e.OS); e.Role == "shard" && e.Version < version && !gone {
			return fmt.Errorf("shard %s has an older version of px and is not responding: "+
				"start the new version under that name, then try again", e.Name)
		}
	}
	return err
}

// AllowCuts checks that room may be truncated with Cut, and upgrades the log to VersionCuts, so that programs unaware
// of truncation can no longer open it. Asked for a removed record, such programs would use the next remaining one
// instead, and so could delete the wrong message. The log must have at least VersionFacts, and all live nodes must
// support VersionCuts. accounts.Room can never be truncated, because accounts are rebuilt from its records.
func AllowCuts(ctx context.Context, log Log, room string) error {
	if room == accountsRoom {
		return fmt.Errorf("%w: room %s stores the accounts, so its records cannot be removed", ErrRefused, room)
	}
	version, err := log.Version(ctx)
	if err != nil || version >= VersionCuts {
		return err
	}
	if version < VersionFacts {
		return fmt.Errorf("%w: retention requires a newer storage format: run px user enable-accounts first", ErrRefused)
	}
	if err := CheckNodeVersions(ctx, log, VersionCuts); err != nil {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	// The check may have taken a while. Do not undo an upgrade to a later version that happened meanwhile.
	if version, err = log.Version(ctx); err != nil || version >= VersionCuts {
		return err
	}
	return log.SetVersion(ctx, VersionCuts)
}

// WithoutMarkers returns a stored version without the markers Importing and Retired.
func WithoutMarkers(stored int) int {
	version, _ := WithoutRetired(stored % Importing)
	return version
}
