package docs

import (
	"strings"
	"testing"
)

func TestPagesForUsersAreShort(t *testing.T) {
	for topic := range strings.FieldsSeq("accounts chatting clients guide limits notifications operations reminders") {
		if page, _ := Page(topic); len(strings.Fields(page)) > 2000 {
			t.Errorf("%s.md has more than 2,000 words", topic)
		}
	}
}
