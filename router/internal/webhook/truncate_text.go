package webhook

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"positivity-exchange/client/parts"
)

// Bytes kept from the start and the end of a text that is longer than parts.MaxText. Most go to the end, where a
// build's error is. The rest of parts.MaxText is left for the omission notice, and for a title from the request's
// headers.
const (
	logStart = 8 << 10
	logEnd   = parts.MaxText - logStart - 24<<10
)

// omitMiddle replaces the middle of a text by a line that states how much is omitted, and returns that number of bytes.
// dropped is how many bytes were removed from the middle earlier.
func omitMiddle(text string, dropped int64) (short string, omitted int64) {
	from := min(logStart, len(text))
	to := max(from, len(text)-logEnd)
	if i := strings.LastIndexByte(text[:from], '\n'); i >= logStart/2 {
		from = i
	}
	if i := strings.IndexByte(text[to:], '\n'); i >= 0 && i < logStart {
		to += i + 1
	}
	for from > 0 && from < len(text) && !utf8.RuneStart(text[from]) {
		from--
	}
	for to < len(text) && !utf8.RuneStart(text[to]) {
		to++
	}
	omitted = dropped + int64(to-from)
	return fmt.Sprintf("%s\n… (%s)\n%s", text[:from], omissionNotice(omitted), text[to:]), omitted
}

// omissionNotice returns the notice that tells the room's users and the webhook's sender how much of a text was
// omitted.
func omissionNotice(bytes int64) string {
	return fmt.Sprintf("%d KiB omitted: a message holds at most %d KiB", (bytes+1023)>>10, parts.MaxText>>10)
}
