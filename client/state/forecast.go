package state

import (
	"math"
	"slices"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// A user can select, edit or delete a message before the cluster has stored it or its last edit. The keyboard must not
// wait for that, so such actions choose from the room as it will be.

// Forecast returns the state after the active room has stored the user's waiting messages and changes. Sequence numbers
// beyond the real Room.Last are provisional, and must not leave the client.
func (s State) Forecast() State {
	if r := s.Current(); !r.HasPending() && len(s.Pending.Actions()) == 0 {
		return s
	}
	s = s.Update(s.Active, func(r *Room) {
		r.Lines = slices.Clip(r.Lines) // The real state appends to the same array.
		for _, l := range r.Waiting {
			if l.Mark != Failed {
				r.assumeStored(l, s.Personal.Known || !s.LoggedIn)
			}
		}
		for _, a := range s.Pending.ActionsIn(r.Name) {
			r.assumeChange(a.Fact, s.User, s.Owned.Has(s.User))
		}
		for _, fact := range s.parkedEdits(r) {
			r.assumeChange(fact, s.User, true)
		}
	})
	if s.Chosen == pending.Unstored {
		s.Chosen = s.Current().NumberOf(s.ChosenID)
	}
	return s
}

func (r *Room) assumeStored(l Line, hasAccount bool) {
	r.dropWaiting(l.ID)
	l.Seq, l.Own = r.Last+1, hasAccount
	r.add(&l, math.MaxInt16)
	r.LastPosted = l.Seq
	if l.Kind == comms.KindTopic {
		r.Topic = Topic{l.Content, l.Seq}
	}
}

func (r *Room) assumeChange(fact comms.Fact, user string, hasAccount bool) {
	seqs, _ := fact.Messages()
	for _, seq := range seqs {
		first, _ := r.MessageOf(seq)
		for _, part := range r.Parts(first) {
			if part.Seq != seq {
				r.updateMessage(part.Seq, func(old comms.Record) comms.Record { return withText(old, "") })
			}
		}
		r.updateMessage(seq, func(old comms.Record) comms.Record { return withText(old, fact.Value) })
	}
	if _, reacts := fact.Reaction(); reacts {
		l := &Line{Record: comms.Record{Kind: comms.KindMessage, Seq: r.Last + 1, User: user, Own: hasAccount, Fields: fact.Fields()}}
		r.add(l, math.MaxInt16)
		r.applyReactions([]*Line{l})
	}
}

// parkedEdits returns the edits and deletions that wait for the number of their message.
func (s State) parkedEdits(r *Room) (edits []comms.Fact) {
	for _, intent := range s.Pending.ParkedLines(r.Name) {
		if line, _ := syntax.Parse(intent.Line); intent.Lookup.Kind == pending.AwaitChangeable {
			edits = append(edits, comms.ChangeOf(r.NumberOf(intent.Lookup.Name), syntax.Content(line.Args)))
		}
	}
	return edits
}

// ChangeNote returns the note on a message that has a waiting edit or deletion, or "".
func (s State) ChangeNote(r *Room, l Line) (note string) {
	describe := func(text string) {
		note = " (deleting…)"
		if text != "" {
			note = " (changing to: " + textio.OneLine(text) + ")"
		}
	}
	for _, a := range s.Pending.Actions() {
		rewrites := a.Kind == pending.ActionEdit || a.Kind == pending.ActionDeletion
		if rewrites && a.Room == r.Name && a.Seq == l.Seq && s.WaitText(a) != "" {
			describe(a.Fact.Value)
		}
	}
	for _, intent := range s.Pending.ParkedLines(r.Name) {
		if line, _ := syntax.Parse(intent.Line); l.HasChange && intent.Lookup == pending.AwaitChangeable.Of(l.ID) {
			describe(line.Args)
		}
	}
	return note
}

// NumberOf returns the sequence number of the user's loaded message with an ID, or 0.
func (r *Room) NumberOf(id string) uint64 {
	for _, l := range slices.Backward(r.Lines) {
		if l.Mine && MessageID(l.ID) == MessageID(id) && !isLaterPart(l.ID) {
			return l.Seq
		}
	}
	return 0
}

// IsSending reports whether the user's message with an ID, or a part of it, is neither stored nor failed.
func (r *Room) IsSending(id string) bool {
	return slices.ContainsFunc(r.Waiting, func(l Line) bool { return l.Mark != Failed && MessageID(l.ID) == MessageID(id) })
}

// MessageID returns the ID of the message that a record is, or is a part of.
func MessageID(recordID string) string {
	if part, ok := comms.FindPart(recordID); ok {
		return part.Of
	}
	return recordID
}
