package state

import (
	"testing"

	"positivity-exchange/comms"
)

// markedFrom returns ada's state after she has marked #go as unread from a message on, and has returned to it.
func markedFrom(t *testing.T, s State, seq uint64) State {
	t.Helper()
	s = s.Acknowledge(loadedSeqs(s))
	mark, ok := s.ReadAll().UnreadFrom(seq)
	if !ok {
		t.Fatalf("#%d cannot be marked as unread", seq)
	}
	s = s.ReadAll().LeaveUnread("go", mark).WithFact(comms.Fact{Key: comms.FactUnread + "go", Value: mark.String()})
	s.OpensAtUnread = true
	return s.Open("tea").Open("go").Update("go", func(r *Room) {
		r.EndUnreadMark()
		r.Resumes = false
	})
}

func TestUnreadMarkAdvancesWithTheReader(t *testing.T) {
	s := stateInRoom("go")
	for seq := uint64(1); seq <= 9; seq++ {
		s = s.Apply(textMessage("go", "bob", "hello", seq))
	}
	s = markedFrom(t, s, 3).Update("go", func(r *Room) { r.ScrollTo(5, 0) })
	if fact, isNew := s.UnreadMarkFact(); isNew {
		t.Errorf("before reading: %v", fact)
	}
	if fact, isNew := s.Shown([]uint64{3, 4, 5}).UnreadMarkFact(); !isNew || fact.Value != "5" {
		t.Errorf("after reading a part: %v, %t", fact, isNew)
	}
	if fact, isNew := s.ReadUpTo(9).UnreadMarkFact(); !isNew || fact.Value != "" {
		t.Errorf("after reading all: %v, %t", fact, isNew)
	}
}

func TestUnreadMarkLastsUntilItsReplyIsDisplayed(t *testing.T) {
	reply := replyMessage("bob", "yes", 2, comms.Answer{User: "ada", Seq: 1})
	reply.Fields = reply.Fields.WithInThread()
	s := markedFrom(t, stateInRoom("go").Apply(textMessage("go", "ada", "lunch?", 1)).Apply(reply), 2)
	if fact, _ := s.UnreadMarkFact(); fact.Value == "" {
		t.Error("opening the room clears the mark")
	}
	if fact, isNew := s.ShownInThread([]uint64{2}).UnreadMarkFact(); !isNew || fact.Value != "" {
		t.Errorf("after reading the thread: %v, %t", fact, isNew)
	}
}

func TestReplyThatIsReadInAMarkedRoomIsShared(t *testing.T) {
	reply := replyMessage("bob", "@ada yes", 3, comms.Answer{User: "bob", Seq: 1})
	reply.Fields = reply.Fields.WithInThread()
	s := stateInRoom("go").Apply(textMessage("go", "bob", "lunch?", 1)).Apply(textMessage("go", "bob", "tea?", 2)).Apply(reply)
	s = markedFrom(t, s.WithFact(comms.Fact{Key: comms.FactRead, Value: "go:3"}), 2)
	seen, _ := s.ShownInThread([]uint64{3}).SeenAheadFact()
	other := s.WithFact(seen)
	if before, after := s.Current().Unchecked(), other.Current().Unchecked(); !before.Overlaps(3, 3) || after.Overlaps(3, 3) {
		t.Errorf("another client asks about %v before %v, and about %v after", before, seen, after)
	}
	if again, isNew := other.Personal.SeenAheadWithout(comms.Marks{"go": {}}); !isNew || again.Value != "" {
		t.Errorf("marking the room as unread again leaves %v", again)
	}
}

func TestMarkingAMessageAsUnreadKeepsEarlierUnreadOnes(t *testing.T) {
	s := stateInRoom("go").Focus(false).Apply(textMessage("go", "bob", "ada: first", 1)).Apply(textMessage("go", "bob", "second", 2))
	if mark, _ := s.UnreadFrom(2); mark.Seen().Overlaps(1, 1) {
		t.Errorf("the position %v covers a message that was never displayed", mark)
	}
}

func loadedSeqs(s State) (seqs []uint64) {
	for _, l := range s.Current().Lines {
		seqs = append(seqs, l.Seq)
	}
	return seqs
}

func TestStoredUnreadIncludesMessagesMarkedFromBeforeTheJoin(t *testing.T) {
	s := State{User: "ada"}.WithPersonal([]comms.Fact{{Key: comms.FactJoined + "go", Value: "1:50"}})
	if got := s.StoredUnread(nil).Rooms[0].Ranges.First(); got != 51 {
		t.Errorf("without a mark, the query begins at %d, want 51", got)
	}
	s = s.WithFact(comms.Fact{Key: comms.FactUnread + "go", Value: comms.Mark{Read: 40}.String()})
	if got := s.StoredUnread(nil).Rooms[0].Ranges.First(); got != 41 {
		t.Errorf("with a mark, the query begins at %d, want 41", got)
	}
}
