package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// commentWithFiles returns eve's files 2 and 4 and her comment 5, with a message from bob in between.
func commentWithFiles(room string) []client.Message {
	file := comms.File{Name: "a.png", Size: 1, SHA256: strings.Repeat("0", 64)}
	first, second := textMessage(room, "eve", file.Content(), 2), textMessage(room, "eve", file.Content(), 4)
	comment := textMessage(room, "eve", "look", 5)
	first.Fields, second.Fields = file.Fields(), file.Fields().WithFiles([]uint64{2})
	comment.Fields = comment.Fields.WithFiles([]uint64{2, 4})
	return []client.Message{first, textMessage(room, "bob", "hm", 3), second, comment}
}

func TestEveryFileIsDisplayedOnce(t *testing.T) {
	all := commentWithFiles("go")
	then := func(text string, fields comms.Fields) []client.Message {
		m := textMessage("go", "eve", text, 6)
		m.Fields = fields
		return append(slices.Clone(all), m)
	}
	toFile := comms.Answer{User: "eve", Seq: 4}
	for name, test := range map[string]struct {
		records []client.Message
		want    string
	}{
		"a comment":            {all, "3[] 5[2 4]"},
		"no comment":           {all[:3], "3[] 4[2]"},
		"only the first file":  {all[:2], "2[] 3[]"},
		"files not loaded":     {all[3:], "5[2 4]"},
		"an edit":              {then("edited", comms.ChangeOf(5, "see").Fields()), "3[] 5[2 4]"},
		"a deleted file":       {then("deleted", comms.DeletionOf(4).Fields()), "3[] 4[] 5[2]"},
		"a deletion":           {then("deleted", comms.DeletionOf(2, 4, 5).Fields().WithFiles([]uint64{2, 4})), "3[] 5[]"},
		"by an older shard":    {then("deleted", comms.DeletionOf(5).Fields()), "3[] 4[2] 5[]"},
		"a reaction to a file": {then("reacted", comms.Reaction{Seq: 2, Emoji: "👍"}.Fact().Fields()), "2[] 3[] 5[4]"},
		"a reply to a file":    {then(toFile.Content("this"), toFile.Fields().WithInThread()), "3[] 4[] 5[2]"},
	} {
		s := stateInRoom("go").Open("go")
		for _, m := range test.records {
			s = s.Apply(m)
		}
		var rows []string
		for i := range s.Current().Lines {
			if l, ok := s.Displayed(s.Current(), i); ok && l.Seq != 0 {
				rows = append(rows, fmt.Sprintf("%d%v", l.Seq, s.Current().FileNumbers(l)))
			}
		}
		if got := strings.Join(rows, " "); got != test.want {
			t.Errorf("%s: the rows are %s, want %s", name, got, test.want)
		}
	}
}

func TestFilesBeforeTheLoadedRecordsAreFetchedUnlessExpired(t *testing.T) {
	s := stateInRoom("go").Open("go").Apply(commentWithFiles("go")[3])
	r := s.Update("go", func(r *Room) { r.First = 3 }).Current()
	comment, _ := r.MessageOf(5)
	if got := fmt.Sprint(r.NeededBy(comment), r.FileNumbers(comment)); got != "[4] [4]" {
		t.Errorf("needed and displayed files: %s, want [4] [4]", got)
	}
}

func TestMessageWithFilesCountsOnce(t *testing.T) {
	const room = "ada+eve"
	live := stateInRoom(room).Apply(textMessage(room, "ada", "hm", 1)).Open("tea")
	before := live
	var page comms.HistoryPage
	for i, m := range commentWithFiles(room) {
		live = live.Apply(m)
		page.Head, page.Records = m.Seq, append(page.Records, m.Record)
		away := before.Apply(client.Joined{Room: room, Head: comms.Position{Seq: page.Head}}).WithHistory(room, page)
		for how, s := range map[string]State{"live": live, "away": away} {
			r, want := s.Room(room), min(i+1, 2)
			if r.Unread() != want || len(r.Items()) != want || len(r.ForYou) != want {
				t.Errorf("%s up to %d: %d unread, %d items, %d listed, want %d", how, m.Seq, r.Unread(), len(r.Items()), len(r.ForYou), want)
			}
		}
	}
	if r := live.Open(room).Shown([]uint64{3, 5}).Current(); r.HasUnseen() {
		t.Errorf("after both messages were displayed, %v and %v are unseen", r.Unseen(), r.Items())
	}
}
