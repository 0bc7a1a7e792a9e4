package state

import (
	"slices"

	"positivity-exchange/comms"
)

// Consecutive deleted messages, of which there may be hundreds, are collapsed into one notice that names who deleted
// them.

func (l Line) isDeleted() bool { return l.Fields.Change() == comms.ChangeDeleted }

// isDeletedRoot reports whether l is a deleted message with replies. It keeps its own line, which leads to its thread.
func (r *Room) isDeletedRoot(l Line) bool {
	return l.isDeleted() && !l.Fields.InThread() && State{}.CountReplies(r, l.Seq).Known > 0
}

// isDeletedNote reports whether l is a deleted message in the user's notes, which needs no notice. Most are the texts of
// scheduled messages, which the server deletes after posting them.
func (s State) isDeletedNote(r *Room, l Line) bool {
	return l.isDeleted() && slices.Equal(r.Group.Members, []string{s.User}) && !r.isDeletedRoot(l)
}

// isDeletedOrHidden reports whether line i can be part of a run of deleted messages: such a message, an edit, a
// deletion, a reaction, or a reply that the room omits.
func (r *Room) isDeletedOrHidden(i int) bool {
	l := r.Lines[i]
	return l.Fields.ChangesMessages() || r.IsOnlyInThread(*l) || (l.isDeleted() && !r.isDeletedRoot(*l))
}

// deletionNotice returns the notice for the run of deleted messages that starts at line i; ok is false if i is not
// the first of its run. A single message that its own author deleted remains that author's line.
func (r *Room) deletionNotice(i int) (l Line, ok bool) {
	l = *r.Lines[i]
	isCounted := func(m Line) bool { return m.isDeleted() && !m.Fields.InThread() && !m.WasAttached }
	for above := i - 1; above >= 0 && r.isDeletedOrHidden(above); above-- {
		if isCounted(*r.Lines[above]) && !isLaterPart(r.Lines[above].ID) {
			return l, false
		}
	}
	messages, by, author := 0, l.DeletedBy, l.User
	for ; i < len(r.Lines) && r.isDeletedOrHidden(i); i++ {
		m := r.Lines[i]
		if !isCounted(*m) || messages > 0 && isLaterPart(m.ID) {
			continue
		}
		messages++
		if m.DeletedBy != by {
			by = ""
		}
		if m.User != author {
			author = ""
		}
	}
	what := Plural(messages, "message")
	switch {
	case messages == 1 && (by == "" || by == author):
		return l, true
	case messages == 1:
		what = "a message"
	}
	l.Kind, l.Mine, l.Content = LineNotice, false, what+" deleted"
	if by != "" {
		l.Content = by + " deleted " + what
		if author != "" && author != by {
			l.Content += " from " + author
		}
	}
	return l, true
}

// applyDeletedBy sets Line.DeletedBy and Line.WasAttached from the deletion records among lines.
func (r *Room) applyDeletedBy(lines []*Line) {
	copied := false
	for _, l := range lines {
		if !l.Fields.ChangesMessages() {
			continue
		}
		fact, _ := l.Fields.Fact()
		seqs, _ := fact.Messages()
		for _, seq := range seqs {
			i := r.index(seq)
			if fact.Value != "" || i < 0 || r.Lines[i].DeletedBy != "" {
				continue
			}
			if !copied {
				r.Lines, copied = slices.Clone(r.Lines), true
			}
			r.changeLine(i, func(deleted *Line) {
				deleted.DeletedBy, deleted.WasAttached = l.User, slices.Contains(l.Fields.Files(), seq)
			})
		}
	}
}
