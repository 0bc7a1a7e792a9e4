package state

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// A thread is a message, called its root, and the replies that lead back to it, directly or through other replies.
// Replies in a gap of the loaded records are fetched when the thread is opened.

// Thread is the thread that is open in a room.
type Thread struct {
	Root    uint64    // sequence number; 0 if no thread is open
	Since   time.Time // when it was opened
	Under   int       // screen rows that client/tui hides below the screen
	Failure string    // why its missing replies could not be fetched

	Linked   uint64 // the reply at which the user has asked to open it; 0 if none
	FirstNew uint64 // the first reply that was unread when it was opened; 0 if none
	New      int    // number of replies that were unread then
	IsPlaced bool   // client/tui has scrolled to Start, or the user has scrolled
}

// Start returns the reply at which the thread opens, or 0 for its end.
func (t Thread) Start() uint64 { return cmp.Or(t.Linked, t.FirstNew) }

// shows reports whether a line is the output of a command that was run while the thread is open.
func (t Thread) shows(l Line) bool {
	return t.Root != 0 && l.Kind == LineNotice && !l.At().Before(t.Since.Truncate(time.Millisecond))
}

// MissingReplies returns the range of records that may contain messages of a thread that are not loaded.
func (c *Conversation) MissingReplies(root uint64) (seqs comms.Span, missing bool) {
	seqs = comms.Span{max(root, c.First), c.Last}
	if i := c.fetchedIndex(root); i >= 0 {
		seqs[0] = max(seqs[0], c.Answered[i].RepliesUpTo+1)
	}
	if _, to, hasHole := c.Hole(); hasHole {
		seqs[1] = to
	} else if oldest := c.Oldest(); oldest > 0 {
		seqs[1] = oldest - 1
	}
	return seqs, seqs[0] <= seqs[1]
}

// WithReplies adds fetched replies to root, which has only a sequence number if it has expired. They are all of its
// replies up to sequence number upTo, apart from those that were added before.
func (s State) WithReplies(room string, root comms.Record, replies []comms.Record, upTo uint64) State {
	return s.recordAccounts(root).recordAccounts(replies...).Update(room, func(r *Room) {
		line := func(rec comms.Record) Line { return recordLine(rec, rec.User == s.User, s.Now.Add(-markAfter)) }
		// The root comes first, so that it is dropped before any reply, and RepliesUpTo with it.
		thread := []Line{line(root)}
		thread[0].RepliesUpTo = upTo
		fetched := map[uint64]bool{root.Seq: true}
		for _, rec := range replies {
			thread, fetched[rec.Seq] = append(thread, line(rec)), true
		}
		deleted := map[uint64]uint64{} // The shard has followed these links, whose deletions may not be loaded.
		for _, l := range thread[1:] {
			if l.Root() > root.Seq && !fetched[l.Root()] {
				deleted[l.Root()] = root.Seq
			}
		}
		r.addDeletedReplies(deleted)
		var others []Line
		inThread := map[uint64]bool{}
		s.eachReply(r, root.Seq, func(l *Line) { inThread[l.Seq] = true })
		for _, l := range r.Answered {
			switch {
			case fetched[l.Seq]:
			case inThread[l.Seq]:
				thread = append(thread, l)
			default:
				others = append(others, l)
			}
		}
		r.Answered = append(others, thread...)
		r.trimAnswered()
	})
}

// trimAnswered drops the oldest entries of Answered beyond maxAnswered, except those of the open thread.
func (r *Room) trimAnswered() {
	excess := len(r.Answered) - maxAnswered
	if excess <= 0 {
		return
	}
	isOpen := map[uint64]bool{}
	if root := r.Thread.Root; root != 0 {
		keep := func(l *Line) {
			for _, seq := range append(l.Fields.Files(), l.Seq) {
				isOpen[seq] = true
			}
		}
		first, _ := r.loaded(root)
		first.Seq = root
		keep(&first)
		State{}.eachReply(r, root, keep)
	}
	r.Answered = slices.DeleteFunc(r.Answered, func(l Line) bool {
		if excess <= 0 || isOpen[l.Seq] {
			return false
		}
		excess--
		return true
	})
}

