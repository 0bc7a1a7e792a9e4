package checker

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// event parses a line in the format of Event.String, but without a time and with all numbers in hexadecimal.
func event(t *testing.T, line string) (e Event) {
	t.Helper()
	words := strings.Fields(strings.ReplaceAll(line, " - ", "  "))
	e.Kind = Kind(words[0])
	if e.Kind != Fault && e.Kind != Heal {
		e.Room, words = words[1], words[1:]
	}
	e.Who = words[1]
	numbers := map[string]*uint64{"seq": &e.Seq, "epoch": &e.Epoch, "hash": &e.Hash}
	texts := map[string]*string{"id": &e.ID, "author": &e.Author, "owner": &e.Owner, "code": &e.Code}
	for _, word := range words[2:] {
		key, value, _ := strings.Cut(word, "=")
		if to := texts[key]; to != nil {
			*to = value
		} else if _, err := fmt.Sscanf(value, "%x", numbers[key]); err != nil {
			t.Fatalf("%s: %v", word, err)
		}
	}
	return e
}

// checkWith checks the events, and also returns the text that a History writes for them.
func checkWith(t *testing.T, opts Options, lines ...string) (*Report, string) {
	t.Helper()
	var text strings.Builder
	h := NewHistory(opts, &text)
	for _, line := range lines {
		h.Add(event(t, line))
	}
	report, err := h.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return report, text.String()
}

// clean is a valid history of one room that moves once. It has a reader that reconnects, and two messages with
// unknown outcomes, one of which is stored.
var clean = []string{
	"joined go ann seq=0 epoch=1 owner=s1",                  // 1
	"joined go bob seq=0 epoch=1 owner=s1",                  // 2
	"joined go eve seq=0 epoch=1 owner=s1",                  // 3, the reader
	"send go ann id=a1 hash=a1",                             // 4
	"send go bob id=b1 hash=b1",                             // 5
	"ack go ann id=a1 seq=1 epoch=1",                        // 6
	"deliver go eve seq=1 epoch=1 author=ann id=a1 hash=a1", // 7
	"ack go bob id=b1 seq=2 epoch=1",                        // 8
	"deliver go eve seq=2 epoch=1 author=bob id=b1 hash=b1", // 9
	"fault - kill code=s1",                                  // 10
	"disconnect go eve code=reset",                          // 11
	"send go ann id=a2 hash=a2",                             // 12
	"send go bob id=b2 hash=b2",                             // 13
	"joined go eve seq=2 epoch=2 owner=s2",                  // 14
	"heal - kill",                                           // 15
	"unknown go bob id=b2",                                  // 16
	"ack go ann id=a2 seq=3 epoch=2",                        // 17
	"deliver go eve seq=3 epoch=2 author=ann id=a2 hash=a2", // 18
	"send go bob id=b3 hash=b3",                             // 19
	"error go bob id=b3 code=id_conflict",                   // 20
	"send go ann id=a3 hash=a3",                             // 21
	"unknown go ann id=a3",                                  // 22
	"deliver go eve seq=4 epoch=2 author=ann id=a3 hash=a3", // 23
	"end go eve", // 24
	"final go ada seq=1 epoch=1 author=ann id=a1 hash=a1", // 25
	"final go ada seq=2 epoch=1 author=bob id=b1 hash=b1", // 26
	"final go ada seq=3 epoch=2 author=ann id=a2 hash=a2", // 27
	"final go ada seq=4 epoch=2 author=ann id=a3 hash=a3", // 28
	"read go ada seq=4", // 29
}

func check(t *testing.T, lines []string) *Report {
	t.Helper()
	report, _ := checkWith(t, Options{}, lines...)
	return report
}

func TestACleanHistoryHasNoBreach(t *testing.T) {
	report := check(t, clean)
	for _, b := range report.Breaches {
		t.Error(b)
	}
	if report.Sent != 6 || report.Acknowledged != 3 || report.Unknown != 2 || report.Refused != 1 || report.Moves != 1 || report.Delivered != 4 || report.Unsettled != 0 {
		t.Errorf("counts: %+v", report)
	}
}

// edit returns clean with changes applied by line number. An empty string deletes the line, and a string that begins
// with '+' is inserted after it.
func edit(changes map[int]string) []string {
	var lines []string
	for i, line := range clean {
		change, ok := changes[i+1]
		after, more := strings.CutPrefix(change, "+")
		if !ok || more {
			lines = append(lines, line)
		}
		if ok && change != "" {
			lines = append(lines, after)
		}
	}
	return lines
}

