package app

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog/query"
)

// readUserData returns a page of the data stored about a user; see comms.ListSaid.
func (n *accountCache) readUserData(ctx context.Context, user string, from comms.Place) (page comms.SaidPage, err error) {
	found, err := query.FindUserData(ctx, n.log, membership.Partitions, user, from)
	if err != nil {
		return page, err
	}
	page = comms.SaidPage{Room: found.Room, Facts: found.Facts, Records: make([]comms.Record, len(found.Records))}
	if found.Room == accounts.Room {
		page.Facts = n.Export(user)
	}
	for i := range found.Records {
		page.Records[i] = room.HistoryRecord(&found.Records[i], n)
	}
	if found.Next.Partition < membership.Partitions {
		page.Next = &found.Next
	}
	return page, nil
}
