package roomlog

import "context"

// Reclaimer is implemented by logs that need free space even to acquire a partition. If such a log is full after a
// restart, no shard can become an owner and call Cut. Reclaim lets retention free space without an owner.
type Reclaimer interface {
	// IsFull reports whether the last attempt to acquire the partition failed for lack of space.
	IsFull(partition int) bool
	// Reclaim frees the space of a room's records below before, which must have expired. It stores nothing and needs no
	// ownership. Reads skip the records from then on, but RoomInfo.First changes only with the next Cut.
	Reclaim(ctx context.Context, partition int, room string, before uint64) error
}
