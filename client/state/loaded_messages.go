package state

import (
	"slices"
	"sort"
	"time"

	"positivity-exchange/comms"
)

// The active room keeps maxLines lines in memory, and other rooms keep maxOther. Older lines are reloaded on demand.
// A room that is scrolled up keeps scrolledFactor times as many, so that the lines being read are not dropped.
const (
	maxLines       = 5000
	maxOther       = 500
	scrolledFactor = 10
)

// LargeHole is the number of missing records from which a gap between the loaded records is too large to fill
// completely. Such a gap arises, for example, after a jump far back in the history. Only its visible part is loaded.
const LargeHole = 1000

// isFarBehind reports whether catching up to head would leave a gap of LargeHole or more.
func (c *Conversation) isFarBehind(head uint64) bool { return c.Last+LargeHole <= head }

// Conversation holds a room's loaded records, interleaved with local lines.
type Conversation struct {
	Lines []*Line    // the loaded lines, in sequence order; other users share them, so use changeLine
	First uint64     // sequence number of the room's oldest remaining record; 0 if none has expired
	Last  uint64     // newest sequence number known to exist
	Own   uint64     // sequence number of the user's newest loaded message
	hole  comms.Span // cached range of the newest missing records; zero if there is no gap

	// Answered holds the messages outside Lines that were requested because replies quote them, or for a thread. An
	// entry's ID is empty while its message is still being fetched.
	Answered []Line
	// ThreadPages holds the shard's lists of threads, the newest last. They supply the replies that are not loaded.
	ThreadPages []ThreadPage
	// deletedReplies maps each deleted reply to an older message of its thread, so that the replies to it stay there.
	deletedReplies map[uint64]uint64

	Loading      bool      // a page is being loaded because the user scrolled to it
	LoadingSince time.Time // when the current page load began
	LoadFailed   bool      // the last page load caused by scrolling failed
}

// trackUserNewest records the line's sequence number if it is the user's newest message.
func (c *Conversation) trackUserNewest(l Line) {
	if l.Mine && l.IsMessage() {
		c.Own = max(c.Own, l.Seq)
	}
}

// find returns the index of the first line at or after seq.
func (c *Conversation) find(seq uint64) int {
	n := len(c.Lines)
	if n == 0 || c.Lines[n-1].Position() < seq { // as for every new record
		return n
	}
	return sort.Search(n, func(i int) bool { return c.Lines[i].Position() >= seq })
}

// index returns the index of record seq, or -1 if it is not loaded.
func (c *Conversation) index(seq uint64) int {
	if i := c.find(seq); i < len(c.Lines) && c.Lines[i].Seq == seq {
		return i
	}
	return -1
}

// loaded returns record seq from Lines, or else from Answered.
func (c *Conversation) loaded(seq uint64) (l Line, ok bool) {
	if i := c.index(seq); i >= 0 {
		return *c.Lines[i], true
	}
	if i := c.fetchedIndex(seq); i >= 0 && c.Answered[i].ID != "" {
		return c.Answered[i], true
	}
	return l, false
}

// Has reports whether record seq is loaded.
func (c *Conversation) Has(seq uint64) bool { return c.index(seq) >= 0 }

// Oldest returns the lowest loaded sequence number, or 0 if there is none.
func (c *Conversation) Oldest() uint64 {
	for _, l := range c.Lines {
		if l.Seq != 0 {
			return l.Seq
		}
	}
	return 0
}

// HasOldest reports whether the room's oldest record is loaded, or no record is.
func (c *Conversation) HasOldest() bool { return c.Oldest() <= max(c.First, 1) }

// Hole returns the newest gap between loaded records, or between them and Last.
func (c *Conversation) Hole() (from, to uint64, ok bool) {
	return c.hole[0], c.hole[1], c.hole != comms.Span{}
}

// updateHole recomputes the cached result of Hole, given the conversation before a change. Every redraw calls Hole
// several times and there may be thousands of lines, so the scan is skipped if nothing changed or only the next
// record was appended.
func (c *Conversation) updateHole(before *Conversation) {
	n := len(before.Lines)
	if Extends(c.Lines, before.Lines) {
		isSame := len(c.Lines) == n && c.Last == before.Last
		hasNext := len(c.Lines) == n+1 && c.Last == before.Last+1 && c.Lines[n].Seq == c.Last
		if isSame || hasNext {
			return
		}
	}
	c.hole = c.findHole()
}

// Extends reports whether lines is before, which is not empty, with any number of lines appended. Replacing a line
// always copies the slice, so the same backing array means that the earlier lines are unchanged.
func Extends[L Line | *Line](lines, before []L) bool {
	return len(before) > 0 && len(lines) >= len(before) && &lines[0] == &before[0]
}

