package tui

import (
	"strings"
	"time"

	"positivity-exchange/client/markup"
)

// Clean makes a text from the network safe for the terminal: see markup.Clean.
func Clean(s string) string { return markup.Clean(s) }

// oneLine sanitizes s and replaces its newlines with spaces, for names, topics and notices.
func oneLine(s string) string { return strings.ReplaceAll(Clean(s), "\n", " ") }

// FormatMessage sanitizes a message and prefixes every line with its time and author, so that a continuation line cannot
// impersonate another user.
func FormatMessage(at time.Time, user, text string) string {
	return formatWithPrefix(at.Format("15:04 "), user, text)
}

// formatWithPrefix is like Signed, with before in place of the time. It formats a /me action as the full-screen
// client does.
func formatWithPrefix(before, user, text string) string {
	name, text := oneLine(user), Clean(text)
	author := before + name + ": "
	first := author
	if what, ok := strings.CutPrefix(text, "/me "); ok {
		first, text = before+"* "+name+" ", what
	}
	return first + strings.ReplaceAll(text, "\n", "\n"+author)
}
