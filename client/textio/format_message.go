package textio

import (
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/markup"
)

// OneLine sanitizes s and replaces its newlines with spaces, for names, topics and notices.
func OneLine(s string) string { return strings.ReplaceAll(markup.Clean(s), "\n", " ") }

// FormatMessage sanitizes a message and prefixes every line with its time and author, so that a continuation line cannot
// impersonate another user.
func FormatMessage(at time.Time, user, text string) string {
	return FormatWithPrefix(at.Format("15:04 "), user, text)
}

// FormatWithPrefix is like FormatMessage, with before in place of the time. It formats a /me action as the full-screen
// client does.
func FormatWithPrefix(before, user, text string) string {
	name, text := OneLine(user), markup.Clean(text)
	author := before + name + ": "
	first := author
	if what, ok := markup.CutAction(text); ok {
		first, text = before+"* "+name+" ", what
	}
	return first + strings.ReplaceAll(text, "\n", "\n"+author)
}

// JoinParts joins the parts of a one-line description that are not empty.
func JoinParts(parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" }), " · ")
}
