package state

import (
	"slices"
	"strconv"
	"strings"
)

// A reply with comms.Fields.InThread is no row of its room. The thread's root summarizes the replies instead.

// maxParticipants is how many authors of replies a summary names.
const maxParticipants = 3

// ThreadSummary is what a message shows about its thread.
type ThreadSummary struct {
	Replies      ReplyCount
	Participants string // the authors of the newest loaded replies, such as "ada, bob +2"
	New          int    // unread replies that address the user
	HasDraft     bool
}

// Summary returns the summary of the thread that a message begins.
func (s State) Summary(r *Room, root uint64) (t ThreadSummary) {
	t.HasDraft = root != 0 && !r.DraftOf(root).Empty()
	t.New = len(r.NewReplies(root))
	t.Replies = s.CountReplies(r, root)
	t.Replies.Known = max(t.Replies.Known, t.New) // Activity may list replies that are not loaded.
	if t.Replies.Known == 0 {
		return t
	}
	var authors []string // ordered by their newest replies
	s.eachReply(r, root, func(l *Line) {
		author := s.MarkedAuthor(*l)
		authors = append(slices.DeleteFunc(authors, func(other string) bool { return other == author }), author)
	})
	omitted := max(0, len(authors)-maxParticipants)
	t.Participants = strings.Join(authors[omitted:], ", ")
	if omitted > 0 {
		t.Participants += " +" + strconv.Itoa(omitted)
	}
	return t
}

// IsOnlyInThread reports whether the room omits a line, because it is a reply that stays in its thread. There are two
// exceptions. A reply that was not sent needs the user's attention, and the oldest loaded reply to an expired message
// is the only way into its thread.
func (r *Room) IsOnlyInThread(l Line) bool {
	if !l.Fields.InThread() || l.Mark == Failed {
		return false
	}
	root := l.likelyRoot()
	if l.Seq == 0 || root == 0 || root >= r.First {
		return true
	}
	for i := r.find(l.Seq) - 1; i >= 0; i-- {
		if r.Lines[i].likelyRoot() == root && !r.IsAttached(*r.Lines[i]) {
			return true
		}
	}
	return false
}

// CountDisplayed counts the lines from index from up to, but not including, index to that the room displays.
func (s State) CountDisplayed(r *Room, from, to int) (n int) {
	for i := max(from, 0); i < to; i++ {
		if _, ok := s.Displayed(r, i); ok {
			n++
		}
	}
	return n
}
