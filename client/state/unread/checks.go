package unread

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// The client asks a room's shard about the records that it has not received, and about those whose meaning depends on
// other records. Until the answer arrives, such a record counts as unseen in the stored read position, so nothing is lost
// if the client ends first.

const (
	// MaxRequestRanges keeps a request within a frame.
	MaxRequestRanges = 2000
	// MaxItems limits Tracker.Items. Newer records stay unchecked until there is space.
	MaxItems = 500
	// ReasonHere marks an @here, which counts only if it arrives live. The shard does not list it.
	ReasonHere = "here"
	// minExactUnread is how far unread messages are always counted exactly.
	minExactUnread = 100
)

// AddItem adds an unseen record that addresses the user, unless it is known.
func (t *Tracker) AddItem(item comms.UnreadItem) {
	at, isKnown := slices.BinarySearchFunc(t.items, item.Seq, func(old comms.UnreadItem, seq uint64) int {
		return cmp.Compare(old.Seq, seq)
	})
	if isKnown {
		return
	}
	t.items = slices.Insert(slices.Clip(t.items), at, item)
	if len(t.items) > MaxItems {
		t.Uncheck(comms.Span{t.items[MaxItems].Seq, t.items[MaxItems].Seq})
		t.items = t.items[:MaxItems]
	}
}

// RemoveItems removes the items for which isGone returns true.
func (t *Tracker) RemoveItems(isGone func(comms.UnreadItem) bool) {
	if slices.ContainsFunc(t.items, isGone) {
		t.items = slices.DeleteFunc(slices.Clone(t.items), isGone)
	}
}

// itemSeqs returns the sequence numbers of the items for which matches returns true.
func (t *Tracker) itemSeqs(matches func(comms.UnreadItem) bool) (seqs comms.Spans) {
	for _, item := range t.items {
		if matches(item) {
			seqs = append(seqs, comms.Span{item.Seq, item.Seq})
		}
	}
	return seqs.Union()
}

func anyItem(comms.UnreadItem) bool { return true }

// Uncheck records that the shard must be asked about ranges of unseen records.
func (t *Tracker) Uncheck(ranges ...comms.Span) {
	t.unchecked = t.unchecked.Union(ranges...)
	if len(t.unchecked) > MaxRequestRanges { // as after days without an answer
		t.unchecked = t.unchecked.Limited(MaxRequestRanges / 2)
	}
}

// Recheck makes the shard's next answer replace everything that is known about the unseen records.
func (t *Tracker) Recheck() {
	later := comms.Spans{}.Union(comms.Span{t.read + 1, t.counted}).Without(t.seenAhead...)
	t.Uncheck(slices.Concat(later, t.unseen, t.itemSeqs(anyItem))...)
	t.estimatedFrom = 0
}

// RecheckEdited unchecks what an edit or deletion of messages may have changed. That includes the reason why the user
// follows a thread, and the pending answer, which may be older than the change.
func (t *Tracker) RecheckEdited(messages []uint64) {
	t.Uncheck(t.checking...)
	t.Uncheck(t.itemSeqs(func(item comms.UnreadItem) bool {
		isChanged := slices.Contains(messages, item.Message) || slices.Contains(messages, item.Seq)
		return isChanged || item.Reason == comms.ReasonThread
	})...)
}

// IsUnchecked reports whether the shard has yet to answer about a record.
func (t *Tracker) IsUnchecked(seq uint64) bool {
	return t.unchecked.Overlaps(seq, seq) || t.checking.Overlaps(seq, seq)
}

// IsChecked reports whether the shard has answered about all records.
func (t *Tracker) IsChecked() bool { return len(t.unchecked)+len(t.checking) == 0 }

// CanCheck reports whether there is anything for BeginCheck, and no check is in progress.
func (t *Tracker) CanCheck() bool {
	mayChangeItems := len(t.items) < MaxItems || t.unchecked.First() <= t.items[MaxItems-1].Seq
	return len(t.unchecked) > 0 && len(t.checking) == 0 && mayChangeItems
}

// Unchecked returns the records about which the next check asks.
func (t *Tracker) Unchecked() comms.Spans { return t.unchecked }

// BeginCheck records that the shard is being asked about Unchecked.
func (t *Tracker) BeginCheck() { t.checking, t.unchecked = t.unchecked, nil }

// EndCheck replaces what is known about the records that the shard has checked, and that are still unseen.
func (t *Tracker) EndCheck(found comms.RoomUnread) {
	checked := t.checking.Within(comms.Span{1, found.To})
	t.Uncheck(t.checking.Within(comms.Span{found.To + 1, found.Head})...)
	t.checking = nil
	t.unseen = t.unseen.Without(checked...).Union(found.News.Union().Within(checked...)...)
	t.limitUnseen()
	t.RemoveItems(func(item comms.UnreadItem) bool {
		return item.Reason != ReasonHere && checked.Overlaps(item.Seq, item.Seq)
	})
	for _, item := range found.Items {
		if checked.Overlaps(item.Seq, item.Seq) {
			t.AddItem(item)
		}
	}
	t.advanceIfRead()
}
