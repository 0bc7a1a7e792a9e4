package state

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

const board = "board~k3f9q2x7"

func TestEvictDropsMessagesDraftsAndInputs(t *testing.T) {
	s := State{User: "ada"}.Open("go").Take("go")
	s = s.Apply(client.Joined{Room: board, Users: []string{"ada"}, Count: 1}).Open(board)
	s = s.Apply(client.Message{Room: board, Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "a secret"}})
	s = s.Remember("sent to go").Remember("/msg #" + board + " sent to the board").Remember("sent to the board")
	s.Sent[0].Room, s.Sent[1].Room = "go", "go"
	s = s.Posted(client.Pending{Room: board, ID: "x.1", Content: "unsent"}).Edit(func(in lineedit.Input) lineedit.Input { return in.Insert("a draft") })
	s = s.Evict(board)
	if s.Room(board) != nil || s.Active != "go" || !slices.Equal(s.Inputs(), []string{"sent to go"}) {
		t.Errorf("in %s, with %q, %+v", s.Active, s.Inputs(), s.Room(board))
	}
	if saved := s.Save(); len(saved.Outbox) > 0 || len(saved.Rooms) != 1 {
		t.Errorf("saved is %+v", saved)
	}
}

// A /msg typed in another room refers to the private room by its display name.
func TestEvictDropsInputsThatUseShortName(t *testing.T) {
	s := State{User: "ada"}.Apply(client.Joined{Room: board}).Apply(client.Joined{Room: "go"}).Open("go")
	for _, typed := range []string{"/msg #board a secret", "/msg #go tea", "the board is full", "/msg bob board"} {
		s = s.Remember(typed)
	}
	if s = s.Evict(board); !slices.Equal(s.Inputs(), []string{"/msg #go tea", "the board is full", "/msg bob board"}) {
		t.Errorf("kept is %q", s.Inputs())
	}
}

// The order of joining does not matter, and a conversation is labelled with the other user's name. A room that is
// still being joined already has its final position.
func TestDirectConversationsAreListedAfterRooms(t *testing.T) {
	s := State{User: "bob"}
	for _, room := range []string{"ada+bob", "go", "bob+mia", board} {
		s = s.Apply(client.Joined{Room: room})
	}
	check := func(s State, want string, people int) {
		t.Helper()
		var labels []string
		for _, r := range s.Mine() {
			labels = append(labels, s.Label(r.Name))
		}
		if got := strings.Join(labels, " "); got != want || s.Section(s.Mine()[people]).Kind != SectionDirect {
			t.Errorf("got %s, want %s with a conversation at %d", got, want, people)
		}
	}
	check(s, "#go #board ada mia", 2)
	joining := s.Open("tea")
	check(joining, "#go #board #tea ada mia", 3)
	check(joining.Apply(client.Joined{Room: "tea"}), "#go #board #tea ada mia", 3)
	if joining.At(2) != "" || joining.At(3) != "ada+bob" || joining.First() != "go" {
		t.Errorf("the third is %q, the fourth %q, the first %q", joining.At(2), joining.At(3), joining.First())
	}
	check(s.Open("bob+eve"), "#go #board ada mia eve", 2)
}

// A conversation is only closed until the next message.
func TestLeftNoticeDistinguishesRoomsAndConversations(t *testing.T) {
	for room, want := range map[string]string{
		"go":      "you have left #go",
		board:     "#board is hidden, but you are still a member",
		"ada+bob": "your conversation with ada is hidden, but you are still in it",
	} {
		if got := (State{User: "bob"}).LeftNotice(room); got != want {
			t.Errorf("%s: %q, want %q", room, got, want)
		}
	}
}

// A first visit does not mark anything as read for the user's other clients.
func TestHighestReadMarkWins(t *testing.T) {
	s := State{User: "ada"}.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 5}})
	if marks := s.Marks(); len(marks) > 0 {
		t.Errorf("first visit: got marks %v, want none", marks)
	}
	for seq := uint64(6); seq <= 9; seq++ {
		s = s.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: "bob", Content: "x"}})
	}
	for _, step := range []struct {
		told   uint64
		unread int
	}{{4, 4}, {7, 2}, {6, 2}, {9, 0}, {10, 0}} {
		s = s.ReadElsewhere(comms.Marks{"go": {Read: step.told}, "elsewhere": {Read: 7}})
		if got := s.Room("go").Unread(); got != step.unread {
			t.Errorf("read up to %d: %d unread, want %d", step.told, got, step.unread)
		}
	}
	s = s.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, Seq: 10, User: "bob", Content: "x"}})
	if r := s.Room("go"); r.Badge() != "" || s.Room("elsewhere") != nil || s.Marks()["go"].Read != 10 {
		t.Errorf("a message that was read before it came: %+v, marks %v", r.Tracker, s.Marks())
	}
}

