package markup

import (
	"fmt"
	"strings"

	"positivity-exchange/comms"
)

// IsLiteral reports whether a record is displayed without formatting. Only the messages that users write have
// formatting: file names, topics, changes to the room and px's own notices do not.
func IsLiteral(r comms.Record) bool {
	_, hasFile := r.Fields.File()
	_, changesRoom := r.Fields.Fact()
	return r.Kind != comms.KindMessage || hasFile || changesRoom || r.User == comms.NoticeUser
}

// Excerpt returns at most the first limit bytes of a message as they are displayed, sanitized and on one line. An
// ellipsis follows if there are more.
func Excerpt(r comms.Record, limit int) string {
	_, text, _ := r.Answer()
	isCut := len(text) > limit
	text = Clean(strings.ToValidUTF8(text[:min(len(text), limit)], ""))
	if !IsLiteral(r) {
		text = Strip(text)
	}
	if isCut {
		text += "…"
	}
	return strings.ReplaceAll(text, "\n", " ") + FilesNote(r)
}

// FilesNote returns what follows the text of a comment where its files are not displayed, such as " [+3 files]".
func FilesNote(r comms.Record) string {
	_, isFile := r.Fields.File()
	switch n := len(r.Fields.Files()); {
	case n == 0 || isFile || r.Fields.ChangesMessages():
		return ""
	case n == 1:
		return " [+1 file]"
	default:
		return fmt.Sprintf(" [+%d files]", n)
	}
}

// CutAction returns the rest of a message that starts with "/me ", and reports whether it does. Such a message is
// displayed as a sentence that starts with the author's name.
func CutAction(text string) (what string, isAction bool) { return strings.CutPrefix(text, "/me ") }
