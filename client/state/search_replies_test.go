package state

import (
	"slices"
	"testing"

	"positivity-exchange/comms"
)

// The shard in this test has no word search, like a released one. No message is loaded.
func TestSearchFindsRepliesButNotQuotations(t *testing.T) {
	var log []comms.Record
	for seq := range uint64(100) {
		log = append(log, comms.Record{Kind: comms.KindMessage, Seq: seq + 1, User: "bob", Time: noon.UnixMilli(), Content: "text"})
	}
	reply := func(seq, to uint64, text string) {
		answer := comms.Answer{User: "bob", Seq: to}
		log[seq-1].Content, log[seq-1].Fields = answer.Content(text), answer.Fields()
	}
	reply(51, 50, "yes")
	reply(60, 51, "you wrote bob #50: yes")
	reply(99, 50, "no")
	log[69].Content = "bob #50: a quotation"

	search, oldest := State{User: "ada"}.Find(Query{Text: "replies:#50"}, []string{"go"}), uint64(0)
	for part := search.Next(); part != nil; part = search.Next() {
		page := searchPage(log, part.Request(10, 0), 10)
		search.Take(part, page)
		oldest = page.From
	}
	var found []uint64
	for _, m := range search.Found {
		found = append(found, m.Seq)
	}
	if !slices.Equal(found, []uint64{99, 51}) || oldest < 41 {
		t.Errorf("found %v, and scanned back to #%d", found, oldest)
	}
}
