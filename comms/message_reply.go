package comms

import (
	"strconv"
	"strings"

	"positivity-exchange/resources/contain"
)

// A message can reply to another message. The content of a reply begins with the author and sequence number of the
// original, as in "ada #1234: ", and the "answers" field repeats the sequence number. Clients that support the field
// display the original message. The reply does not quote it, because it may be edited or deleted later.

// Answer identifies the message that a reply refers to.
type Answer struct {
	User string // author of the original message
	Seq  uint64 // sequence number of the original message
}

// fieldAnswers is the message field that holds Answer.Seq.
const fieldAnswers = "answers"

// Content returns the content of a reply with the given text.
func (a Answer) Content(text string) string {
	return a.User + " #" + strconv.FormatUint(a.Seq, 10) + ": " + text
}

// Fields returns the fields that mark a message as a reply.
func (a Answer) Fields() Fields {
	return Fields(`"` + fieldAnswers + `":` + strconv.FormatUint(a.Seq, 10))
}

// Answer returns the message that the record replies to, and the text of the reply. If the record is not a reply, ok
// is false and text is its Content.
func (r Record) Answer() (to Answer, text string, ok bool) {
	if !r.Fields.mayHave(fieldAnswers) {
		return to, r.Content, false
	}
	defer contain.Recover(func() { text = r.Content })
	members, err := r.Fields.members()
	if err != nil {
		return to, r.Content, false
	}
	raw, _ := findMember(members, fieldAnswers)
	seq, err := strconv.ParseUint(string(raw), 10, 64)
	if err != nil {
		return to, r.Content, false
	}
	return parseReply(r.Content, seq)
}

// parseReply splits the content of a reply to message seq into its reference and its text.
func parseReply(content string, seq uint64) (to Answer, text string, ok bool) {
	user, text, found := strings.Cut(content, Answer{Seq: seq}.Content("")) // cuts at a separator such as " #1234: "
	if !found || seq == 0 || CheckUserName(user) != nil || IsBlank(text) {
		return to, content, false
	}
	return Answer{user, seq}, text, true
}

// checkReply returns a *Error with CodeBadField if m is a reply whose content lacks the required prefix.
func checkReply(m SendMessage) error {
	if _, _, ok := parseReply(m.Content, m.Answers); m.Answers == 0 || ok {
		return nil
	}
	return errorf(CodeBadField, "a reply to message %d must begin with that message's author and number, as in %q", m.Answers, Answer{"ada", m.Answers}.Content("yes"))
}
