package state

import (
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// An edit or deletion is a separate record that describes the change. The original message is updated in place.

// IsMessage reports whether the line is an undeleted chat message, or the first part of one.
func (l Line) IsMessage() bool {
	_, sets := l.Fields.Fact()
	return l.Kind == comms.KindMessage && !sets && !l.isDeleted() && !isLaterPart(l.ID)
}

// Shown returns line i as it should be displayed; ok is false if it is hidden. Edits, deletions and reactions are
// hidden, because they appear on the original message.
func (r *Room) Shown(i int) (l Line, ok bool) {
	switch l = *r.Lines[i]; {
	case l.Fields.ChangesMessages(), l.WasAttached && !r.isDeletedRoot(l):
		return l, false
	case l.isDeleted() && !r.isDeletedRoot(l):
		return r.deletionNotice(i)
	}
	return l, true
}

// applyEdit applies rec to the affected messages if it is an edit or deletion.
func (r *Room) applyEdit(rec comms.Record, s State) {
	fact, _ := rec.Fields.Fact()
	seqs, _ := fact.Messages()
	r.addDeletedReplies(rec.Fields.DeletedReplies())
	for _, seq := range seqs {
		if l, _ := r.loaded(seq); l.isDeleted() || r.IsDirect() || s.Highlights(l) {
			r.changedForUser = r.changedForUser.Union(comms.Span{seq, seq})
		}
		r.updateMessage(seq, func(old comms.Record) comms.Record { return withText(old, fact.Value) })
		if fact.Value == "" {
			r.uncount(seq)
			r.Remove(seq, seq)
			r.LastDeletion = max(r.LastDeletion, rec.Seq)
		}
	}
}

// SeenTexts returns the hashes of the texts that an edit of a message may replace if it begins now: the displayed one, and
// those that the user's pending edits set or replace. See client.Session.RewriteSeen.
func (s State) SeenTexts(room string, seq uint64) (hashes []string) {
	if r := s.Room(room); r != nil {
		if l, isLoaded := r.MessageOf(seq); isLoaded {
			hashes = append(hashes, comms.HashText(r.Whole(l).Text()))
		}
	}
	return append(hashes, s.PendingTexts(room, seq)...)
}

// PendingTexts is like SeenTexts without the displayed text.
func (s State) PendingTexts(room string, seq uint64) (hashes []string) {
	for _, a := range s.Pending.ActionsIn(room) {
		if a.Kind == pending.ActionEdit && a.Seq == seq {
			hashes = append(hashes, comms.HashText(a.Fact.Value))
			hashes = append(hashes, strings.Fields(a.Input.Replaces)...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(hashes)))
}

// editedMessage returns the number of the message that a draft edits, or 0.
func editedMessage(draft string) (seq uint64) {
	if args, isEdit := strings.CutPrefix(draft, "/edit "); isEdit {
		seq, _ = syntax.CutNumber(args)
	}
	return seq
}

// newestTexts has the current text of the messages that were edited or deleted, by sequence.
type newestTexts map[uint64]string

// update is called for records from the newest to the oldest. The record of an edit gets its message's current text, as in
// history, so that no replaced or deleted text is saved with it.
func (texts newestTexts) update(rec comms.Record) comms.Record {
	fact, _ := rec.Fields.Fact()
	seqs, _ := fact.Messages()
	for _, seq := range seqs {
		text, isReplaced := texts[seq]
		if !isReplaced {
			texts[seq] = fact.Value
		} else if fact.Value != "" {
			rec.Fields = comms.Fact{Key: fact.Key, Value: text}.Fields().WithAddedMentions(rec.Fields.AddedMentions())
		}
	}
	return rec
}

// withText returns the message with new text. A deleted message stays deleted, because a history page can report a
// deletion before an earlier edit arrives.
func withText(message comms.Record, text string) comms.Record {
	if message.Fields.Change() == comms.ChangeDeleted {
		return message
	}
	return message.WithText(text)
}

// refreshMessage updates a loaded message with the text and fields of rec. It keeps the loaded reactions if they are newer.
func (r *Room) refreshMessage(rec comms.Record) {
	r.updateMessage(rec.Seq, func(old comms.Record) comms.Record { return rec.WithReactionsOf(old) })
}

// updateMessage replaces the text and fields of a message, if it is loaded, with those returned by changed.
func (r *Room) updateMessage(seq uint64, changed func(comms.Record) comms.Record) {
	updated := func(l Line) Line {
		rec := changed(l.Record)
		l.Content, l.Fields, l.Skipped = rec.Content, rec.Fields, max(l.Skipped, rec.Skipped)
		return l
	}
	if i := r.index(seq); i >= 0 {
		if l := updated(*r.Lines[i]); l != *r.Lines[i] {
			r.Lines = slices.Clone(r.Lines)
			r.Lines[i] = shared(l)
		}
	}
	for _, lines := range []*[]Line{&r.ForYou, &r.Answered} {
		i := slices.IndexFunc(*lines, func(l Line) bool { return l.Seq == seq })
		if i < 0 {
			continue
		}
		if l := updated((*lines)[i]); l != (*lines)[i] {
			*lines = slices.Clone(*lines)
			(*lines)[i] = l
		}
	}
	r.ForYou = slices.DeleteFunc(slices.Clone(r.ForYou), Line.isDeleted)
	if r.Own == seq {
		r.Own = 0
		for _, l := range r.Lines {
			r.trackUserNewest(*l)
		}
	}
}

// SelectedMessage returns the selected message of the active room; ok is false if there is none or it was deleted.
func (s State) SelectedMessage() (l Line, ok bool) {
	r := s.Current()
	if l, ok = r.loaded(s.Chosen); s.Chosen == 0 || !ok {
		return Line{}, false
	}
	l = r.Beginning(l)
	return l, l.IsMessage()
}

// IsDeleted reports whether a message is known to be deleted.
func (r *Room) IsDeleted(seq uint64) bool {
	l, _ := r.loaded(seq)
	return l.isDeleted()
}

// CanChange reports whether the user can edit and delete the line. Messages sent as a guest cannot be changed.
func (l Line) CanChange() bool { return l.Mine && l.Own && l.IsMessage() }

// MissesAfter reports whether any records after seq are not loaded yet.
func (c *Conversation) MissesAfter(seq uint64) bool {
	_, to, hole := c.Hole()
	return hole && to > seq
}
