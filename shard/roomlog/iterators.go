package roomlog

import (
	"context"
	"iter"
	"slices"

	"positivity-exchange/comms"
)

// iterPageSize is the number of rooms or records that the iterators read at once.
const iterPageSize = 1000

// EachRoom iterates over a partition's rooms in name order, starting after the given name. An error ends the
// iteration.
func EachRoom(ctx context.Context, log Log, partition int, after string) iter.Seq2[RoomInfo, error] {
	return func(yield func(RoomInfo, error) bool) {
		for {
			rooms, err := log.Rooms(ctx, partition, after, iterPageSize)
			if err != nil {
				yield(RoomInfo{}, err)
				return
			}
			for _, room := range rooms {
				if !yield(room, nil) {
					return
				}
				after = room.Name
			}
			if len(rooms) == 0 {
				return
			}
		}
	}
}

// EachRecord iterates over a room's records in ascending order, starting at sequence from. An error ends the
// iteration.
func EachRecord(ctx context.Context, log Log, partition int, room string, from uint64) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		for {
			page, err := log.Read(AsBulk(ctx), partition, room, from, iterPageSize, 1<<20)
			if err != nil {
				yield(nil, err)
				return
			}
			for i := range page {
				if !yield(&page[i], nil) {
					return
				}
			}
			if len(page) == 0 {
				return
			}
			from = page[len(page)-1].Seq + 1
		}
	}
}

// EachRecordBackward iterates over a room's records below sequence before, newest first. An error ends the iteration.
func EachRecordBackward(ctx context.Context, log Log, partition int, room string, before uint64) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		for before = min(before, comms.MaxSeq); before > 1; {
			page, err := log.ReadBack(AsBulk(ctx), partition, room, before, iterPageSize, 1<<20)
			if err != nil {
				yield(nil, err)
				return
			}
			if len(page) == 0 {
				return
			}
			before = page[0].Seq
			for _, r := range slices.Backward(page) {
				if !yield(&r, nil) {
					return
				}
			}
		}
	}
}
