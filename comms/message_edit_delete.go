package comms

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
)

// An edit or deletion is stored as a key-value record (a Fact). The key identifies the message, and the value is the
// new text, or empty for a deletion. The pair is not kept as a room setting. Instead, the message is updated in
// place, and its Fields record that it has changed.

// FactMessage is the prefix of keys that edit or delete messages. Comma-separated sequence numbers follow it.
const FactMessage = "m."

// FactMade is the key that deletes the topic with which the room was created. Later topics are records, and are
// deleted by sequence number.
const FactMade = FactMessage + "0"

// MaxChanged is the maximum number of messages that one record can delete. An edit applies to a single message.
const MaxChanged = 100

// Values returned by Fields.Change.
const (
	ChangeEdited  = "edited"
	ChangeDeleted = "deleted"
)

// DeletedWords is the placeholder that replaces the text of a deleted message.
const DeletedWords = "(deleted)"

// fieldChange is the message field that holds ChangeEdited or ChangeDeleted.
const fieldChange = "changed"

// Change returns ChangeEdited or ChangeDeleted if the message was edited or deleted, and "" otherwise.
func (f Fields) Change() string {
	if !f.mayHave(fieldChange) {
		return ""
	}
	return f.Text(fieldChange)
}

// fieldMentions is the field of an edit's record that lists the users whom the edit newly mentions.
const fieldMentions = "mentions"

// AddedMentions returns the users whom the edit with these fields mentions as @name, and whom the message did not
// mention in that way before. A later edit may have removed the names again.
func (f Fields) AddedMentions() []string {
	if !f.mayHave(fieldMentions) {
		return nil
	}
	return strings.Fields(f.Text(fieldMentions))
}

// WithAddedMentions reverses AddedMentions.
func (f Fields) WithAddedMentions(users []string) Fields {
	if len(users) == 0 {
		return f
	}
	return f.With(fieldMentions, strings.Join(users, " "))
}

// fieldReplyPrefix is the field of an edit's record that has the reference with which the edited reply begins. The new
// text alone cannot tell, because any message may begin like a reply.
const fieldReplyPrefix = "reply_prefix"

// WithReplyPrefix returns the fields of an edit's record with the reference of the edited reply, if prefix is not empty.
func (f Fields) WithReplyPrefix(prefix string) Fields {
	if prefix == "" {
		return f
	}
	return f.With(fieldReplyPrefix, prefix)
}

// ChangesMessages reports whether a record with these fields edits or deletes messages, or reacts to one.
func (f Fields) ChangesMessages() bool {
	if strings.HasPrefix(string(f), changeFieldsPrefix) { // Fast path: clients check many records on every redraw.
		return true
	}
	fact, _ := f.Fact()
	return strings.HasPrefix(fact.Key, FactMessage)
}

// changeFieldsPrefix begins the fields of an edit, deletion or reaction, as Fact.Fields encodes them.
const changeFieldsPrefix = `"kind":"` + KindSet + `","key":"` + FactMessage

// WithChange returns the fields with the message marked as ChangeEdited or ChangeDeleted.
func (f Fields) WithChange(change string) Fields { return f.With(fieldChange, change) }

// WithText returns the message with its text replaced; "" deletes it. An edited message keeps its reactions and files, and
// stays literal. An edited reply still refers to the same message. A reply that is kept in its thread stays there, also
// when deleted.
func (r Record) WithText(text string) Record {
	isInThread, isForEveryone, isByBot := r.Fields.InThread(), r.Fields.Everyone(), r.Fields.Bot()
	isLiteral, teams := r.Fields.Literal(), r.Fields.Teams().In(text)
	r = r.replaceText(text)
	r.Fields = r.Fields.WithTeams(teams)
	if isLiteral && text != "" {
		r.Fields = r.Fields.WithLiteral(true)
	}
	if isForEveryone && MentionsEveryone(text) {
		r.Fields = r.Fields.WithEveryone()
	}
	if isInThread {
		r.Fields = r.Fields.WithInThread()
	}
	if isByBot {
		r.Fields = r.Fields.WithBot()
	}
	return r
}

func (r Record) replaceText(text string) Record {
	reactions, reacted, files := r.Fields.Reactions(), r.Fields.Reacted(), r.Fields.Files()
	to, _, answers := r.Answer()
	switch repeated, _, _ := parseReply(text, to.Seq); {
	case text == "":
		r.Content, r.Fields = DeletedWords, Fields("").WithChange(ChangeDeleted)
		return r
	case !answers:
		r.Content, r.Fields = text, ""
	case repeated == to:
		r.Content, r.Fields = text, to.Fields()
	default:
		r.Content, r.Fields = to.Content(text), to.Fields()
	}
	r.Fields = r.Fields.WithFiles(files).WithChange(ChangeEdited).withReactions(reactions, reacted)
	return r
}

// ChangeOf returns the key-value record that replaces the text of message seq. An empty text deletes the message.
func ChangeOf(seq uint64, text string) Fact {
	return Fact{Key: FactMessage + strconv.FormatUint(seq, 10), Value: text}
}

// HashText returns the value of SetFact.Replaces for the text of a message, which excludes the reference of a reply.
func HashText(text string) string {
	sum := sha256.Sum256([]byte(strings.TrimSpace(text)))
	return hex.EncodeToString(sum[:8])
}

// ErrEditConflict rejects an edit that would undo a newer one.
var ErrEditConflict = &Error{
	Code:    CodeEditConflict,
	Message: "your edit was not saved, because the message was edited on another device; check its text, and try again",
}

// DeletionOf returns the key-value record that deletes the given messages, of which there may be at most MaxChanged.
func DeletionOf(seqs ...uint64) Fact {
	key := []byte(FactMessage)
	for i, seq := range seqs {
		if i > 0 {
			key = append(key, ',')
		}
		key = strconv.AppendUint(key, seq, 10)
	}
	return Fact{Key: string(key)}
}

// Messages returns the sequence numbers of the messages that f edits or deletes, in ascending order. If f is not an
// edit or deletion, ok is false.
func (f Fact) Messages() (seqs []uint64, ok bool) {
	list, ok := strings.CutPrefix(f.Key, FactMessage)
	if !ok {
		return nil, false
	}
	for number := range strings.SplitSeq(list, ",") {
		seq, err := strconv.ParseUint(number, 10, 64)
		if err != nil || number[0] == '0' || seq > MaxSeq || len(seqs) == MaxChanged || len(seqs) > 0 && seq <= seqs[len(seqs)-1] {
			return nil, false
		}
		seqs = append(seqs, seq)
	}
	return seqs, true
}

// checkMessageChange validates an edit, deletion or reaction.
func checkMessageChange(f Fact) error {
	if r, reacts := f.Reaction(); reacts {
		return checkReaction(f, r)
	}
	seqs, ok := f.Messages()
	switch {
	case f.Key == FactMade:
		return checkValueOneOf(f, []string{""})
	case !ok:
		return errorf(CodeBadField, "%q is not a valid message list: %q must be followed by up to %d comma-separated message numbers in ascending order", truncateForError(f.Key), FactMessage, MaxChanged)
	case f.Value == "":
		return nil
	case len(seqs) > 1:
		return errorf(CodeBadField, "only one message can be edited at a time")
	case IsBlank(f.Value):
		return errorf(CodeBadContent, "the new text has no visible characters: delete the message instead")
	}
	return CheckContent(f.Value)
}
