package client

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

// Edit gives the message with that sequence another text. Only its author can do that, with the key
// of the name, which the message must have been sent with, too. The session need not have joined the room. Its
// members get a Message that says in words what was done; Fields.Fact has the new text, and
// Fact.Messages the sequence.
func (s *Session) Edit(ctx context.Context, room string, seq uint64, text string) error {
	if err := checked(comms.CheckContent(text)); err != nil { // an empty text would delete the message
		return err
	}
	return s.SetFact(ctx, room, comms.ChangeOf(seq, text))
}

// Delete deletes the messages with these sequences, which is told as for Edit. Owners of the room
// can delete what others have said, too.
func (s *Session) Delete(ctx context.Context, room string, seqs ...uint64) error {
	seqs = slices.Compact(slices.Sorted(slices.Values(seqs)))
	for some := range slices.Chunk(seqs, comms.MaxChanged) {
		if err := s.SetFact(ctx, room, comms.DeletionOf(some...)); err != nil {
			return err
		}
	}
	return nil
}

// SaidBy returns the sequences of what a user has said in a room since some time, without what is
// deleted. With Delete, a moderator's program cleans up after somebody:
//
//	spam, err := session.SaidBy(ctx, "general", "eve", time.Now().Add(-10*time.Minute))
//	if err == nil {
//		err = session.Delete(ctx, "general", spam...)
//	}
func (s *Session) SaidBy(ctx context.Context, room, user string, since time.Time) (seqs []uint64, err error) {
	return SaidBy(room, user, since, func(q comms.History) (comms.HistoryPage, error) { return s.History(ctx, q) })
}

// SaidBy is Session.SaidBy for a program that asks for the pages of the room's history in another way.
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
