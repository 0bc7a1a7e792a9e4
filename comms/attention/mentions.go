package attention

import (
	"slices"

	"positivity-exchange/comms"
)

// IsOwn reports whether the reader wrote rec.
func (r Reader) IsOwn(rec comms.Record) bool { return rec.User == r.User }

// IsMentionedIn reports whether text mentions the reader's name or one of the highlight words.
func (r Reader) IsMentionedIn(text string) bool {
	isInText := func(word string) bool { return comms.Mentions(text, word) }
	return isInText(r.User) || slices.ContainsFunc(r.Words, isInText)
}
