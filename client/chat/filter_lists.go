package chat

import (
	"slices"
	"strings"
)

// HasWords reports whether every word of query occurs in one of texts, ignoring case.
func HasWords(query string, texts ...string) bool {
	all := strings.ToLower(strings.Join(texts, " "))
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(query)), func(word string) bool { return !strings.Contains(all, word) })
}
