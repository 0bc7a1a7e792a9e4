package state

import (
	"cmp"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// WithHistory merges a page of records into a room, at any position.
func (s State) WithHistory(room string, page comms.HistoryPage) State {
	return s.recordAccounts(page.Records...).forgetInputs(room, page.Records...).Update(room, func(r *Room) {
		r.expireBefore(page.First)
		r.dropDiverged(page, s)
		var added []*Line
		below := 0 // number of added lines below the screen
		bottom := uint64(1 << 63)
		if !r.AtEnd() && r.Scroll < len(r.Lines) {
			bottom = r.Lines[len(r.Lines)-1-r.Scroll].Position()
		}
		for _, rec := range page.Records {
			// The page omits the rec.Skipped records before rec. They are reactions, which do not count as unread.
			for seq := rec.Seq - rec.Skipped; seq < rec.Seq; seq++ {
				r.uncount(seq)
			}
			if r.Has(rec.Seq) {
				r.refreshMessage(rec)
				continue
			}
			if rec.Seq > bottom {
				below++
			}
			if r.Joined && rec.Seq > r.Last {
				r.countMissed(rec.Seq-rec.Skipped-1, s)
				r.countNew(rec, s) // Count the record as unread now: its live event will find it already loaded.
			}
			l := s.storedLine(rec, s.Now.Add(-markAfter)) // Backdate the line, so that its delivery mark is shown immediately.
			r.correctMissedCount(*l, s)
			r.trackUserNewest(*l)
			added = append(added, l)
		}
		if len(added) > 0 {
			r.Lines = append(slices.Clone(r.Lines), added...)
			slices.SortStableFunc(r.Lines, compareLines)
			r.Scroll += below
			for _, l := range added {
				r.trackLoaded(l.Record, s)
			}
			for _, l := range added {
				r.applyEdit(l.Record, s)
			}
		}
		// Edits and deletions after the page's head are not reflected in the page, so apply them again.
		later := r.Lines[r.find(page.Head+1):]
		for _, l := range later {
			r.applyEdit(l.Record, s)
		}
		r.applyReactions(slices.Concat(added, later))
		if slices.ContainsFunc(added, (*Line).isDeleted) {
			r.applyDeletedBy(r.Lines)
		} else {
			r.applyDeletedBy(added)
		}
		if r.Joined && r.Last < page.Head {
			r.countMissed(page.Head, s) // Otherwise they would count as read with the room's end, before they have arrived.
		}
		r.Last = max(r.Last, page.Head)
		if n := len(page.Records); n > 0 {
			r.Last = max(r.Last, page.Records[n-1].Seq)
		}
	})
}

// UpToDate returns the fetched records, updated with the edits and deletions that arrived while they were being
// fetched. atRequest is the state at the time of the request.
func (s State) UpToDate(atRequest State, room string, records []comms.Record) []comms.Record {
	before, r := atRequest.Room(room), s.Room(room)
	if before == nil || r == nil {
		return records
	}
	records = slices.Clone(records)
	for _, l := range r.Lines[r.find(before.Last+1):] {
		fact, _ := l.Fields.Fact()
		seqs, _ := fact.Messages()
		for i, rec := range records {
			if slices.Contains(seqs, rec.Seq) {
				records[i] = withText(rec, fact.Value)
			}
		}
	}
	return records
}

// compareLines orders lines by sequence number, with each local line after the record that it follows.
func compareLines(a, b *Line) int {
	return cmp.Or(cmp.Compare(a.Position(), b.Position()), cmp.Compare(a.After, b.After))
}

// lostLine returns a local line reporting how many messages storage has lost after seq.
func lostLine(seq uint64, messages int, now time.Time) *Line {
	return localLine(LineCut, Plural(messages, "message")+" missing: lost in storage", seq, now)
}

// dropLost removes the lines after sequence number at, which storage has lost, and adds a line reporting that.
func (r *Room) dropLost(at uint64, now time.Time) {
	kept := slices.DeleteFunc(slices.Clone(r.Lines), func(l *Line) bool { return l.Position() > at })
	r.Lines = append(kept, lostLine(at, int(r.Last-min(at, r.Last)), now))
	r.Answered, r.ThreadPages, r.deletedReplies = nil, nil, nil
	r.knownThreads.forgetAll(r.Last)
	r.Printing = Printing{}
	r.Last, r.Own, r.Described = at, 0, min(r.Described, at)
	for _, l := range kept {
		r.trackUserNewest(*l)
	}
	r.LoseAfter(at)
	r.lowerSeen(at)
	r.ToEnd()
}

// expireBefore records the room's oldest remaining record. Earlier messages are removed from memory and from the
// unread counts.
func (r *Room) expireBefore(first uint64) {
	if first <= r.First {
		return
	}
	r.First = first
	isGone := func(l Line) bool { return l.Position() < first }
	r.Lines = slices.DeleteFunc(slices.Clone(r.Lines), func(l *Line) bool { return isGone(*l) })
	r.Answered, r.ForYou = slices.DeleteFunc(slices.Clone(r.Answered), isGone), slices.DeleteFunc(slices.Clone(r.ForYou), isGone)
	r.Scroll = min(r.Scroll, max(len(r.Lines)-1, 0))
	r.Remove(1, first-1)
	r.knownThreads.forgetFollowed(r.Last)
}

// lowerSeen lowers the Seen of each unacknowledged record to at most at, after storage has lost the records that follow
// at. A shard searches for duplicates only after Seen, and the lost sequence numbers are reused, possibly for one of
// the unacknowledged records.
func (r *Room) lowerSeen(at uint64) {
	r.updateWaiting(func(l *Line) { l.Seen = min(l.Seen, at) })
}

// dropDiverged removes loaded records that differ from the page's records with the same sequence numbers, and adds a
// line reporting the loss. Such records came from the cache, and storage has since lost them and reused their
// numbers.
func (r *Room) dropDiverged(page comms.HistoryPage, s State) {
	first, gone := uint64(0), 0 // first differing sequence number, and how many differ
	for _, rec := range page.Records {
		if i := r.index(rec.Seq); i >= 0 && (r.Lines[i].ID != rec.ID || r.Lines[i].User != rec.User) {
			if first == 0 {
				first = rec.Seq
			}
			gone++
		}
	}
	if first == 0 {
		return
	}
	from, lost := first, lostLine(first-1, gone, s.Now)
	if first == page.Records[0].Seq && first > 1 {
		// The loss may start before this page, so reload all older lines.
		from, lost.Content = 0, "messages missing: lost in storage"
	}
	inPage := map[uint64]bool{}
	for _, rec := range page.Records {
		inPage[rec.Seq] = true
	}
	r.Lines = slices.DeleteFunc(slices.Clone(r.Lines), func(l *Line) bool {
		return l.Position() >= from && (l.Position() < first || l.Kind == LineCut || inPage[l.Seq])
	})
	r.Lines = slices.Insert(r.Lines, r.find(first), lost)
	r.lowerSeen(from - min(from, 1))
	r.ToEnd()
	// Move the "new" divider back. The records that the user read are lost, and the records that now have their
	// sequence numbers are new to the user.
	if r.New > 0 && r.Marker >= first {
		r.Marker, r.New = first-1, int(max(r.Last, page.Head)-first+1)
	}
}
