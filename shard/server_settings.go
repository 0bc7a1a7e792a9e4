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

// prepareAccess upgrades the storage if nodes of earlier releases would ignore the new setting.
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
	const failure = "cannot change the setting"
	version, err := s.opts.Log.Version(ctx)
	if err != nil {
		return storageError(err, "")
	}
	if version < roomlog.Version5 && !becomesPrivate {
		if err := roomlog.CheckNodeVersions(ctx, s.opts.Log, want); err != nil {
			return room.NotAllowed(failure + ": " + err.Error())
		}
		stay := comms.ChangeName{User: user, Do: comms.SetAccess, Value: accounts.AccessPublic}
		if err := s.opts.ChangeAccount(ctx, stay); err != nil {
			return err
		}
	}
	return s.requireVersion(ctx, want, failure)
}

// requireVersion calls roomlog.RequireVersion. Its errors can be sent to the client, and a refusal begins with failure.
func (s *Server) requireVersion(ctx context.Context, version int, failure string) error {
	switch err := roomlog.RequireVersion(ctx, s.opts.Log, version); {
	case errors.Is(err, roomlog.ErrRefused) && !errors.Is(err, roomlog.ErrNoAnswer):
		return room.NotAllowed(failure + ": " + strings.TrimPrefix(err.Error(), roomlog.ErrRefused.Error()+": "))
	case err != nil:
		return storageError(err, "")
	}
	return nil
}
