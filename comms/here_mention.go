package comms

import (
	"slices"
	"strings"

	"positivity-exchange/comms/textformat"
)

var (
	// replyReference matches the start of a reply, such as "ada #12: ", which is not part of the displayed text.
	replyReference = lazyRegexp(`\A[a-z0-9-]+ #\d+: `)
	// quotation matches a quoted line.
	quotation = lazyRegexp(`(?m)^[ \t]*>[ \t>@].*`)
)

// MentionsHere reports whether text contains "@here" as a word, outside quotations, code, URLs and email addresses.
func MentionsHere(text string) bool { return slices.Contains(UnquotedAtNames(text), "here") }

// MentionsEveryone is like MentionsHere for "@channel" and "@everyone".
func MentionsEveryone(text string) bool {
	return slices.ContainsFunc(UnquotedAtNames(text), textformat.MeansEveryone)
}

// UnquotedAtNames is textformat.AtNames without quoted lines. Quoting a message must not notify a crowd again.
func UnquotedAtNames(text string) []string {
	if !strings.ContainsAny(text, "@＠") {
		return nil
	}
	text = strings.ReplaceAll(replyReference().ReplaceAllString(text, ""), "＠", "@")
	// Only the @ signs are removed, because a line that starts with > can also end a code block.
	text = quotation().ReplaceAllStringFunc(text, func(line string) string { return strings.ReplaceAll(line, "@", " ") })
	return textformat.AtNames(text)
}

// checkHere rejects a message that would notify a room without showing why. It accepts the field with a quoted
// @here; the shard stores such a message without the field.
func checkHere(m SendMessage) error {
	if m.Here && !Mentions(m.Content, "@here") && !MentionsHere(m.Content) {
		return errorf(CodeBadField, `a message that sets the field "here" must contain @here in its text`)
	}
	return nil
}