func TestEveryBreachIsCaught(t *testing.T) {
	for name, c := range map[string]struct {
		invariant string
		changes   map[int]string
	}{
		"an acknowledged message is lost":           {I1, map[int]string{27: "", 28: "final go ada seq=3 epoch=2 author=ann id=a3 hash=a3", 18: "", 23: "deliver go eve seq=3 epoch=2 author=ann id=a3 hash=a3", 29: "read go ada seq=3"}},
		"the end is lost":                           {I1, map[int]string{23: "ack go ann id=a3 seq=4 epoch=2", 28: "", 29: "read go ada seq=3"}},
		"acknowledged at another sequence":          {I1, map[int]string{8: "ack go bob id=b1 seq=9 epoch=1"}},
		"acknowledged with other bytes":             {I1, map[int]string{6: "ack go ann id=a1 seq=1 epoch=1 hash=ff"}},
		"stored with other bytes":                   {I1, map[int]string{23: "", 24: "", 28: "final go ada seq=4 epoch=2 author=ann id=a3 hash=ff"}},
		"a reader is told of a cut":                 {I1, map[int]string{16: "+cut go eve seq=1"}},
		"a message is there twice":                  {I2, map[int]string{24: "", 28: "+final go ada seq=5 epoch=2 author=ann id=a1 hash=a1", 29: "read go ada seq=5"}},
		"a refused message is there":                {I2, map[int]string{24: "", 28: "+final go ada seq=5 epoch=2 author=bob id=b3 hash=b3", 29: "read go ada seq=5"}},
		"a message that nobody sent here":           {I2, map[int]string{24: "", 28: "+final go ada seq=5 epoch=2 author=zoe id=z1 hash=1", 29: "read go ada seq=5"}},
		"an acknowledgement of nothing":             {I2, map[int]string{8: "+ack go bob id=b9 seq=3 epoch=1"}},
		"refused and then acknowledged":             {I2, map[int]string{5: "+error go ann id=a1 code=storage"}},
		"a repeat gets another sequence":            {I2, map[int]string{6: "+ack go ann id=a1 seq=2 epoch=1"}},
		"the history has a hole":                    {I3, map[int]string{28: "final go ada seq=5 epoch=2 author=ann id=a3 hash=a3", 23: "", 24: ""}},
		"a stream has a hole":                       {I3, map[int]string{9: ""}},
		"a stream repeats itself":                   {I3, map[int]string{9: "+deliver go eve seq=2 epoch=1 author=bob id=b1 hash=b1"}},
		"a hole across a reconnect":                 {I3, map[int]string{14: "joined go eve seq=2 epoch=2 owner=s2", 18: ""}},
		"a reconnect goes on elsewhere":             {I3, map[int]string{14: "joined go eve seq=1 epoch=2 owner=s2"}},
		"a reader lacks the end":                    {I3, map[int]string{23: ""}},
		"two readers differ":                        {I4, map[int]string{9: "+deliver go eva seq=2 epoch=1 author=bob id=b1 hash=ff"}},
		"a reader has another order":                {I4, map[int]string{7: "deliver go eve seq=1 epoch=1 author=bob id=b1 hash=b1"}},
		"an epoch is told differently":              {I4, map[int]string{9: "deliver go eve seq=2 epoch=2 author=bob id=b1 hash=b1"}},
		"a sender's order is lost":                  {I4, map[int]string{17: "", 18: "", 23: "deliver go eve seq=3 epoch=2 author=ann id=a3 hash=a3", 24: "deliver go eve seq=4 epoch=2 author=ann id=a2 hash=a2", 27: "final go ada seq=3 epoch=2 author=ann id=a3 hash=a3", 28: "final go ada seq=4 epoch=2 author=ann id=a2 hash=a2"}},
		"sent after it was seen that it came later": {I5, map[int]string{5: "", 6: "ack go ann id=a1 seq=2 epoch=1", 7: "send go bob id=b1 hash=b1", 8: "ack go bob id=b1 seq=1 epoch=1", 9: "deliver go eve seq=1 epoch=1 author=bob id=b1 hash=b1", 10: "+deliver go eve seq=2 epoch=1 author=ann id=a1 hash=a1", 25: "final go ada seq=1 epoch=1 author=bob id=b1 hash=b1", 26: "final go ada seq=2 epoch=1 author=ann id=a1 hash=a1"}},
		"the epoch falls":                           {I6, map[int]string{23: "deliver go eve seq=4 epoch=1 author=ann id=a3 hash=a3", 28: "final go ada seq=4 epoch=1 author=ann id=a3 hash=a3"}},
		"an epoch has two owners":                   {I6, map[int]string{15: "+joined go bob seq=0 epoch=2 owner=s3"}},
		"the deposed delivers":                      {I7, map[int]string{23: "+deliver go eve seq=5 epoch=1 author=bob id=b2 hash=b2", 24: ""}},
		"nobody reads the history":                  {Run, map[int]string{29: ""}},
		"the history was read in part":              {Run, map[int]string{29: "read go ada seq=5"}},
		"nothing moves":                             {Run, map[int]string{14: "joined go eve seq=2 epoch=2 owner=s1"}},
	} {
		t.Run(name, func(t *testing.T) {
			report := check(t, edit(c.changes))
			if !slices.ContainsFunc(report.Breaches, func(b Breach) bool { return b.Invariant == c.invariant }) {
				t.Errorf("want %s, got %v", c.invariant, report.Breaches)
			}
		})
	}
}

