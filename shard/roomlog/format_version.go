package roomlog

import (
	"context"
	"fmt"
)

// Storage format versions. A program refuses to open a log whose version it does not support. Nodes upgrade a log to
// Version4 when they start. The later versions carry settings, so only the feature that needs one sets it.
const (
	VersionFirst  = 1 // only messages and topics; authors are never marked as authenticated
	VersionFacts  = 2 // adds all other record kinds and authenticated authors
	VersionCuts   = 3 // rooms may be truncated
	Version4      = 4 // adds files and pins, and JetStream partitions may have the narrow fence; the version of new logs
	Version5      = 5 // the server is private, unless a record in accounts.Room makes it public
	Version6      = 6 // files may exceed comms.MaxFileSize, and do so by default
	Version7      = 7 // accounts may be external
	Version8      = 8 // files may be in S3
	NewestVersion = Version8
)

// RequireVersion upgrades the log to want, unless it has that version or a later one. It fails if CheckReleases does.
func RequireVersion(ctx context.Context, log Log, want int) error {
	version, err := log.Version(ctx)
	if err != nil || version >= want {
		return err
	}
	if err := CheckReleases(ctx, log); err != nil {
		return err
	}
	// The check may have taken a while. Do not undo an upgrade to a later version that happened meanwhile.
	if version, err = log.Version(ctx); err != nil || version >= want {
		return err
	}
	return log.SetVersion(ctx, want)
}

// accountsRoom must equal accounts.Room. It is repeated here so that storage does not depend on package accounts.
const accountsRoom = "@people"

// CheckCut returns an error if room must not be truncated with Cut. That applies to accounts.Room, because accounts are
// rebuilt from its records.
func CheckCut(room string) error {
	if room == accountsRoom {
		return fmt.Errorf("%w: room %s stores the accounts, so its records cannot be removed", ErrRefused, room)
	}
	return nil
}

// WithoutMarkers returns a stored version without the markers Importing and Retired.
func WithoutMarkers(stored int) int {
	version, _ := WithoutRetired(stored % Importing)
	return version
}
