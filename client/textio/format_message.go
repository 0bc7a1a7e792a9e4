package textio

import (
	"slices"
	"strings"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// OneLine sanitizes s and replaces its newlines with spaces, for names, topics and notices.
func OneLine(s string) string { return strings.ReplaceAll(markup.Clean(s), "\n", " ") }

// FormatWithPrefix is FormatRecord for a text that is no program's output.
func FormatWithPrefix(before, user, text string) string {
	return FormatRecord(before, user, comms.Record{Content: text})
}

// FormatRecord sanitizes a message and begins every line with before and the author, so that a continuation line cannot
// impersonate another user. It formats a /me action as the full-screen client does.
func FormatRecord(before, user string, r comms.Record) string {
	name, text := OneLine(user), markup.CleanTextOf(r, r.Content)
	author := before + name + ": "
	first := author
	if what, ok := markup.ActionOf(r, text); ok {
		first, text = before+"* "+name+" ", what
	}
	return first + strings.ReplaceAll(text, "\n", "\n"+author)
}

// JoinParts joins the parts of a one-line description that are not empty.
func JoinParts(parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" }), " · ")
}
