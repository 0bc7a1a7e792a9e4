package state

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

// A long message is stored as several records, each with its own Line; see package parts. It is displayed and counted
// as one message, at the position of its first part, even if other messages came between the parts.

// partSearchRange is how many lines before and after a part are searched for the other parts.
const partSearchRange = 500

// isLaterPart reports whether id belongs to a part other than the first.
func isLaterPart(id string) bool {
	part, ok := comms.FindPart(id)
	return ok && part.Number > 1
}

// IsPart reports whether the line is part of a multipart message.
func (l Line) IsPart() bool {
	_, ok := comms.FindPart(l.ID)
	return ok
}

// MayHaveParts reports whether fact deletes a single message that is known to be multipart, or is not loaded.
func (s State) MayHaveParts(room string, fact comms.Fact) bool {
	seqs, _ := fact.Messages()
	if len(seqs) != 1 {
		return false
	}
	r := s.Room(room)
	if r == nil {
		return true
	}
	i := r.index(seqs[0])
	return i < 0 || r.Lines[i].IsPart()
}

// sameMessage reports whether two IDs from the same user are parts of the same message.
func sameMessage(id, other string) bool {
	part, ok := comms.FindPart(id)
	otherPart, otherOK := comms.FindPart(other)
	return ok && otherOK && part.Of == otherPart.Of
}

// partsOf returns the loaded parts of l's message in order, or nil if it is not multipart.
func (r *Room) partsOf(l Line) (all []*Line) {
	part, ok := comms.FindPart(l.ID)
	if !ok {
		return nil
	}
	at := len(r.Lines)
	if l.Seq != 0 {
		at = r.find(l.Seq)
	}
	of := l.ID[:len(part.Of)+1]
	take := func(other *Line) {
		if strings.HasPrefix(other.ID, of) && other.User == l.User && sameMessage(other.ID, l.ID) {
			all = append(all, other)
		}
	}
	for i := at; i < min(len(r.Lines), at+partSearchRange) && len(all) < part.Count; i++ {
		take(r.Lines[i])
	}
	for i := at - 1; i >= max(0, at-partSearchRange) && len(all) < part.Count; i-- {
		take(r.Lines[i])
	}
	for i := 0; i < len(r.Waiting) && len(all) < part.Count; i++ {
		take(&r.Waiting[i])
	}
	slices.SortStableFunc(all, func(a, b *Line) int {
		first, _ := comms.FindPart(a.ID)
		second, _ := comms.FindPart(b.ID)
		return cmp.Compare(first.Number, second.Number)
	})
	// A part can be in both Lines and Waiting, if a history page included it before its acknowledgement arrived.
	return slices.CompactFunc(all, func(a, b *Line) bool { return a.ID == b.ID })
}

// Begins reports whether l starts a message, meaning that no earlier part is loaded.
func (r *Room) Begins(l Line) bool {
	if !isLaterPart(l.ID) {
		return true
	}
	if i := r.index(l.Seq); i > 0 && r.Lines[i-1].User == l.User && sameMessage(r.Lines[i-1].ID, l.ID) { // Fast path for adjacent parts.
		return false
	}
	return r.partsOf(l)[0].ID == l.ID
}

// Parts returns the undeleted parts of the message that starts with l, or nil if it is not multipart.
func (r *Room) Parts(l Line) []*Line {
	return slices.DeleteFunc(r.partsOf(l), func(part *Line) bool { return part.isDeleted() })
}

// Beginning returns the message that starts with l, with only the text of its first part.
func (r *Room) Beginning(l Line) Line { return withFirstPartText(l, r.Parts(l)) }

// Whole returns the message that starts with l, with the text of all undeleted parts.
func (r *Room) Whole(l Line) Line {
	kept := r.Parts(l)
	if len(kept) == 0 {
		return l
	}
	var texts []string
	for _, part := range kept {
		texts = append(texts, part.Text())
	}
	text := parts.Join(texts)
	if to, _, answers := kept[0].Answer(); answers {
		text = to.Content(text)
	}
	l = withFirstPartText(l, kept)
	l.Content = text
	return l
}

// withFirstPartText returns l with the text of kept[0], where kept holds the undeleted parts of l's message. The result
// is marked as edited, queued or failed if any of those parts is.
func withFirstPartText(l Line, kept []*Line) Line {
	if len(kept) == 0 {
		return l
	}
	l.Content, l.Fields = kept[0].Content, kept[0].Fields
	for _, part := range kept {
		if part.Mark != Stored && l.Mark != Failed {
			l.Delivery = part.Delivery
		}
		if l.Fields.Change() == "" && part.Fields.Change() != "" {
			l.Fields = l.Fields.WithChange(comms.ChangeEdited)
		}
	}
	return l
}

// firstPart returns the sequence number of the first loaded part of rec's message. Mentions are counted once, at that
// part.
func (r *Room) firstPart(rec comms.Record) uint64 {
	if isLaterPart(rec.ID) {
		for _, part := range r.partsOf(Line{Record: rec}) {
			return part.Seq
		}
	}
	return rec.Seq
}

// MessageOf returns the first line of the message that includes record seq; ok is false if that record is not loaded.
func (r *Room) MessageOf(seq uint64) (l Line, ok bool) {
	i := r.index(seq)
	if i < 0 {
		return r.loaded(seq)
	}
	// If the first part is not in Lines, it is still unacknowledged, and the line of record seq is returned.
	if first := r.index(r.firstPart(r.Lines[i].Record)); first >= 0 {
		i = first
	}
	return *r.Lines[i], true
}

// AlreadyNotified reports whether rec is a later part of a long message and needs no notification. The first part has
// already triggered one, so a later part notifies only if it is the first to mention the user.
func (r *Room) AlreadyNotified(rec comms.Record, mentions bool) bool {
	first := r.firstPart(rec)
	return first != rec.Seq && (!mentions || slices.ContainsFunc(r.ForYou, func(l Line) bool { return l.Seq == first }))
}

// IsIncomplete reports whether the last part of l's message is missing. Its author may have disconnected.
func (r *Room) IsIncomplete(l Line) bool {
	all := r.partsOf(l)
	if len(all) == 0 {
		return false
	}
	last, _ := comms.FindPart(all[len(all)-1].ID)
	return last.Number < last.Count
}

// BeginsWithin reports whether the loaded records start in the middle of a multipart message.
func (r *Room) BeginsWithin() bool {
	i := r.index(r.Oldest())
	return i >= 0 && isLaterPart(r.Lines[i].ID)
}

// countMessages counts the messages in lines, treating adjacent parts as one.
func countMessages(lines []Line) (n int) {
	for i, l := range lines {
		if i == 0 || !sameMessage(lines[i-1].ID, l.ID) {
			n++
		}
	}
	return n
}
