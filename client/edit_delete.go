package client

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

// Edit replaces the text of the message with sequence number seq. Only the author can edit a message, and must be
// authenticated both now and when it was sent. The session need not have joined the room.
//
// Room members receive a Message that describes the edit. Its Fields.Fact holds the new text, and Fact.Messages
// returns the sequence number.
func (s *Session) Edit(ctx context.Context, room string, seq uint64, text string) error {
	if err := asRefusal(comms.CheckContent(text)); err != nil { // Empty text would delete the message.
		return err
	}
	return s.SetFact(ctx, room, comms.ChangeOf(seq, text))
}

// Delete deletes the messages with the given sequence numbers. Room members are notified as for Edit. Room owners can
// also delete other users' messages.
func (s *Session) Delete(ctx context.Context, room string, seqs ...uint64) error {
	seqs = slices.Compact(slices.Sorted(slices.Values(seqs)))
	for some := range slices.Chunk(seqs, comms.MaxChanged) {
		if err := s.SetFact(ctx, room, comms.DeletionOf(some...)); err != nil {
			return err
		}
	}
	return nil
}

// SaidBy returns the sequence numbers of the undeleted messages that a user has posted in a room
// since the given time. A moderation bot can pass them to Delete:
//
//	spam, err := session.SaidBy(ctx, "general", "eve", time.Now().Add(-10*time.Minute))
//	if err == nil {
//		err = session.Delete(ctx, "general", spam...)
//	}
func (s *Session) SaidBy(ctx context.Context, room, user string, since time.Time) (seqs []uint64, err error) {
	return SaidBy(room, user, since, func(q comms.History) (comms.HistoryPage, error) { return s.History(ctx, q) })
}

// SaidBy is like [Session.SaidBy], but fetches pages of the room's history with the given function.
func SaidBy(room, user string, since time.Time, history func(comms.History) (comms.HistoryPage, error)) (seqs []uint64, err error) {
	recent := timeline.Recent[uint64]{Since: since.UnixMilli()}
	for before := uint64(comms.MaxSeq); before > 1; {
		page, err := history(comms.History{Room: room, Before: before, Limit: comms.MaxPage})
		if err != nil || len(page.Records) == 0 {
			return recent.Found, err
		}
		for _, r := range slices.Backward(page.Records) {
			var said []uint64
			if _, sets := r.Fields.Fact(); r.User == user && !sets && r.Fields.Change() != comms.ChangeDeleted {
				said = []uint64{r.Seq}
			}
			if !recent.Look(r.Time, said...) {
				return recent.Found, nil
			}
		}
		before = page.Records[0].Seq
	}
	return recent.Found, nil
}
