package simuser

import (
	"context"
	"fmt"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// ReadRoom reads all records of a room.
func ReadRoom(ctx context.Context, s *client.Session, room string) ([]comms.Record, error) {
	return readAfter(ctx, s, room, 0)
}

// readAfter reads the records of a room that follow a sequence.
func readAfter(ctx context.Context, s *client.Session, room string, after uint64) (all []comms.Record, err error) {
	for from, more := after+1, true; more; from = all[len(all)-1].Seq + 1 {
		page, err := s.History(ctx, comms.History{Room: room, From: from, Limit: comms.MaxPage})
		if err != nil {
			return all, fmt.Errorf("history of #%s: %w", room, err)
		}
		all, more = append(all, page.Records...), page.More
		if more && len(page.Records) == 0 {
			return all, fmt.Errorf("history of #%s: the server returned an empty page after %d records, although the newest sequence is %d", room, len(all), page.Head)
		}
		if len(all) == 0 {
			break
		}
	}
	return all, nil
}

// ReadBack reads all records of a room into the history, which compares them with everything sent and received. It
// returns the newest record's sequence.
func ReadBack(ctx context.Context, s *client.Session, room string, h *checker.History) (head uint64, err error) {
	all, err := ReadRoom(ctx, s, room)
	if err != nil {
		return 0, err
	}
	return recordReadBack(all, s.User(), room, h), nil
}

// Reread is like ReadBack, but runs under load and reads only the records after a sequence. The checker must already
// have discarded its state for the earlier records.
func Reread(ctx context.Context, s *client.Session, room string, after uint64, h *checker.History) (head uint64, err error) {
	h.Add(checker.Event{Kind: checker.Reread, Room: room, Who: s.User()})
	all, err := readAfter(ctx, s, room, after)
	if err != nil {
		return 0, err
	}
	return max(after, recordReadBack(all, s.User(), room, h)), nil
}

// recordReadBack adds records that were read back to the history, and returns the newest one's sequence.
func recordReadBack(all []comms.Record, who, room string, h *checker.History) (head uint64) {
	for _, r := range all {
		h.Add(checker.Event{Kind: checker.Final, Room: room, Who: who, Seq: r.Seq, Epoch: r.Epoch, Author: r.User, ID: r.ID, Hash: checker.Hash(r.Content)})
		head = r.Seq
	}
	h.Add(checker.Event{Kind: checker.Read, Room: room, Who: who, Seq: uint64(len(all))})
	return head
}
