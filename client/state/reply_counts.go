package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
)

// Replies are counted among the loaded records. For a message that has a gap after it, the room's shard lists the rest.

// maxThreadPages limits how many of the shard's lists of threads a room keeps.
const maxThreadPages = 8

// ThreadPage is the shard's list of the threads whose roots are from From to To.
type ThreadPage struct {
	From uint64
	comms.ThreadList
}

// ReplyCount is the number of replies to a message.
type ReplyCount struct {
	Known   int
	AtLeast bool // records that are not loaded may contain more
}

// String returns a text such as "3+ replies", or "" if no reply is known.
func (c ReplyCount) String() string {
	switch {
	case c.Known == 0:
		return ""
	case c.AtLeast:
		return fmt.Sprintf("%d+ replies", c.Known)
	case c.Known == 1:
		return "1 reply"
	}
	return fmt.Sprintf("%d replies", c.Known)
}

// Root returns the sequence number of the message that l replies to, or 0.
func (l Line) Root() uint64 {
	to, _, _ := l.Answer()
	return to.Seq
}

// likelyRoot is Root without its checks, which are too slow for every line of every frame. If Root is not 0, they agree.
func (l *Line) likelyRoot() uint64 {
	_, value, _ := strings.Cut(string(l.Fields), `"answers":`)
	if value == "" {
		return 0
	}
	value, _, _ = strings.Cut(value, ",")
	seq, _ := strconv.ParseUint(value, 10, 64)
	return seq
}

// eachReply calls visit for the loaded replies in the thread of root that the user has not hidden, oldest first.
func (s State) eachReply(r *Room, root uint64, visit func(*Line)) {
	var replies []*Line
	for i := r.find(root + 1); i < len(r.Lines); i++ {
		if l := r.Lines[i]; l.likelyRoot() >= root {
			replies = append(replies, l)
		}
	}
	for i := range r.Answered {
		if l := &r.Answered[i]; l.Seq > root && l.likelyRoot() >= root && !r.Has(l.Seq) {
			replies = append(replies, l)
		}
	}
	slices.SortStableFunc(replies, func(a, b *Line) int { return cmp.Compare(a.Position(), b.Position()) })
	listed, _ := r.listedThread(root)
	members := []uint64{root} // in ascending order
	for _, l := range replies {
		inThread := containsSeq(listed.Replies, l.Seq)
		for target := l.likelyRoot(); target != 0 && !inThread; target = r.olderLink(target) {
			inThread = containsSeq(members, target) || containsSeq(listed.Replies, target)
		}
		if !inThread || l.Root() == 0 || !l.IsMessage() {
			continue
		}
		members = append(members, l.Position())
		if !s.Personal.Hides(*l) && !r.IsAttached(*l) {
			visit(l)
		}
	}
}

// olderLink returns an older message of the thread for a record that is no reply itself but may have replies: a deleted
// reply, or a later part of a long message. It returns 0 for other records.
func (r *Room) olderLink(seq uint64) uint64 {
	if target := r.deletedReplies[seq]; target != 0 {
		return target
	}
	if first, isLoaded := r.MessageOf(seq); isLoaded && first.Seq < seq {
		return first.Seq
	}
	return 0
}

// addDeletedReplies adds entries to a copy of deletedReplies.
func (c *Conversation) addDeletedReplies(targets map[uint64]uint64) {
	if len(targets) > 0 {
		maps.Copy(targets, c.deletedReplies)
		c.deletedReplies = targets
	}
}

func containsSeq(ascending []uint64, seq uint64) bool {
	_, found := slices.BinarySearch(ascending, seq)
	return found
}

// CountReplies counts the replies in the thread that a message begins. A reply begins none.
func (s State) CountReplies(r *Room, root uint64) (c ReplyCount) {
	if root == 0 {
		return c
	}
	if r.RootOf(comms.Answer{Seq: root}).Seq != root {
		return c
	}
	s.eachReply(r, root, func(*Line) { c.Known++ })
	if _, isMissing := r.MissingReplies(root); !isMissing {
		return c
	}
	listed, isCurrent := r.listedThread(root)
	c.Known += listed.Older
	for _, seq := range listed.Replies {
		if _, isLoaded := r.loaded(seq); !isLoaded {
			c.Known++
		}
	}
	if listed.Older > 0 { // Loaded replies may be among the older ones, and must not count twice.
		s.eachReply(r, root, func(l *Line) {
			if l.Position() < listed.Replies[0] {
				c.Known--
			}
		})
	}
	c.AtLeast = c.Known > 0 && !isCurrent
	return c
}

// listedThread returns what the shard has listed for a root. isCurrent reports that this and the loaded records together
// are the whole thread.
func (r *Room) listedThread(root uint64) (thread comms.Thread, isCurrent bool) {
	for _, page := range slices.Backward(r.ThreadPages) {
		if root < page.From || root > page.To {
			continue
		}
		if i := slices.IndexFunc(page.Threads, func(t comms.Thread) bool { return t.Root == root }); i >= 0 {
			thread = page.Threads[i]
		}
		_, gapEnd, _ := r.Hole()
		return thread, page.Head >= max(gapEnd, min(r.LastDeletion, r.Last))
	}
	return thread, false
}

// NeededThreads returns the request that lets the client count the replies to lines, if it needs one.
func (r *Room) NeededThreads(lines []*Line) (q comms.ListThreads, isNeeded bool) {
	for _, l := range lines {
		if l.Seq == 0 || !r.MissesAfter(l.Seq) {
			continue
		}
		if _, isCurrent := r.listedThread(l.Seq); isCurrent {
			continue
		}
		// Include the records above, to which the user may scroll, unless they are listed already.
		from := l.Seq - min(l.Seq-1, comms.MaxPage/2)
		if _, isCurrent := r.listedThread(from); isCurrent {
			from = l.Seq
		}
		return comms.ListThreads{Room: r.Name, From: from, To: from + comms.MaxPage - 1}, true
	}
	return q, false
}

// WithThreads adds the shard's response to q.
func (s State) WithThreads(q comms.ListThreads, list comms.ThreadList) State {
	return s.Update(q.Room, func(r *Room) {
		kept := r.ThreadPages[max(len(r.ThreadPages)-maxThreadPages+1, 0):]
		r.ThreadPages = append(slices.Clone(kept), ThreadPage{q.From, list})
	})
}
