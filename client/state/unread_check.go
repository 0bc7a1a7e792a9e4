package state

import (
	"slices"
	"strconv"

	"positivity-exchange/comms"
)

// The client asks a room's shard about the records that it has not received, and about those whose meaning depends on
// other records. Until the answer arrives, such a record counts as unseen in the stored read position, so nothing is lost
// if the client ends first.

const (
	// maxRequestRanges keeps a request within a frame.
	maxRequestRanges = 2000
	// minExactUnread is how far unread messages are always counted exactly.
	minExactUnread = 100
)

// uncheck records that the shard must be asked about ranges of records.
func (r *Reading) uncheck(ranges ...comms.Span) {
	r.Unchecked = r.Unchecked.Union(ranges...)
	if len(r.Unchecked) > maxRequestRanges { // as after days without an answer
		r.Unchecked = r.Unchecked.Limited(maxRequestRanges / 2)
	}
}

// recheck makes the shard's next answer replace everything that is known about the unseen records.
func (r *Room) recheck() {
	if r.Place == 0 {
		return
	}
	later := comms.Spans{}.Union(comms.Span{r.Read + 1, r.Counted}).Without(r.SeenAhead...)
	r.uncheck(slices.Concat(later, r.Unseen, r.itemSeqs(anyItem))...)
	r.estimatedFrom = 0
}

// Recheck must be called when the rule has changed for the user, as through a new highlight word.
func (s State) Recheck() State {
	for _, r := range s.Rooms {
		if r.Place > 0 {
			s = s.Update(r.Name, (*Room).recheck)
		}
	}
	return s
}

// uncheckNew is called for each record that arrives live. It marks the records whose meaning only the shard knows.
func (r *Room) uncheckNew(rec comms.Record, reason string, s State) {
	reader := s.Reader()
	if !rec.Fields.ChangesMessages() {
		hasUnknownRoot := reason != "" && rec.Fields.InThread()
		if hasUnknownRoot || reason == "" && reader.DependsOnThread(rec, 0) && s.mayFollow(r, rec) {
			r.uncheck(comms.Span{rec.Seq, rec.Seq})
		}
		return
	}
	fact, _ := rec.Fields.Fact()
	seqs, isEdit := fact.Messages()
	if !isEdit {
		return
	}
	// The change may also remove the reason why the user follows a thread.
	r.uncheck(r.itemSeqs(func(item comms.UnreadItem) bool {
		return item.Reason == comms.ReasonThread || slices.Contains(seqs, item.Message) || slices.Contains(seqs, item.Seq)
	})...)
	r.uncheck(r.Checking...) // The pending answer may be older than the change.
	if reader.IsMentionedIn(fact.Value) {
		r.recheck()
	}
	if reader.MentionedByEdit(rec) != 0 {
		r.uncheck(comms.Span{rec.Seq, rec.Seq})
	}
}

// NeedsCheck reports whether the room has records about which its shard should be asked now.
func (r *Room) NeedsCheck() bool {
	return len(r.Unchecked) > 0 && len(r.Checking) == 0 && r.Joined && !r.HasOldShard && len(r.Items) < maxItems
}

// BeginCheck returns the request for as many of the rooms as fit, which must not be empty. Pass its result to EndCheck.
func (s State) BeginCheck(rooms []string) (State, comms.ListUnread) {
	q := s.unreadRequest()
	q.Room = rooms[0]
	choices, ranges := s.Personal.threadChoices(), 0
	for _, name := range rooms[:min(len(rooms), comms.MaxPage)] {
		unchecked := s.Room(name).Unchecked
		ranges += len(unchecked)
		if ranges > maxRequestRanges {
			break
		}
		q.Rooms = append(q.Rooms, comms.UnreadQuery{Room: name, Ranges: unchecked, Threads: choices[name]})
		s = s.Update(name, func(r *Room) { r.Checking, r.Unchecked = unchecked, nil })
	}
	return s, q
}

// unreadRequest returns a request without rooms.
func (s State) unreadRequest() comms.ListUnread {
	words := s.Highlight[:min(len(s.Highlight), comms.MaxUnreadWords)]
	return comms.ListUnread{Words: words, Ignored: s.Personal.Ignored(), ThreadsSince: s.threadsSince()}
}

// threadsSince returns the value for comms.ListUnread.ThreadsSince.
func (s State) threadsSince() int64 {
	since, err := strconv.ParseInt(s.Personal.facts[comms.FactThreadsSince].Value, 10, 64)
	if err != nil {
		return s.Since.UnixMilli()
	}
	return since
}

// ThreadsSinceFact returns the account setting comms.FactThreadsSince, and whether it has yet to be stored.
func (s State) ThreadsSinceFact() (fact comms.Fact, isNew bool) {
	fact = comms.Fact{Key: comms.FactThreadsSince, Value: strconv.FormatInt(s.threadsSince(), 10)}
	return fact, !s.Personal.Has(fact)
}

// EndCheck applies the response to a request from BeginCheck. The list is empty if the request has failed.
func (s State) EndCheck(q comms.ListUnread, list comms.UnreadList) State {
	for _, asked := range q.Rooms {
		if s.Room(asked.Room) == nil {
			continue
		}
		found := comms.RoomUnread{Head: comms.MaxSeq}
		if i := slices.IndexFunc(list.Rooms, func(one comms.RoomUnread) bool { return one.Room == asked.Room }); i >= 0 {
			found = list.Rooms[i]
		}
		s = s.Update(asked.Room, func(r *Room) { r.applyCheck(found, s) })
	}
	return s
}

// applyCheck replaces what is known about the records that the shard has checked, and that are still unseen.
func (r *Room) applyCheck(found comms.RoomUnread, s State) {
	checked := r.Checking.Within(comms.Span{1, found.To})
	r.uncheck(r.Checking.Within(comms.Span{found.To + 1, found.Head})...)
	r.Checking = nil
	belowDivider := r.Unseen.Count(r.Marker+1, comms.MaxSeq)
	r.Unseen = r.Unseen.Without(checked...).Union(found.News.Union().Within(checked...)...)
	if r.New > 0 {
		r.New = max(0, r.New+r.Unseen.Count(r.Marker+1, comms.MaxSeq)-belowDivider)
	}
	r.limitUnseen()
	r.removeItems(func(item comms.UnreadItem) bool {
		return item.Reason != reasonHere && checked.Overlaps(item.Seq, item.Seq)
	})
	for _, item := range found.Items {
		if checked.Overlaps(item.Seq, item.Seq) {
			r.addItem(item)
		}
	}
	for _, item := range r.Items[max(0, len(r.Items)-maxForYou):] {
		r.addForYou(ItemRecord(item), s)
	}
	r.advanceIfRead()
}
