package state

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestJoinDetectsTruncatedHistory(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 9, 7, 8, 9))
	s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 8}})
	r := s.Room("go")
	if last := r.Lines[len(r.Lines)-1]; last.Kind != LineCut || r.Last != 8 || !strings.Contains(last.Content, "1 message missing") {
		t.Errorf("%+v", r.Lines)
	}
	s = s.Apply(textMessage("go", "bob", "another nine", 9))
	if r = s.Room("go"); r.Lines[len(r.Lines)-1].Content != "another nine" {
		t.Errorf("%+v", r.Lines)
	}
}

// Storage lost its newest records and stored others while the client was offline. The server reports no cut, and the
// cache holds the lost records.
func TestHistoryPageDetectsReplacedRecords(t *testing.T) {
	page := func(from, to uint64) (p comms.HistoryPage) {
		for seq := from; seq <= to; seq++ {
			p.Records = append(p.Records, textMessage("go", "eve", "new", seq).Record)
			if seq <= 6 {
				p.Records[len(p.Records)-1] = textMessage("go", "bob", "old", seq).Record
			}
		}
		p.Head = 20
		return p
	}
	for name, c := range map[string]struct {
		pages []comms.HistoryPage
		want  string
	}{
		"the page holds the break":      {[]comms.HistoryPage{page(5, 20)}, "1 2 3 4 5 6 [3 messages missing: lost in storage] 7 8 9 10 11 12 13 14 15 16 17 18 19 20"},
		"it begins behind the break":    {[]comms.HistoryPage{page(8, 20)}, "[messages missing: lost in storage] 8 9 10 11 12 13 14 15 16 17 18 19 20"},
		"it begins right at the break":  {[]comms.HistoryPage{page(7, 20), page(1, 6)}, "1 2 3 4 5 6 [messages missing: lost in storage] 7 8 9 10 11 12 13 14 15 16 17 18 19 20"},
		"a page far up, then the hole":  {[]comms.HistoryPage{page(15, 20), page(9, 14)}, "[messages missing: lost in storage] 9 10 11 12 13 14 15 16 17 18 19 20"},
		"a page that the disk had half": {[]comms.HistoryPage{page(1, 6)}, "1 2 3 4 5 6 7 8 9"},
	} {
		s := stateInRoom("go").WithHistory("go", pageOf("go", 9, 1, 2, 3, 4, 5, 6, 7, 8, 9))
		for _, p := range c.pages {
			s = s.WithHistory("go", p)
		}
		var got []string
		for _, l := range s.Room("go").Lines {
			switch {
			case l.Kind == LineCut:
				got = append(got, "["+l.Content+"]")
			case l.Content != "new" && l.Seq > 6 && name != "a page that the disk had half":
				got = append(got, "stale")
			default:
				got = append(got, fmt.Sprint(l.Seq))
			}
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, c.want)
		}
	}
}

// A record is new even if the user had read the lost record with the same sequence number.
func TestReplacedRecordsAreNew(t *testing.T) {
	s := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", Rooms: map[string]SavedRoom{"go": {Read: 9}}}).Open("go")
	s = s.WithHistory("go", pageOf("go", 9, 7, 8, 9)).Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 10}})
	p := pageOf("go", 10, 6, 7)
	for seq := uint64(8); seq <= 10; seq++ {
		p.Records = append(p.Records, textMessage("go", "eve", "new", seq).Record)
	}
	if r := s.WithHistory("go", p).Room("go"); r.Marker != 7 || r.New != 3 {
		t.Errorf("marker %d, %d new; want 7 and 3", r.Marker, r.New)
	}
}

func TestDividerMovesBackFromALostReadPosition(t *testing.T) {
	s := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", Rooms: map[string]SavedRoom{"go": {Read: 9, Epoch: 1}}}).Open("go")
	s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 10, Epoch: 2}})
	if r := s.ConfirmKept("go", 7).Room("go"); r.Marker != 7 || r.New != 3 {
		t.Errorf("marker %d, %d new; want 7 and 3", r.Marker, r.New)
	}
}

// A resend carries the sequence number that was known at the first send. After a cut, the message may be stored under
// a lower one.
func TestCutLowersSeenOfPendingMessages(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 9, 7, 8, 9)).Posted(client.Pending{Room: "go", ID: "x", Content: "hello"})
	if seen := s.Apply(client.Cut{Room: "go", At: 8}).Room("go").Waiting[0].Seen; seen != 8 {
		t.Errorf("cut behind 8: %d was seen", seen)
	}
	p := pageOf("go", 9, 7)
	p.Records = append(p.Records, textMessage("go", "eve", "new", 8).Record)
	if seen := s.WithHistory("go", p).Room("go").Waiting[0].Seen; seen != 7 {
		t.Errorf("another record 8: %d was seen", seen)
	}
	if seen := s.Room("go").Waiting[0].Seen; seen != 9 {
		t.Errorf("%d was seen before", seen)
	}
}
