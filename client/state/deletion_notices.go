package state

import (
	"slices"

	"positivity-exchange/comms"
)

// Consecutive deleted messages, of which there may be hundreds, are collapsed into one notice that names who deleted
// them.

func (l Line) isDeleted() bool { return l.Fields.Change() == comms.ChangeDeleted }

// isDeletedOrHidden reports whether line i is a deleted message, an edit, a deletion or a reaction.
func (c *Conversation) isDeletedOrHidden(i int) bool {
	return c.Lines[i].Fields.ChangesMessages() || c.Lines[i].isDeleted()
}

// deletionNotice returns the notice for the run of deleted messages that starts at line i; ok is false if i is not
// the first of its run. A single message that its own author deleted remains that author's line.
func (c *Conversation) deletionNotice(i int) (l Line, ok bool) {
	l = c.Lines[i]
	for above := i - 1; above >= 0 && c.isDeletedOrHidden(above); above-- {
		if c.Lines[above].isDeleted() && !isLaterPart(c.Lines[above].ID) {
			return l, false
		}
	}
	messages, by, author := 0, l.DeletedBy, l.User
	for ; i < len(c.Lines) && c.isDeletedOrHidden(i); i++ {
		m := c.Lines[i]
		if !m.isDeleted() || messages > 0 && isLaterPart(m.ID) {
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
	what := plural(messages, "message")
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

// applyDeletedBy sets Line.DeletedBy from the deletion records among lines.
func (r *Room) applyDeletedBy(lines []Line) {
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
			r.Lines[i].DeletedBy = l.User
		}
	}
}
