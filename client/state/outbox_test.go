package state

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
)

func TestQueuedMessageBecomesStoredOrFailed(t *testing.T) {
	s := stateInRoom("go").Posted(client.Pending{Room: "go", ID: "1", Content: "a"}).Posted(client.Pending{Room: "go", ID: "2", Content: "b"})
	if s.MarkShown(s.Room("go"), s.Room("go").Waiting[0]) != 0 {
		t.Error("a mark flickers")
	}
	s.Now = s.Now.Add(time.Second)
	if s.MarkShown(s.Room("go"), s.Room("go").Waiting[0]) != Queued || !strings.Contains(s.Status(s.Room("go"), 200, false), "2 waiting") {
		t.Error("what waits for a second has no mark")
	}
	m := textMessage("go", "ada", "a", 1)
	m.ID, m.Mine = "1", true
	s = s.Apply(m).Apply(client.SendFailed{Room: "go", ID: "2", Err: errors.New("too long")})
	r := s.Room("go")
	if len(r.Waiting) != 1 || r.Waiting[0].Mark != Failed || r.Waiting[0].Reason != "too long" || r.Lines[0].Mark != Stored {
		t.Errorf("%+v", r)
	}
	s, failed := s.Discard("go")
	if len(failed) != 1 || failed[0].Content != "b" || len(s.Room("go").Waiting) != 0 {
		t.Errorf("discarded %+v", failed)
	}
}

func TestOnlyNewestOwnMessageShowsStoredMark(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 1, 1))
	marks := func(s State) (marks string) {
		r := s.Room("go")
		for _, l := range slices.Concat(r.Lines, Pointers(r.Waiting)) {
			if mark := s.MarkShown(r, *l); mark != 0 {
				marks += string(mark)
			} else {
				marks += " "
			}
		}
		return marks
	}
	for seq := uint64(2); seq <= 3; seq++ {
		m := textMessage("go", "ada", "hi", seq)
		m.Mine = true
		s = s.Apply(m)
	}
	s.Now = s.Now.Add(time.Second)
	if got := marks(s.Apply(textMessage("go", "bob", "hi", 4))); got != "  ✓ " {
		t.Errorf("all stored: %q", got)
	}
	s = s.Posted(client.Pending{Room: "go", ID: "x", Content: "and"})
	s.Now = s.Now.Add(time.Second)
	if got := marks(s); got != "   ○" {
		t.Errorf("one on its way: %q", got)
	}
	if got := marks(s.Apply(client.SendFailed{Room: "go", ID: "x", Err: errors.New("no")})); got != "   !" {
		t.Errorf("it has failed: %q", got)
	}
}

func TestSavedStateRoundTrip(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	s = s.Update("go", func(r *Room) { r.Draft, r.Level = lineedit.NewInput("dra\nft"), NotifyMentions })
	s = s.Posted(client.Pending{Room: "go", ID: "id-1", Content: "unsent"}).Remember("/join tea")
	saved := s.Save()
	back := State{Now: noon}.Restore(saved)
	r := back.Room("go")
	if r.Draft.String() != "dra\nft" || r.Level != NotifyMentions || len(r.Waiting) != 1 || r.Waiting[0].ID != "id-1" || !slices.Equal(back.Inputs(), []string{"/join tea"}) {
		t.Errorf("%+v", r)
	}
	if saved.Active != "go" || !saved.Rooms["tea"].Joined || saved.User != "ada" {
		t.Errorf("%+v", saved)
	}
}

// A rejected message can be resent in a later session.
func TestFailedMessagesSurviveRestart(t *testing.T) {
	s := stateInRoom("go").Posted(client.Pending{Room: "go", ID: "1", Content: "unlucky"}).Apply(client.SendFailed{Room: "go", ID: "1", Err: errors.New("refused")})
	r := State{Now: noon}.Restore(s.Save()).Room("go")
	if len(r.Waiting) != 1 || r.Waiting[0].Mark != Failed || r.Waiting[0].Reason != "refused" {
		t.Errorf("%+v", r.Waiting)
	}
}

// Messages written without a session wait in order.
func TestMessagesQueuedOfflineAreSubmittedOnce(t *testing.T) {
	s := stateInRoom("go").Queue(client.Pending{Room: "go", ID: "1", Content: "a"}).Queue(client.Pending{Room: "go", ID: "2", Content: "b"})
	var ids []string
	for _, l := range s.Room("go").Unposted() {
		ids = append(ids, l.ID)
		s = s.Submitted(client.Pending{Room: "go", ID: l.ID, Seen: 7})
	}
	if !slices.Equal(ids, []string{"1", "2"}) || len(s.Room("go").Unposted()) != 0 || s.Room("go").Waiting[0].Seen != 7 {
		t.Errorf("%v, then %+v", ids, s.Room("go").Waiting)
	}
	s = s.Queue(client.Pending{Room: "go", ID: "3", Content: "c"}).FailUnposted("go", "no such room")
	if w := s.Room("go").Waiting; w[1].Mark != Queued || w[2].Mark != Failed || w[2].Reason != "no such room" {
		t.Errorf("%+v", w)
	}
}

// The room also stops waiting for a shard.
func TestLeavingRoomFailsQueuedMessages(t *testing.T) {
	s := stateInRoom("go").Queue(client.Pending{Room: "go", ID: "1", Content: "a"})
	s = s.Apply(client.RoomLink{Room: "go", State: client.LinkReconnecting}).Apply(client.Left{Room: "go"})
	r := s.Room("go")
	if len(r.Unposted()) != 0 || len(r.Waiting) != 1 || r.Waiting[0].Mark != Failed || r.Link.State != (client.RoomLink{}).State || !r.LinkSince.IsZero() {
		t.Errorf("%+v", r)
	}
}

// This holds after a restart too. Older versions did not save the room of an input, so their inputs appear in every
// room.
func TestInputHistoryIsPerRoom(t *testing.T) {
	s := State{User: "ada", Now: noon}.Restore(Saved{Inputs: []string{"old"}})
	s = s.Open("go").Remember("in go").Open("tea").Remember("in tea").Remember("in tea").Open("go").Remember("in go too")
	for name, s := range map[string]State{"this visit": s, "the next": State{User: "ada", Now: noon}.Restore(s.Save())} {
		if got := s.InputsIn("go"); !slices.Equal(got, []string{"old", "in go", "in go too"}) {
			t.Errorf("%s: #go has %q", name, got)
		}
		if got := s.InputsIn("tea"); !slices.Equal(got, []string{"old", "in tea"}) || len(s.Inputs()) != 4 {
			t.Errorf("%s: #tea has %q, all are %q", name, got, s.Inputs())
		}
	}
	for i := range 2 * maxInputs {
		s = s.Remember(strings.Repeat("x", i+1))
	}
	if len(s.Inputs()) != maxInputs {
		t.Errorf("%d lines are kept", len(s.Inputs()))
	}
}
