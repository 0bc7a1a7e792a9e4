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

// prepareAccess upgrades the storage if nodes of earlier releases would ignore the new access setting.
func (s *Server) prepareAccess(ctx context.Context, c comms.ChangeName) error {
	words := strings.Fields(c.Value)
	if !accounts.RequiresVersion5(words) {
		return nil
	}
	return s.requireVersion5(ctx, c.User, slices.Contains(words, accounts.AccessPrivate))
}

// requireVersion5 upgrades the storage to roomlog.Version5. That version is private by default, so a public server
// first stores that it is public, unless it is about to become private.
func (s *Server) requireVersion5(ctx context.Context, user string, becomesPrivate bool) error {
	version, err := s.opts.Log.Version(ctx)
	if err != nil {
		return storageError(err, "")
	}
	if version < roomlog.Version5 && !becomesPrivate {
		if err := roomlog.CheckNodeVersions(ctx, s.opts.Log, roomlog.Version5); err != nil {
			return room.NotAllowed("cannot change the access setting: " + err.Error())
		}
		stay := comms.ChangeName{User: user, Do: comms.SetAccess, Value: accounts.AccessPublic}
		if err := s.opts.ChangeAccount(ctx, stay); err != nil {
			return err
		}
	}
	return s.requireVersion(ctx, roomlog.Version5, "cannot change the access setting")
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