// In the room that opens first, messages arrive before the read marks of other clients. Messages that every client
// skipped stay unseen.
func TestMessagesReadElsewhereAreNotNew(t *testing.T) {
	for marked, want := range map[uint64]struct{ below, unseen int }{20: {10, 12}, 26: {4, 6}, 30: {0, 2}} {
		passedOver := comms.Spans{{5, 6}}
		s := State{User: "ada"}.Open("go").Take("go").Update("go", func(r *Room) {
			r.Last = 30
			r.MarkUnread(comms.Mark{Read: 20, Unseen: passedOver})
			r.EndUnreadMark()
			r.Miss(1, 30)
			r.Joined = true
			r.onShown(State{})
		})
		r := s.ReadBefore(comms.Marks{"go": {Read: marked, Unseen: passedOver}}).Room("go")
		if r.New != want.below || r.Unseen().Count(1, comms.MaxSeq) != want.unseen {
			t.Errorf("read up to %d elsewhere: %d below the line, %d not seen; want %+v", marked, r.New, r.Unseen().Count(1, comms.MaxSeq), want)
		}
	}
}

// After storage loses records, their sequence numbers are reused.
func TestReadMarkIsClampedToRoomHead(t *testing.T) {
	s := State{User: "ada"}.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 5}}).ReadElsewhere(comms.Marks{"go": {Read: 100}})
	s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 5}})
	s = s.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, Seq: 6, User: "bob", Content: "x"}})
	if r := s.Room("go"); r.Unread() != 1 {
		t.Errorf("%d unread, read up to %d", r.Unread(), r.Read())
	}
}

func TestIgnoredUsersDoNotCountAsUnread(t *testing.T) {
	s := State{User: "ada"}.WithPersonal([]comms.Fact{{Key: comms.FactIgnored + "eve", Value: "yes"}}).Apply(client.Joined{Room: "go"})
	for i, user := range []string{"eve", "bob", "eve"} {
		s = s.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), User: user, Content: "@ada look"}})
	}
	if r := s.Room("go"); r.Mentions() != 1 || r.Unread() != 1 || !slices.Equal(s.Personal.Ignored(), []string{"eve"}) {
		t.Errorf("%d mentions, %d unread, ignored is %q", r.Mentions(), r.Unread(), s.Personal.Ignored())
	}
}

// The list must be available before the cluster sends it, or cached messages from ignored users would be displayed.
func TestIgnoredUsersAreRestoredFromDisk(t *testing.T) {
	s := State{User: "ada"}.WithPersonal([]comms.Fact{{Key: comms.FactIgnored + "eve", Value: "yes"}, {Key: comms.FactRoom + board, Value: "yes"}})
	next := State{User: "ada"}.Restore(s.Save()).Personal
	for _, p := range []Personal{next, s.Personal.Remembered()} {
		if !p.Ignores("eve") || p.IsIn(board) || p.Known {
			t.Errorf("known is %+v", p)
		}
	}
	s = s.WithPersonal(nil)
	if s.Save().Ignored != nil {
		t.Error("eve is still ignored")
	}
	eve := client.Message{Room: "go", Record: comms.Record{Kind: comms.KindMessage, User: "eve"}}
	s = s.Open("go").Apply(client.Joined{Room: "go"})
	for eve.Seq = 1; eve.Seq <= 9; eve.Seq++ {
		s = s.Apply(eve)
	}
	r := *s.Room("go")
	if r.Scroll = 5; r.Below(s.Personal) != 5 || r.Below(next) != 0 {
		t.Errorf("%d messages are below, %d without eve's", r.Below(s.Personal), r.Below(next))
	}
}

func TestMissingRoomsOmitDuplicatesAndRoomsLeftWhileLoading(t *testing.T) {
	snapshot := []comms.Fact{
		{Key: comms.FactInvited + board, Value: "bob"},
		{Key: comms.FactIgnored + "eve", Value: "yes"},
		{Key: comms.FactRoom + "ada+bob", Value: "yes"},
		{Key: comms.FactRoom + "ada+mia", Value: "yes"},
		{Key: comms.FactRoom + board, Value: "yes"},
	}
	s := State{User: "ada"}.WithReceivedFact(comms.Fact{Key: comms.FactRoom + "ada+bob"}).WithPersonal(snapshot)
	if got, want := new(follow.Follower).Missing(s.Personal.Facts(), s), []string{board, "ada+mia"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
