package state

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// The summary is the same whether the deletion arrives live or in history pages.
func TestDeletionSummaryNamesDeleterAndAuthor(t *testing.T) {
	for name, test := range map[string]struct {
		authors string            // author of each message, in order
		deleted map[string]string // deleting user -> fact key that lists the messages
		want    string
	}{
		"a moderator":              {"eve eve eve bob", map[string]string{"zoe": "m.1,2,3"}, "zoe deleted 3 messages from eve|text"},
		"a moderator, one message": {"eve bob", map[string]string{"zoe": "m.1"}, "zoe deleted a message from eve|text"},
		"several authors":          {"eve sue bob", map[string]string{"zoe": "m.1,2"}, "zoe deleted 2 messages|text"},
		"the author":               {"eve eve bob", map[string]string{"eve": "m.1,2"}, "eve deleted 2 messages|text"},
		"the author, one message":  {"eve bob", map[string]string{"eve": "m.1"}, "(deleted)|text"},
		"several people":           {"eve eve bob", map[string]string{"eve": "m.1", "zoe": "m.2"}, "2 messages deleted|text"},
		"not in a row":             {"eve bob eve", map[string]string{"zoe": "m.1,3"}, "zoe deleted a message from eve|text|zoe deleted a message from eve"},
	} {
		live, records := stateInRoom("go"), []comms.Record{}
		for _, user := range strings.Fields(test.authors) {
			m := textMessage("go", user, "text", uint64(len(records)+1))
			live, records = live.Apply(m), append(records, m.Record)
		}
		said := len(records)
		for user, key := range test.deleted {
			fact := comms.Fact{Key: key}
			m := changeRecord(user, fact, uint64(len(records)+1))
			live, records = live.Apply(m), append(records, m.Record)
			seqs, _ := fact.Messages()
			for _, seq := range seqs {
				records[seq-1] = records[seq-1].WithText("")
			}
		}
		head := uint64(len(records))
		page := func(records []comms.Record) comms.HistoryPage {
			return comms.HistoryPage{Room: "go", Head: head, Records: slices.Clone(records)}
		}
		for when, s := range map[string]State{
			"live": live, "newest first": stateInRoom("go").WithHistory("go", page(records[said:])).WithHistory("go", page(records[:said])),
			"oldest first": stateInRoom("go").WithHistory("go", page(records[:said])).WithHistory("go", page(records[said:])),
		} {
			var shown []string
			for i := range s.Current().Lines {
				if l, ok := s.Current().Shown(i); ok {
					shown = append(shown, l.DisplayText())
				}
			}
			if got := strings.Join(shown, "|"); got != test.want {
				t.Errorf("%s, %s: got %q, want %q", name, when, got, test.want)
			}
		}
	}
}
