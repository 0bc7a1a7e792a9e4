package state

import (
	"fmt"
	"slices"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
)

// TargetIsGone explains why a line is refused after its message has been deleted.
const TargetIsGone = "the message that you meant has been deleted or changed"

// A command without a message number chooses among the messages of the view: the open thread, or else the active room.

// NewestInView returns the newest displayed message of the view that matches, or the zero Line.
func (s State) NewestInView(matches func(Line) bool) Line {
	return s.newestLine(func(l Line) bool { return s.IsMessageInView(l) && matches(l) })
}

// newestLine is like NewestInView, but includes the lines that the view omits.
func (s State) newestLine(matches func(Line) bool) Line {
	r := s.Current()
	lines := r.Lines
	if r.Thread.Root != 0 {
		lines = Pointers(s.ThreadLines(r))
	}
	for _, l := range slices.Backward(lines) {
		if matches(*l) {
			return *l
		}
	}
	return Line{}
}

// newestBeforeCommand is like NewestInView, but skips the messages that have arrived while the user was typing, except
// those from this client.
func (s State) newestBeforeCommand(matches func(Line) bool) Line {
	r := s.Current()
	return s.NewestInView(func(l Line) bool { return r.wasBeforeCommand(l.Seq) && matches(l) })
}

func (r *Room) wasBeforeCommand(seq uint64) bool {
	return r.CommandAt == 0 || seq <= r.CommandAt || seq == r.LastPosted
}

// HasLostTarget reports whether a command without a number has the message chosen only because the one that the user
// meant has been deleted, or no longer addresses the user.
func (s State) HasLostTarget(target syntax.Target, chosen uint64, sight pending.Sight) bool {
	r := s.Current()
	if _, exists := s.SelectedMessage(); s.Chosen != 0 {
		return !exists
	}
	wasMeant := func(seq uint64) bool {
		l, _ := r.loaded(seq)
		isOutOfView := r.Thread.Root == 0 && !s.LineMode && r.IsOnlyInThread(l)
		switch {
		case seq <= chosen || !r.wasBeforeCommand(seq) || isOutOfView || r.DeletedHere.Overlaps(seq, seq):
			return false
		case target == syntax.MessageForUser:
			return !l.Mine && r.changedForUser.Overlaps(seq, seq)
		case target == syntax.OwnMessage, target == syntax.OthersMessage:
			return l.isDeleted() && l.Mine == (target == syntax.OwnMessage)
		}
		return l.isDeleted()
	}
	first := sight.Changed
	if sight.Newest != 0 {
		first = sight.Newest + 1
	}
	return first != 0 && slices.ContainsFunc(r.Lines[r.find(first):], func(change *Line) bool {
		fact, _ := change.Fields.Fact()
		seqs, _ := fact.Messages()
		return slices.ContainsFunc(seqs, wasMeant)
	})
}

// PinTarget returns the message on which /pin and /later act without a number: the selected one, or else the view's newest.
func (s State) PinTarget() (l Line, refused string) {
	if selected, ok := s.SelectedMessage(); ok {
		return selected, ""
	}
	switch l = s.newestBeforeCommand(func(Line) bool { return true }); {
	case s.Current().HasPending():
		refused = "your last message is still being sent; for an older message, give its number, such as #1234"
	case l.Seq == 0:
		refused = "this " + s.viewName() + " has no message yet"
	}
	return l, refused
}

// IsMessageInView reports whether one of the view's lines is a message that the view displays.
func (s State) IsMessageInView(l Line) bool {
	r := s.Current()
	omitsReplies := r.Thread.Root == 0 && !s.LineMode
	return s.mayChoose(l) && (!omitsReplies || !r.IsOnlyInThread(l))
}

// mayChoose reports whether a line of the active room is a message that the user can have seen, in the room or a thread.
func (s State) mayChoose(l Line) bool {
	r := s.Current()
	isUnprinted := s.LineMode && !r.printed.Overlaps(l.Seq, l.Seq)
	return l.IsMessage() && !s.Personal.Hides(l) && !r.IsAttached(l) && !isUnprinted
}

// NewestReply returns the sequence number of the newest reply in the open thread, or else in any thread of the active
// room. It returns 0 if none is loaded.
func (s State) NewestReply() uint64 {
	return s.newestLine(func(l Line) bool { return s.mayChoose(l) && l.Root() != 0 }).Seq
}

// viewName returns "thread" or "room", for messages to the user.
func (s State) viewName() string {
	if s.Current().Thread.Root != 0 {
		return "thread"
	}
	return "room"
}

// viewMissesAfter reports whether the view may have messages after seq that are not loaded.
func (r *Room) viewMissesAfter(seq uint64) bool {
	if r.Thread.Root == 0 {
		return r.MissesAfter(seq)
	}
	seqs, missing := r.MissingReplies(r.Thread.Root)
	return missing && seqs[1] > seq
}

// EditTarget returns the message that /edit and /delete change without a number: the selected one, or else the user's
// newest in the view. On failure, refused is the explanation for the user.
func (s State) EditTarget(command string) (l Line, refused string) {
	r := s.Current()
	if selected, ok := s.SelectedMessage(); ok && selected.Mine {
		return selected, ""
	} else if ok {
		return l, fmt.Sprintf("the selected message is not yours; give a number, as in /%s #%d", command, selected.Seq)
	}
	l = s.NewestInView(func(l Line) bool { return l.Mine })
	mayBeOlder := l.Seq == 0 && r.Thread.Root == 0 && !r.HasOldest()
	hasFailedSince := func(other Line) bool { return other.Mark == Failed && l.Seq <= max(other.Seen, other.After) }
	switch {
	case r.viewMissesAfter(l.Seq) || mayBeOlder:
		refused = fmt.Sprintf("your last message may not be loaded yet; give the message number, as in /%s #1234", command)
	case r.HasPending(), slices.ContainsFunc(r.Waiting, hasFailedSince):
		refused = "your last message is not posted; to change an older message, give its number, as in /" + command + " #1234"
	case l.Seq == 0:
		refused = "you have no message to edit or delete in this " + s.viewName()
	}
	return l, refused
}
