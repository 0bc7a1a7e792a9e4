package roles

import (
	"fmt"
	"strconv"
	"strings"
)

// FieldNamesAt is the field of a change of a role or an expiry that locates the usernames in the record's text: their
// byte offsets, separated by spaces. Records from before 0.7.0 lack it.
const FieldNamesAt = "names_at"

// NamesAt formats byte offsets as the value of FieldNamesAt or comms.RoomFacts.ReadOnlyNamesAt.
func NamesAt(offsets []int) string { return strings.Trim(fmt.Sprint(offsets), "[]") }

// Rename replaces the usernames at the offsets of namesAt with the results of name. It ignores invalid offsets.
func Rename(text, namesAt string, name func(user string) string) string {
	var renamed strings.Builder
	done := 0
	for field := range strings.FieldsSeq(namesAt) {
		start, err := strconv.Atoi(field)
		if err != nil || start < done || start >= len(text) {
			continue
		}
		end := len(text) - len(strings.TrimLeft(text[start:], "abcdefghijklmnopqrstuvwxyz0123456789-"))
		if end > start {
			renamed.WriteString(text[done:start] + name(text[start:end]))
			done = end
		}
	}
	return renamed.String() + text[done:]
}