// OpenThread opens the thread of the active room that contains a message.
func (s State) OpenThread(seq uint64) State {
	s.Chosen = 0
	return s.Update(s.Active, func(r *Room) { r.openThread(seq, s.Now) })
}

// OpenThreadAt opens the thread of a loaded reply at that reply, if the room does not display it. The room need not be
// active. ok is false for any other record, which the caller shows in the room.
func (s State) OpenThreadAt(room string, seq uint64) (_ State, ok bool) {
	r := s.Room(room)
	if r == nil {
		return s, false
	}
	l, isLoaded := r.MessageOf(r.DisplayedAt(seq))
	if !isLoaded || !l.Fields.InThread() {
		return s, false
	}
	s.Chosen = 0
	return s.Update(room, func(r *Room) {
		r.openThread(l.Seq, s.Now)
		r.Thread.Linked = l.Seq
	}), true
}

func (r *Room) openThread(seq uint64, now time.Time) {
	r.SetThread(r.withNewReplies(Thread{Root: r.RootOf(comms.Answer{Seq: r.DisplayedAt(seq)}).Seq, Since: now}))
}

// withNewReplies sets the fields of t that place the "new" divider.
func (r *Room) withNewReplies(t Thread) Thread {
	if seqs := r.NewReplies(t.Root); len(seqs) > 0 {
		t.FirstNew, t.New = seqs[0], len(seqs)
	}
	return t
}

// CorrectThreadRoot replaces the root of the open thread, which has turned out to be a reply in the thread of root.
func (r *Room) CorrectThreadRoot(root uint64) {
	draft, corrected := r.Draft, r.Thread
	r.Draft, corrected.Root = lineedit.Input{}, root
	r.SetThread(r.withNewReplies(corrected))
	if !draft.Empty() {
		r.Draft = lineedit.NewInput(strings.TrimSpace(r.Draft.Own() + "\n" + draft.Own()))
	}
}

// CloseThread returns to the active room's timeline.
func (s State) CloseThread() State {
	if s.Current().Thread.Root == 0 {
		return s
	}
	s.Chosen = 0
	return s.Update(s.Active, func(r *Room) { r.SetThread(Thread{}) })
}

// IsLoadingThread reports whether replies of the open thread are missing, and may still arrive.
func (r *Room) IsLoadingThread() bool {
	_, isMissing := r.MissingReplies(r.Thread.Root)
	return isMissing && r.Thread.Failure == ""
}

// ThreadLines returns the lines of a room's open thread: the root or a notice in its place, the stored replies, and the
// output of the commands that were run since it was opened.
func (s State) ThreadLines(r *Room) []Line {
	var lines []Line
	// Later replies would be displayed, and marked as read, for the moment until the start of the view arrives.
	if _, hasStart := r.loaded(r.Thread.Start()); hasStart || r.Thread.Start() == 0 || !r.IsLoadingThread() {
		s.eachReply(r, r.Thread.Root, func(l *Line) { lines = append(lines, r.Beginning(*l)) })
	}
	for _, l := range slices.Backward(r.Lines) {
		if r.Thread.shows(*l) {
			lines = append(lines, *l)
		}
	}
	slices.Reverse(lines)
	slices.SortStableFunc(lines, func(a, b Line) int { return compareLines(&a, &b) })

	root, isLoaded := r.loaded(r.Thread.Root)
	notice := func(text string) Line {
		at := r.Thread.Since
		if isLoaded {
			at = root.At()
		} else if len(lines) > 0 {
			at = lines[0].At()
		}
		return *localLine(LineNotice, text, r.Thread.Root, at)
	}
	_, isMissing := r.MissingReplies(r.Thread.Root)
	switch root = r.Beginning(root); {
	case !isLoaded && isMissing:
		root = notice("the first message is not loaded yet")
	case !isLoaded:
		root = notice("the first message is no longer stored")
	case !root.IsMessage():
		root = notice("the first message was deleted")
	case s.Personal.Hides(root):
		root = notice("the first message is from a user whom you ignore")
	}
	return append([]Line{root}, lines...)
}

