package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

// longText is what eve pastes: it needs 4 parts, and mentions ada in the third.
var longText = strings.Repeat("a line of a log\n", 2500) + "ada: look\n" + strings.Repeat("a line of a log\n", 900) + "the end"

// pasted returns the records of longText starting at seq, with a message from bob before the last part.
func pasted(room string, seq uint64) (all []client.Message) {
	texts := parts.Cut(longText)
	for i, text := range texts {
		if i == len(texts)-1 {
			all = append(all, textMessage(room, "bob", "that is long", seq))
			seq++
		}
		m := textMessage(room, "eve", text, seq)
		m.ID = comms.Part{Of: "paste", Number: i + 1, Count: len(texts)}.ID()
		all = append(all, m)
		seq++
	}
	return all
}

// A mention in it also counts once, whether the message arrives live or from history.
func TestMultipartMessageCountsOnce(t *testing.T) {
	live := stateInRoom("go").Apply(textMessage("go", "bob", "hm", 1)).Open("tea")
	away := live
	var page comms.HistoryPage
	for _, m := range pasted("go", 2) {
		live = live.Apply(m)
		page.Head, page.Records = m.Seq, append(page.Records, m.Record)
	}
	away = away.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: page.Head}}).WithHistory("go", page)
	for how, s := range map[string]State{"live": live, "away": away} {
		r := s.Room("go")
		if r.Unread() != 2 || r.Mentions() != 1 || len(r.ForYou) != 1 || r.ForYou[0].Seq != 2 {
			t.Errorf("%s: %d unread, %d mentions, for the user is %.50v", how, r.Unread(), r.Mentions(), r.ForYou)
		}
		if s = s.Open("go").Shown([]uint64{1, 2, 5}); s.Room("go").Unread() != 0 || s.Room("go").Mentions() != 0 {
			t.Errorf("%s: once it is seen, %d are unread, with %d mentions", how, s.Room("go").Unread(), s.Room("go").Mentions())
		}
	}
}

// Other messages may come between the parts, and some parts may be missing.
func TestMultipartMessageIsReassembled(t *testing.T) {
	s := stateInRoom("go").Open("go")
	for _, m := range pasted("go", 1) {
		s = s.Apply(m)
	}
	begins := func(s State) (seqs []uint64) {
		for _, l := range s.Current().Lines {
			if s.Current().Begins(*l) && l.Seq != 0 {
				seqs = append(seqs, l.Seq)
			}
		}
		return seqs
	}
	r := s.Current()
	if got := begins(s); !slices.Equal(got, []uint64{1, 4}) || r.Whole(*r.Lines[0]).Text() != longText {
		t.Errorf("messages begin at %d; the first has %d of %d bytes", got, len(r.Whole(*r.Lines[0]).Text()), len(longText))
	}
	if s.Chosen = 1; true {
		l, ok := s.SelectedMessage()
		if !ok || l.Seq != 1 {
			t.Errorf("chosen is %d, %t", l.Seq, ok)
		}
	}
	deleted := s.Apply(changeRecord("eve", comms.DeletionOf(2, 3, 5), 6))
	r = deleted.Current()
	if got, want := r.Whole(*r.Lines[0]), parts.Cut(longText)[0]; got.Text() != want || !got.IsMessage() {
		t.Errorf("without its later parts it says %d of %d bytes", len(got.Text()), len(want))
	}
	deleted = s.Apply(changeRecord("eve", comms.DeletionOf(1, 2, 3, 5), 6))
	if l, ok := deleted.Current().Shown(0); !ok || l.Content != comms.DeletedWords {
		t.Errorf("deleted as a whole it says %.50q, %t", l.Content, ok)
	}
	middle := stateInRoom("go").Open("go")
	page := comms.HistoryPage{Head: 5}
	for _, m := range pasted("go", 1)[1:] {
		page.Records = append(page.Records, m.Record)
	}
	middle = middle.WithHistory("go", page)
	r = middle.Current()
	if got := begins(middle); !slices.Equal(got, []uint64{2, 4}) || !strings.HasSuffix(r.Whole(*r.Lines[0]).Text(), "the end") {
		t.Errorf("a history that begins within the message has messages at %d", got)
	}
}

// Parts of several messages may interleave, and any of them may be unloaded or deleted.
func TestEachPartIsShownOnce(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s, page := stateInRoom("go").Open("go"), comms.HistoryPage{}
		next := map[string]int{} // number of the next part, by message
		for seq := uint64(1); seq <= 40; seq++ {
			user := rapid.SampledFrom([]string{"ada", "bob", "eve"}).Draw(t, "user")
			of, count := rapid.SampledFrom([]string{"x", "y"}).Draw(t, "message"), rapid.IntRange(2, 5).Draw(t, "count")
			m := textMessage("go", user, fmt.Sprintf("<%d>", seq), seq)
			if message := fmt.Sprint(user, of, count); next[message] < count {
				next[message]++
				m.ID = comms.Part{Of: of + fmt.Sprint(count), Number: next[message], Count: count}.ID()
			}
			if rapid.IntRange(0, 3).Draw(t, "deleted") == 0 {
				m.Record = m.WithText("")
			}
			if rapid.IntRange(0, 3).Draw(t, "loaded") > 0 {
				page.Records = append(page.Records, m.Record)
			}
		}
		s = s.WithHistory("go", page)
		r, shown := s.Current(), ""
		for _, l := range r.Lines {
			if r.Begins(*l) {
				shown += r.Whole(*l).Text() + "\n"
			}
			if _, ok := r.MessageOf(l.Seq); !ok && l.Seq != 0 {
				t.Fatalf("#%d belongs to no message", l.Seq)
			}
		}
		for _, rec := range page.Records {
			if rec.Fields.Change() == "" && strings.Count(shown, rec.Content) != 1 {
				t.Fatalf("%s of %s is not shown once in\n%s", rec.Content, rec.ID, shown)
			}
		}
	})
}

// The parts keep their IDs when they are resent.
func TestPendingMultipartMessageCountsAsOne(t *testing.T) {
	s := stateInRoom("go").Open("go")
	records, err := client.Pending{Room: "go", ID: "x", Kind: comms.KindMessage, Content: longText}.Parts()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range records {
		s = s.Posted(p)
	}
	s.Now = s.Now.Add(2 * markAfter)
	first := textMessage("go", s.User, records[0].Content, 1)
	first.ID, first.Mine = records[0].ID, true
	half := s.Apply(first)
	for how, s := range map[string]State{"nothing is stored": s, "a part is stored": half} {
		if s.Unsent() != 1 || s.Save().DescribeUnsaved(Saved{}) != "1 unsent message" {
			t.Errorf("%s: %d messages wait; %s", how, s.Unsent(), s.Save().DescribeUnsaved(Saved{}))
		}
	}
	r := half.Current()
	if l := r.Whole(*r.Lines[0]); l.Text() != longText || half.MarkShown(r, l) != Queued {
		t.Errorf("it has %d of %d bytes, marked %c", len(l.Text()), len(longText), half.MarkShown(r, l))
	}
	var again []string
	for _, m := range half.Save().Outbox {
		again = append(again, m.ID)
	}
	if !slices.Equal(again, []string{"x..2of4", "x..3of4", "x..4of4"}) {
		t.Errorf("the next start sends %q", again)
	}
}
