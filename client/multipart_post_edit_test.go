package client

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

var longText = strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 1000) + "that was all"

// roomWith returns a room's records after the given posts, with a message from bob between each pair.
func roomWith(posted []Pending) (records []comms.Record) {
	for i, p := range posted {
		if i > 0 {
			records = append(records, comms.Record{Kind: comms.KindMessage, Seq: uint64(len(records) + 1), User: "bob", ID: "b", Content: "hm"})
		}
		rec := comms.Record{Kind: comms.KindMessage, Seq: uint64(len(records) + 1), User: "ada", ID: p.ID, Content: p.Content}
		if p.Answers != 0 {
			rec.Fields = comms.Answer{Seq: p.Answers}.Fields()
		}
		records = append(records, rec)
	}
	return records
}

func TestMultipartMessageRoundTrip(t *testing.T) {
	for name, p := range map[string]Pending{
		"short":               {ID: "x", Content: "hello"},
		"long":                {ID: "x", Content: longText},
		"a long answer":       {ID: "x", Content: comms.Answer{User: "bob", Seq: 7}.Content(longText), Answers: 7},
		"one byte too many":   {ID: "x", Content: strings.Repeat("x", comms.MaxContent+1)},
		"an answer, the same": {ID: "x", Content: comms.Answer{User: "bob", Seq: 7}.Content(strings.Repeat("x", comms.MaxContent)), Answers: 7},
	} {
		posted, err := p.Parts()
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		var joiner Joiner
		var read []Message
		for _, rec := range roomWith(posted) {
			if len(rec.Content) > comms.MaxContent {
				t.Errorf("%s: a part has %d bytes", name, len(rec.Content))
			}
			if m, ok := joiner.Add(Message{Room: "go", Record: rec}); ok && m.User == "ada" {
				read = append(read, m)
			}
		}
		if len(read) != 1 || read[0].Content != p.Content || len(joiner.Unfinished()) != 0 {
			t.Fatalf("%s: %d messages are read", name, len(read))
		}
		if to, _, _ := read[0].Answer(); to.Seq != p.Answers {
			t.Errorf("%s: replies to #%d, want #%d", name, to.Seq, p.Answers)
		}
	}
}

// The result does not depend on the page size.
func TestPartsOfFindsAllParts(t *testing.T) {
	posted, err := Pending{ID: "x", Content: longText}.Parts()
	if err != nil {
		t.Fatal(err)
	}
	all := roomWith(posted)
	for _, limit := range []int{1, 2, 500} {
		history := func(q comms.History) (page comms.HistoryPage, err error) {
			for _, rec := range all {
				if q.Before == 0 && rec.Seq >= q.From || rec.Seq < q.Before {
					page.Records = append(page.Records, rec)
				}
			}
			n := min(limit, q.Limit, len(page.Records))
			if q.Before != 0 {
				page.Records = page.Records[len(page.Records)-n:]
			}
			page.Records = page.Records[:n]
			return page, nil
		}
		for seq, want := range map[uint64][]uint64{1: {1, 3, 5}, 3: {1, 3, 5}, 5: {1, 3, 5}, 2: {2}, 99: {99}} {
			records, err := PartsOf("go", seq, history)
			var got []uint64
			for _, rec := range records {
				got = append(got, rec.Seq)
			}
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("with pages of %d, #%d belongs to %d, want %d: %v", limit, seq, got, want, err)
			}
		}
	}
}

// Each change is stored as a separate record.
func TestMultipartEditUsesFewestChanges(t *testing.T) {
	posted, err := Pending{ID: "x", Content: longText}.Parts()
	if err != nil {
		t.Fatal(err)
	}
	records := slices.DeleteFunc(roomWith(posted), func(rec comms.Record) bool { return rec.User == "bob" })
	for text, want := range map[string]string{
		longText:                                 "",
		longText + "!":                           "m.5",
		strings.ToUpper(longText[:9]) + longText: "m.1",
		parts.Cut(longText)[0]:                   "m.3,5",
		"short":                                  "m.1 m.3,5",
		"":                                       "m.1,3,5",
		strings.Repeat("x", 3*(16<<10)):          "the new text is too long for this message (limit: 48 KiB); send the rest as another message",
		strings.Repeat("\n", 20_000) + "x":       "the new text has no visible characters: delete the message instead",
	} {
		changes, err := rewriteFacts(records, text)
		var keys []string
		for _, change := range changes {
			keys = append(keys, change.Key)
		}
		if err != nil {
			keys = []string{err.Error()}
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%.20q of %d bytes takes %s, want %s", text, len(text), got, want)
		}
	}
}
