package comms

import "strings"

// quotation matches a quoted line. In a reply, the first line follows a reference such as "ada #12: ".
var quotation = lazyRegexp(`(?m)(?:^|\A[a-z0-9-]+ #\d+: )[ \t]*>[ \t>@].*`)

// MentionsHere reports whether text contains "@here" as a word, outside quotations, code, URLs and email addresses.
func MentionsHere(text string) bool {
	if !strings.Contains(text, "@") {
		return false
	}
	// Only the @ signs are removed, because a line that starts with > can also end a code block.
	text = quotation().ReplaceAllStringFunc(text, func(line string) string { return strings.ReplaceAll(line, "@", " ") })
	return Mentions(text, "@here")
}

// checkHere rejects a message that would notify a room without showing why. It accepts a quoted @here, for which
// older clients set the field; the shard stores such a message without the field.
func checkHere(m SendMessage) error {
	if m.Here && !Mentions(m.Content, "@here") {
		return errorf(CodeBadField, `a message that sets the field "here" must contain @here in its text`)
	}
	return nil
}
