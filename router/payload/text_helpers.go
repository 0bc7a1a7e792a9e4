package payload

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/textfile"
)

// fence begins and ends a block of code.
const fence = "```"

// emptyLines matches a long gap. Some senders' templates leave five empty lines in a row.
var emptyLines = regexp.MustCompile(`\n(?:[ \t]*\n){3,}`)

// sanitizeAndRedact removes control characters and invalid UTF-8, and replaces secrets with "…".
func sanitizeAndRedact(text string, secrets []string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, textformat.NormalizeBreaks(strings.ToValidUTF8(text, "\uFFFD")))
	for _, secret := range secrets {
		text = strings.ReplaceAll(text, secret, "…")
	}
	return text
}

// trimBlankLines reduces long runs of empty lines, unless the text is a program's output or has a block of code. It
// returns "" if nothing is visible.
func trimBlankLines(text string, isOutput bool) string {
	if comms.IsBlank(text) {
		return ""
	}
	if !isOutput && !strings.Contains(text, fence) && !strings.Contains(text, "~~~") {
		text = emptyLines.ReplaceAllString(text, "\n\n")
	}
	return strings.Trim(text, "\n")
}

// shorten truncates text to limit bytes, including the ellipsis. It returns "" if nothing would be left.
func shorten(text string, limit int) string { return textfile.Shorten(text, limit, " …") }

// fenced returns code as a fenced block.
func fenced(code string) string { return fence + "\n" + strings.TrimSuffix(code, "\n") + "\n" + fence }

// labelled returns "label: text". A block of code or several lines begin below the label.
func labelled(label, text string) string {
	if label == "" {
		return text
	}
	if !strings.HasSuffix(strings.TrimRight(label, "*"), ":") {
		label += ":"
	}
	if strings.HasPrefix(text, fence) || strings.Contains(text, "\n") {
		return label + "\n" + text
	}
	return label + " " + text
}

// joinNonBlank joins the parts that are not blank.
func joinNonBlank(with string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return strings.TrimSpace(s) == "" }), with)
}

// oneLine collapses all white space, so that a user-written title cannot fake further lines of the message.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// firstLine returns the first line of text, with white space collapsed.
func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return oneLine(line)
}

// quote prefixes each line of user-written text, so that none can be mistaken for the integration's own output.
func quote(text string) string {
	if text = strings.TrimSpace(text); text == "" {
		return ""
	}
	return "> " + strings.ReplaceAll(textio.Displayed(text), "\n", "\n> ")
}

// formatUTC formats a time in UTC, so that it is correct wherever and whenever the message is read.
func formatUTC(at time.Time) string { return at.UTC().Format("2 Jan 15:04 UTC") }

func bold(text string) string {
	if text == "" || strings.ContainsAny(text, "*`\n") {
		return text
	}
	return withBoldMarkers(text)
}

// withBoldMarkers encloses text in single asterisks, or in double ones if clients would take the result for code.
func withBoldMarkers(text string) string {
	sample := strings.ReplaceAll(text, placeholder, "`code`")
	if !textformat.Parse("*" + sample + "*").Drop[0] && textformat.Parse("**" + sample + "**").Drop[0] {
		return "**" + text + "**"
	}
	return "*" + text + "*"
}
