package shard

import (
	"context"
	"errors"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// prepareAccess upgrades the storage to the version that the new setting requires.
func (s *Server) prepareAccess(ctx context.Context, c comms.ChangeName) error {
	words := strings.Fields(c.Value)
	version := roomlog.Version5
	if accounts.RequiresVersion6(words) {
		version = roomlog.Version6
	} else if !accounts.RequiresVersion5(words) {
		return nil
	}
	return s.requirePrivateVersion(ctx, version, c.User, slices.Contains(words, accounts.AccessPrivate))
}

// requirePrivateVersion upgrades the storage to want, which is at least roomlog.Version5. Such a version is private by
// default, so a public server first stores that it is public, unless it is about to become private.
func (s *Server) requirePrivateVersion(ctx context.Context, want int, user string, becomesPrivate bool) error {
	version, err := s.opts.Log.Version(ctx)
	if err != nil {
		return storageError(err, "")
	}
	if version < roomlog.Version5 && !becomesPrivate {
		stay := comms.ChangeName{User: user, Do: comms.SetAccess, Value: accounts.AccessPublic}
		if err := s.opts.ChangeAccount(ctx, stay); err != nil {
			return err
		}
	}
	return s.requireVersion(ctx, want)
}

// requireVersion calls roomlog.RequireVersion. Its errors can be sent to the client.
func (s *Server) requireVersion(ctx context.Context, version int) error {
	err := roomlog.RequireVersion(ctx, s.opts.Log, version)
	if _, isTooOld := errors.AsType[roomlog.TooOldError](err); isTooOld {
		return room.NotAllowed(err.Error())
	} else if err != nil {
		return storageError(err, "")
	}
	return nil
}
