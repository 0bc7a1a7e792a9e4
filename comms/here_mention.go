package comms

import "strings"

// hereField marks a message that notifies the users who are in its room when it is posted.
const hereField = `"here":true`

// MentionsHere reports whether text contains "@here" as a word, outside code, URLs and email addresses.
func MentionsHere(text string) bool { return Mentions(text, "@here") }

// Here reports whether the shard has accepted a message as an @here; see SendMessage.Here. An edit removes the field.
func (f Fields) Here() bool {
	if !f.mayHave(hereField) {
		return false
	}
	members, err := scanObject([]byte("{"+f+"}"), nil)
	raw, _ := findMember(members, "here")
	return err == nil && string(raw) == "true"
}

// WithHere returns f with the field that marks an @here appended.
func (f Fields) WithHere() Fields { return Fields(strings.TrimPrefix(string(f)+","+hereField, ",")) }

// checkHere rejects a message that would notify a room without showing why.
func checkHere(m SendMessage) error {
	if m.Here && !MentionsHere(m.Content) {
		return errorf(CodeBadField, `a message that sets the field "here" must contain @here in its text`)
	}
	return nil
}