// findHole scans the lines for the newest gap.
func (c *Conversation) findHole() comms.Span {
	above := c.Last + 1
	for i := len(c.Lines) - 1; i >= 0; i-- {
		seq := c.Lines[i].Seq
		if seq == 0 {
			continue
		}
		if seq+1 < above {
			return comms.Span{seq + 1, above - 1}
		}
		above = min(above, seq-c.Lines[i].Skipped)
	}
	return comms.Span{}
}

// Gap returns the range of records missing between lines i-1 and i. Records before the first line do not count as a
// gap.
func (c *Conversation) Gap(i int) (from, to uint64, ok bool) {
	if i < 1 || i >= len(c.Lines) || c.Lines[i-1].Position() == 0 {
		return 0, 0, false
	}
	from, to = c.Lines[i-1].Position()+1, c.Lines[i].Position()
	if c.Lines[i].Seq != 0 {
		to -= 1 + c.Lines[i].Skipped
	}
	return from, to, from <= to
}

// Stretch returns the first and last index of the gapless run of lines around line i.
func (c *Conversation) Stretch(i int) (first, last int) {
	gap := func(i int) bool { _, _, gap := c.Gap(i); return gap }
	for first = max(i, 0); first > 0 && !gap(first); first-- {
	}
	for last = i; last < len(c.Lines)-1 && !gap(last+1); last++ {
	}
	return first, last
}

// Records returns up to n of the newest loaded records, back to the newest gap, for the cache.
func (c *Conversation) Records(n int) []comms.Record {
	var records []comms.Record
	texts := newestTexts{}
	_, hole, _ := c.Hole()
	for i := len(c.Lines) - 1; i >= 0 && c.Lines[i].Position() > hole && len(records) < n; i-- {
		if l := c.Lines[i]; l.Seq != 0 {
			records = append(records, texts.update(l.Record))
		}
	}
	slices.Reverse(records)
	return records
}

// add inserts a line in sequence order, normally at the end. Once the room has well over keep lines, it drops the
// oldest ones.
func (r *Room) add(l *Line, keep int) {
	at := len(r.Lines)
	for at > 0 && compareLines(r.Lines[at-1], l) > 0 {
		at--
	}
	if at == len(r.Lines) {
		r.Lines = append(r.Lines, l)
	} else {
		r.Lines = slices.Insert(slices.Clone(r.Lines), at, l)
	}
	r.Last = max(r.Last, l.Seq)
	if !r.AtEnd() {
		r.Scroll = min(r.Scroll+1, len(r.Lines)-1) // Keep the visible lines in place.
		keep *= scrolledFactor
	}
	if most := keep + keep/10; len(r.Lines) > most {
		r.trim(keep, most)
	}
}

// trim drops all but the newest keep lines. It copies them to free the old array, with enough capacity to last until
// the room has more than most.
func (r *Room) trim(keep, most int) {
	r.Lines = append(make([]*Line, 0, most+1), r.Lines[len(r.Lines)-keep:]...)
	r.Scroll = min(r.Scroll, keep-1)
}

// Unload is like trim, but also reduces Answered to the messages that the remaining lines quote. No thread may be open.
func (r *Room) Unload(keep, most int) {
	before := r.Conversation
	r.trim(keep, most)
	r.Answered = nil
	for _, l := range slices.Concat(r.Lines, Pointers(r.Waiting)) {
		for _, seq := range r.NeededBy(*l) {
			if original, isLoaded := before.loaded(seq); isLoaded {
				original.RepliesUpTo = 0
				r.Answered = append(r.Answered, original)
			}
		}
	}
}

// ScrollTo scrolls to record seq, or the next one, with up to below lines under it. It does not scroll past a gap.
func (r *Room) ScrollTo(seq uint64, below int) {
	i := min(r.find(seq), len(r.Lines)-1)
	_, last := r.Stretch(i)
	r.Scroll, r.Under, r.Resumes = len(r.Lines)-1-min(i+below, last), 0, false
}

// Below counts the messages below the screen, loaded or not, excluding hidden ones.
func (r *Room) Below(p Personal) int {
	if r.AtEnd() || len(r.Lines) == 0 {
		return 0
	}
	lowest := r.Lines[len(r.Lines)-1-min(r.Scroll, len(r.Lines)-1)].Position()
	n := int(r.Last-min(r.Last, lowest)) + countMessages(r.Waiting)
	for _, l := range r.Lines[len(r.Lines)-min(r.Scroll, len(r.Lines)):] {
		n -= int(l.Skipped)
		if l.Fields.ChangesMessages() || l.isDeleted() || isLaterPart(l.ID) || p.Hides(*l) || r.IsOnlyInThread(*l) || r.IsAttached(*l) {
			n--
		}
	}
	if r.Under > 0 && r.Scroll > 0 {
		n++ // The lowest visible message is partly hidden.
	}
	return n
}