func TestAnEmptyRunIsABreach(t *testing.T) {
	report := check(t, nil)
	if len(report.Breaches) != 2 {
		t.Errorf("want breaches for no messages and no moves: %v", report.Breaches)
	}
	if report, _ := checkWith(t, Options{MinMoves: -1, MinSends: -1}); report.Breached != 0 {
		t.Errorf("not asked for any: %v", report.Breaches)
	}
}

func TestRoomsOfAPartitionShareTheirEpochs(t *testing.T) {
	lines := []string{"joined a ann epoch=1 owner=s1", "joined b ann epoch=1 owner=s2", "read a ada", "read b ada"}
	for _, c := range []struct {
		partition func(string) int
		want      int
	}{{nil, 0}, {func(string) int { return 7 }, 1}} {
		report, _ := checkWith(t, Options{PartitionOf: c.partition, MinMoves: -1, MinSends: -1}, lines...)
		if report.Breached != c.want {
			t.Errorf("got %v; want %d breaches", report.Breaches, c.want)
		}
	}
}

func TestBreachesAreCountedAndTheFirstListed(t *testing.T) {
	lines := slices.Clone(clean)
	for range 10 {
		lines = slices.Insert(lines, 16, "cut go eve seq=2")
	}
	report := check(t, lines)
	if report.Breached != 10 || len(report.Breaches) != maxListed {
		t.Errorf("%d breaches, %d listed; want 10 and %d", report.Breached, len(report.Breaches), maxListed)
	}
}

func TestABreachQuotesItsLines(t *testing.T) {
	report, text := checkWith(t, Options{}, edit(map[int]string{9: ""})...)
	if len(report.Breaches) == 0 {
		t.Fatal("no breach")
	}
	if err := Quote(strings.NewReader(text), report.Breaches); err != nil {
		t.Fatal(err)
	}
	got := report.Breaches[0].String()
	if !regexp.MustCompile(`\n    > 13: \d+ joined go eve seq=2`).MatchString(got) || !strings.Contains(got, "\n      14: ") || strings.Count(got, "\n") > maxQuotedLines {
		t.Errorf("quoted: %s", got)
	}
}

func TestPauseExcludesBaselineLatency(t *testing.T) {
	c := New(Options{MinMoves: -1})
	ms := int64(time.Millisecond)
	// 20 messages a second for 20 s, each acknowledged after 5 ms. Those due between 10 s and 10.4 s are acknowledged
	// at 10.4 s, after the room has moved.
	type at struct {
		time int64
		e    Event
	}
	var events []at
	add := func(time int64, e Event) { e.Time = time; events = append(events, at{time, e}) }
	add(0, Event{Kind: Joined, Room: "go", Who: "ann", Epoch: 1, Owner: "s1"})
	add(10_000*ms-1, Event{Kind: Fault, Who: "kill"})
	add(10_400*ms-1, Event{Kind: Joined, Room: "go", Who: "ann", Epoch: 2, Owner: "s2"})
	add(10_401*ms, Event{Kind: Heal, Who: "kill"})
	for i := range int64(400) {
		due := i * 50 * ms
		acked := due + 5*ms
		if due >= 10_000*ms && due < 10_400*ms {
			acked = 10_400 * ms
		}
		id := fmt.Sprint(i)
		add(due, Event{Kind: Send, Room: "go", Who: "ann", ID: id, Due: due})
		add(acked, Event{Kind: Ack, Room: "go", Who: "ann", ID: id, Seq: uint64(i + 1), Epoch: 1})
	}
	slices.SortStableFunc(events, func(a, b at) int { return int(a.time - b.time) })
	for _, e := range events {
		c.Add(e.e)
	}
	pauses := c.Finish().Pauses(func(string) bool { return true })
	if len(pauses) != 1 || pauses[0].Took != 395*time.Millisecond || pauses[0].Base != 5*time.Millisecond || !pauses[0].Moved || pauses[0].Event.Name != "kill" {
		t.Errorf("got %+v, want one pause of 395 ms over a base of 5 ms", pauses)
	}
	if pauses := c.Finish().Pauses(func(string) bool { return false }); len(pauses) != 2 {
		t.Errorf("got %+v, want the move listed too", pauses)
	}
	report := c.Finish()
	if took := report.Longest("go", report.Events[0]); took != 400*time.Millisecond {
		t.Errorf("the longest wait during the fault was %s, want 400ms", took)
	}
}
