package jetstreamlog

import (
	"context"

	"positivity-exchange/shard/roomlog"
)

// Search finds the newest records that contain a text. NATS servers cannot search message bodies, so all candidate
// records are transferred.
func (l *Log) Search(ctx context.Context, partition int, room string, q roomlog.Search) (roomlog.Found, error) {
	return roomlog.SearchBack(ctx, l, partition, room, q)
}