// ThreadStatus explains why a room's open thread may lack replies. It returns "" if the thread is complete.
func (r *Room) ThreadStatus() string {
	if _, missing := r.MissingReplies(r.Thread.Root); !missing {
		return ""
	}
	if r.Thread.Failure != "" {
		return "some replies are missing: " + r.Thread.Failure
	}
	return "loading replies…"
}

// ThreadAddress returns what a reply in a room's open thread refers to. ok is false if no thread is open, or none of
// its messages is loaded.
func (s State) ThreadAddress(r *Room) (to comms.Answer, ok bool) {
	return s.AddressOf(r, r.Thread.Root)
}

// AddressOf is like ThreadAddress, for the thread of any root.
func (s State) AddressOf(r *Room, root uint64) (to comms.Answer, ok bool) {
	if root == 0 {
		return to, false
	}
	if l, isLoaded := r.loaded(root); isLoaded && comms.CheckUserName(l.User) == nil {
		return comms.Answer{User: l.User, Seq: l.Seq}, true
	}
	s.eachReply(r, root, func(l *Line) {
		if l.Root() == root {
			to, _, ok = l.Answer()
		}
	})
	return to, ok
}

// AsReply makes p a reply to a message, unless to is zero.
func AsReply(p client.Pending, to comms.Answer) client.Pending {
	if to.Seq != 0 {
		p.Content, p.Answers = to.Content(p.Content), to.Seq
	}
	return p
}

// AsThreadReply is like AsReply, but keeps the reply out of the room. Direct conversations display every reply.
func (s State) AsThreadReply(p client.Pending, to comms.Answer) client.Pending {
	p.InThread = to.Seq != 0 && !s.IsDirect(p.Room)
	return AsReply(p, to)
}

// RootOf returns the root of the thread that contains a message, as far as the loaded replies lead.
func (r *Room) RootOf(message comms.Answer) comms.Answer {
	for {
		l, _ := r.loaded(message.Seq)
		to, _, isReply := l.Answer()
		if target, isLoaded := r.loaded(r.olderLink(message.Seq)); isLoaded && target.Seq != 0 {
			to, isReply = comms.Answer{User: target.User, Seq: target.Seq}, true
		}
		if !isReply || to.Seq >= message.Seq {
			return message
		}
		// The reply's author chose the name in its prefix.
		if target, ok := r.loaded(to.Seq); ok && comms.CheckUserName(target.User) == nil {
			to.User = target.User
		}
		message = to
	}
}

// InReplyTo makes p a reply in the thread of a message. If that message is itself a reply, p answers the root, and
// mentions the message's author. p stays out of the room if the message does, or if its thread is open.
func (s State) InReplyTo(p client.Pending, message comms.Answer) client.Pending {
	root, staysInThread := message, false
	if r := s.Room(p.Room); r != nil {
		root = r.RootOf(message)
		original, _ := r.loaded(message.Seq)
		staysInThread = original.Fields.InThread() || root.Seq == r.Thread.Root
	}
	mention := "@" + message.User
	_, isAction := markup.CutAction(p.Content)
	switch {
	case message.User == root.User, message.User == s.User, p.File != (comms.File{}), slices.Contains(strings.Fields(p.Content), mention):
	case isAction:
		p.Content += " " + mention
	case strings.HasPrefix(p.Content, "```"), strings.HasPrefix(p.Content, "> "), strings.Contains(p.Content, "\n"):
		p.Content = mention + "\n" + p.Content // The first line may be a block or an item of a list.
	default:
		p.Content = mention + " " + p.Content
	}
	if staysInThread {
		return s.AsThreadReply(p, root)
	}
	return AsReply(p, root)
}
