package markup

import (
	"fmt"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/poll"
	"positivity-exchange/comms/textformat"
)

// IsLiteral reports whether a record is displayed without formatting.
func IsLiteral(r comms.Record) bool { return !IsUserText(r) || IsOutput(r) }

// IsOutput reports whether a message is a program's output, of which every character is displayed. A piped poll is
// displayed like any other.
func IsOutput(r comms.Record) bool {
	if !r.Fields.Literal() {
		return false
	}
	_, text, _ := r.Answer()
	_, isPoll := poll.Parse(text)
	return !isPoll
}

// IsUserText reports whether a record is a text that a user has written or piped. Only such a text has mentions and link
// previews: file names, topics, changes to the room and px's own notices do not.
func IsUserText(r comms.Record) bool {
	_, hasFile := r.Fields.File()
	_, changesRoom := r.Fields.Fact()
	return r.Kind == comms.KindMessage && !hasFile && !changesRoom && r.User != comms.NoticeUser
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

// ActionOf is CutAction for the text of the record r. A program's output is never an action.
func ActionOf(r comms.Record, text string) (what string, isAction bool) {
	if what, isAction = CutAction(text); isAction && !IsOutput(r) {
		return what, true
	}
	return text, false
}

// FoldedStart returns what to display of the first lines of the folded record r; see textformat.TrimOpenFence.
func FoldedStart(r comms.Record, start string) string {
	if IsLiteral(r) {
		return start
	}
	return textformat.TrimOpenFence(start)
}
