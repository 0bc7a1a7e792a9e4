package command

import (
	"strings"

	"positivity-exchange/client/state"
)

// Completions returns the last word of text, and the candidates that Complete would cycle through, best first.
func Completions(s state.State, text string) (word string, list []string) {
	from := wordStart(text)
	return text[from:], candidates(s, strings.ToLower(text[from:]), text[:from])
}
