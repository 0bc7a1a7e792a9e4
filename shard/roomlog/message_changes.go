package roomlog

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// When a message is edited, deleted or reacted to, a KindChanged record replaces it in storage. History pages,
// searches and exports therefore return the current state without any special handling.

// The Content of a deleted message, and of a deleted reply that was kept in its thread.
var (
	deletedContent  = comms.JoinContent(comms.DeletedWords, comms.Fields("").WithChange(comms.ChangeDeleted))
	deletedInThread = comms.JoinContent(comms.DeletedWords, comms.Fields("").WithChange(comms.ChangeDeleted).WithInThread())
)

// WithText returns a copy of the message with its text replaced. An empty text deletes the message.
func (r Record) WithText(text string) Record { return r.withMessage(r.message().WithText(text)) }

// WithReaction returns a copy of the message with a reaction applied. seq is the sequence of the reaction's record.
// See comms.Record.WithReaction.
func (r Record) WithReaction(to comms.Reaction, user string, authenticated bool, seq uint64) (_ Record, changed bool) {
	message, changed := r.message().WithReaction(to, user, authenticated, seq)
	return r.withMessage(message), changed
}

// Reactions returns the reactions to the message.
func (r *Record) Reactions() []comms.Reactions { return r.message().Fields.Reactions() }

// Target returns the sequence of the message that this message replies to, or 0.
func (r *Record) Target() uint64 {
	to, _, _ := r.message().Answer()
	return to.Seq
}

// Body returns the text of a message without the reference with which a reply starts.
func (r *Record) Body() string {
	_, text, _ := r.message().Answer()
	return text
}

// message returns the record's content in the form that clients receive.
func (r *Record) message() (message comms.Record) {
	message.Content = r.Content
	if r.Kind > KindTopic {
		message.Content, message.Fields, _ = comms.SplitContent(r.Content)
	}
	return message
}

// withMessage returns a KindChanged copy of the record with the content of message.
func (r Record) withMessage(message comms.Record) Record {
	r.Kind, r.Content = KindChanged, comms.JoinContent(message.Content, message.Fields)
	if r.IsDeleted() { // A deletion is the only change that may overwrite a damaged row.
		r.Remains = nil
	}
	return r
}

// Text returns the text of a message or topic, or "" if it was deleted. ok is false for other records.
func (r *Record) Text() (text string, ok bool) {
	if r.IsDeleted() {
		return "", true
	}
	return r.Words(), r.IsMessage() || r.Kind == KindTopic
}

// IsMessage reports whether the record is a chat message, including replies and changed messages.
func (r *Record) IsMessage() bool {
	return r.Kind == KindMessage || r.Kind == KindAnswer || r.Kind == KindChanged
}

// IsDeleted reports whether the record is a message that was deleted.
func (r *Record) IsDeleted() bool {
	return r.Kind == KindChanged && (r.Content == deletedContent || r.Content == deletedInThread)
}

// Retains reports whether the record still shows everything that an earlier version of it showed, as when a program
// streams a message by editing it. That version then needs no erasure.
func (r *Record) Retains(former *Record) bool {
	was, now := former.message(), r.message()
	switch {
	case !former.IsMessage() || !r.IsMessage():
		return false
	case was.Fields.Change() == comms.ChangeDeleted:
		return true
	case now.Fields.Change() == comms.ChangeDeleted || was.Content == "":
		return false
	}
	return strings.HasPrefix(now.Content, withoutStreamingMarks(was.Content)) && hasAll(r.Reactions(), former.Reactions())
}

// withoutStreamingMarks removes what programs append to unfinished text: a cursor, an ellipsis or a closing code fence.
func withoutStreamingMarks(text string) string {
	for {
		trimmed := strings.TrimRight(text, " \n…█▉▊▋▌▍▎▏▮")
		trimmed = strings.TrimSuffix(strings.TrimSuffix(trimmed, "```"), "...")
		if trimmed == text {
			return text
		}
		text = trimmed
	}
}

// hasAll reports whether now includes each of the former reactions.
func hasAll(now, former []comms.Reactions) bool {
	for _, one := range former {
		i := slices.IndexFunc(now, func(other comms.Reactions) bool { return other.Emoji == one.Emoji })
		if i < 0 || slices.ContainsFunc(one.Users, func(user string) bool { return !slices.Contains(now[i].Users, user) }) {
			return false
		}
	}
	return true
}

// Reaction returns the reaction stored in a KindSet record. ok is false for other records.
func (r *Record) Reaction() (to comms.Reaction, ok bool) {
	fact, _ := r.Fact()
	return fact.Reaction()
}

// IsReactionOnly reports whether an append consists only of a reaction and the updated message. The message's text is
// unchanged, so nothing needs erasing, and losing the append in a power failure is acceptable.
func IsReactionOnly(records []Record) bool {
	if len(records) != 2 || records[0].Kind != KindSet {
		return false
	}
	to, reacts := records[0].Reaction()
	return reacts && records[1].Seq == to.Seq
}
