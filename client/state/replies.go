package state

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A reply is displayed below a quote of the current text of the original message.

// maxAnswered limits how many messages a room keeps only because replies quote them.
const maxAnswered = 500

// Text returns the message's text without the reply prefix.
func (l Line) Text() string {
	_, text, _ := l.Answer()
	return text
}

// RepliedTo returns the message that l replies to; ok is false if l is not a reply. If loaded is false, only the
// original's author and sequence number are set.
func (c *Conversation) RepliedTo(l Line) (original Line, loaded, ok bool) {
	to, _, ok := l.Answer()
	if !ok {
		return original, false, false
	}
	if original, loaded = c.loaded(to.Seq); loaded {
		return original, true, true
	}
	original.User, original.Seq = to.User, to.Seq
	return original, false, true
}

// TimeOf returns the Time of a loaded record, or 0. Unlike its number, that is not reused after a restore.
func (s State) TimeOf(room string, seq uint64) int64 {
	r := s.Room(room)
	if r == nil || seq == 0 {
		return 0
	}
	l, _ := r.loaded(seq)
	return l.Time
}

// fetchedIndex returns the index of a message in Answered, or -1 if it has not been requested.
func (c *Conversation) fetchedIndex(seq uint64) int {
	return slices.IndexFunc(c.Answered, func(l Line) bool { return l.Seq == seq })
}

// NeedsOriginal reports whether the message that l replies to is neither loaded nor requested.
func (c *Conversation) NeedsOriginal(l Line) (seq uint64, lacks bool) {
	original, loaded, ok := c.RepliedTo(l)
	return original.Seq, ok && !loaded && c.fetchedIndex(original.Seq) < 0
}

// WithOriginal adds a message that another one replies to. While it is being fetched, rec has only a sequence number.
func (s State) WithOriginal(room string, rec comms.Record) State {
	return s.Update(room, func(r *Room) {
		r.Answered = slices.Clone(r.Answered)
		if i := r.fetchedIndex(rec.Seq); i >= 0 {
			if asked := r.Answered[i]; asked.Fields.Change() != "" { // The original message was edited or deleted during the fetch.
				rec.Content, rec.Fields = asked.Content, asked.Fields
			}
			r.Answered[i].Record, r.Answered[i].Mine = rec, rec.User == s.User
			return
		}
		r.Answered = append(r.Answered, Line{Record: rec, Mine: rec.User == s.User})
		r.trimAnswered()
	})
}

// WithoutRequest forgets that a message was requested for WithOriginal, unless it has arrived.
func (s State) WithoutRequest(room string, seq uint64) State {
	if s.Room(room) == nil {
		return s
	}
	return s.Update(room, func(r *Room) {
		r.Answered = slices.DeleteFunc(slices.Clone(r.Answered), func(l Line) bool { return l.Seq == seq && l.ID == "" })
	})
}

// ReplyTarget returns the message that /reply refers to. If seq is 0, that is the selected message, or else the view's
// newest that addressed the user when the user began typing. On failure, refused is the explanation for the user.
func (s State) ReplyTarget(seq uint64) (original Line, refused string) {
	r := s.Current()
	if r.IsDeleted(seq) && !s.LineMode { // A script may reply to a deleted message.
		return original, TargetIsGone
	}
	if l, isLoaded := r.loaded(r.DisplayedAt(seq)); seq > 0 && isLoaded {
		return l, ""
	} else if seq > 0 {
		return original, s.NotLoaded(seq)
	}
	if selected, ok := s.SelectedMessage(); ok {
		return selected, ""
	}
	if s.LineMode {
		return s.printedReplyTarget()
	}
	original = s.newestBeforeCommand(func(l Line) bool { return s.isForUser(s.Active, l) })
	switch {
	case r.viewMissesAfter(original.Seq):
		refused = "the last message addressed to you may not be loaded yet; use /reply #1234 TEXT"
	case original.Seq == 0:
		refused = noMessageForUser
	}
	return original, refused
}

const noMessageForUser = "no message here is addressed to you; use /reply #1234 TEXT to reply to any message"

// isForUser reports whether a message in a room addresses the user, apart from through its thread.
func (s State) isForUser(room string, l Line) bool {
	return !l.Mine && (s.IsDirect(room) || s.Highlights(l))
}

// pendingFields returns the fields that a pending record will have once it is stored.
func pendingFields(p client.Pending) comms.Fields {
	var fields []string
	if p.File != (comms.File{}) {
		fields = append(fields, string(p.File.Fields()))
	}
	if p.Answers != 0 {
		fields = append(fields, string(comms.Answer{Seq: p.Answers}.Fields()))
	}
	if p.InThread {
		fields = append(fields, string(comms.Fields("").WithInThread()))
	}
	return comms.Fields(strings.Join(fields, ","))
}

// NotLoaded explains that a command requires a message which the client does not have.
func (s State) NotLoaded(seq uint64) string {
	return fmt.Sprintf("message %d is not loaded", seq) + s.Advice(fmt.Sprintf(": /goto %d shows it", seq), "")
}
