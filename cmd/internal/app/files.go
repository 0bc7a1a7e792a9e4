package app

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/router"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// fileOptions returns a router's configuration for file transfers.
func (c Config) fileOptions(log roomlog.Log, names *accountCache) router.FileOptions {
	storer, ok := log.(roomlog.FileStorer)
	if !ok {
		return router.FileOptions{}
	}
	prepare := func(ctx context.Context, size int64) error {
		if size <= comms.MaxFileSize {
			return nil
		}
		// Raising the limit has set this version, but a partial restore can undo that.
		return roomlog.RequireVersion(ctx, log, roomlog.Version6)
	}
	return router.FileOptions{Store: storer.Files(), SpoolDir: c.Data, MayPost: names.mayPost, Prepare: prepare}
}

// mayPost applies the rule by which a shard accepts or rejects a user's message; see router.FileOptions.
func (n *accountCache) mayPost(ctx context.Context, name string, user comms.Person) error {
	_, info, err := n.log.Head(ctx, membership.Partition(name), name)
	if err != nil {
		return err
	}
	facts := room.StoredFacts(name, info)
	person := &room.Person{User: user.User, Key: user.Key, Standing: n.Directory}
	return facts.WithoutExpiredSanctions(time.Now()).AllowedToSend(person)
}

// readSpace counts the messages and files of all rooms.
func (n *accountCache) readSpace(ctx context.Context) (comms.SpaceReport, error) {
	return query.ReadSpace(ctx, n.log, membership.Partitions)
}
