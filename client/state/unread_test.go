package state

import (
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// onScreen marks all lines of the active room as displayed.
func (s State) onScreen() State {
	var all []uint64
	for _, l := range s.Current().Lines {
		all = append(all, l.Seq)
	}
	return s.Shown(all)
}

func TestUnreadCountsReachZero(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	for seq := uint64(1); seq <= 5; seq++ {
		s = s.Apply(textMessage("tea", "bob", "hello", seq))
	}
	s = s.Apply(textMessage("tea", "bob", "ada: look", 6))
	if r := s.Room("tea"); r.Unread() != 6 || r.Mentions() != 1 || r.Badge() != "@1" {
		t.Errorf("%+v", r)
	}
	if s.nextUnreadRoom() != "tea" {
		t.Error("the room with a mention is not next")
	}
	s = s.Open("tea").onScreen()
	if r := s.Room("tea"); r.Unread() != 0 || r.Mentions() != 0 || r.Read() != 6 {
		t.Errorf("%+v", r)
	}
	if unread, _, _ := s.Totals(); unread != 0 || s.Previous != "go" {
		t.Errorf("%d unread, previous %q", unread, s.Previous)
	}
	// Without focus, the active room counts unread messages too. Regaining focus marks them as read.
	s = s.Focus(false).Apply(textMessage("tea", "bob", "more", 7))
	if r := s.Room("tea"); r.Unread() != 1 {
		t.Errorf("unread behind one's back: %d", r.Unread())
	}
	s = s.Focus(true)
	if r := s.Room("tea"); r.Unread() != 0 || r.Marker != 6 {
		t.Errorf("after looking: %d unread, marker behind %d", r.Unread(), r.Marker)
	}
	// A muted room has no badge for an ordinary message, and NextUnread skips it.
	s = s.Update("go", func(r *Room) { r.Level = NotifyNone }).Apply(textMessage("go", "bob", "x", 1))
	if s.Room("go").Badge() != "" || s.nextUnreadRoom() != "" {
		t.Errorf("muted: %q, next %q", s.Room("go").Badge(), s.nextUnreadRoom())
	}
}

// This holds although conversations are listed after rooms.
func TestNextUnreadPrefersDirectMessages(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"}).Apply(client.Joined{Room: "ada+bob"})
	s = s.Apply(textMessage("tea", "bob", "hello all", 1)).Apply(textMessage("ada+bob", "bob", "lunch?", 1))
	if got := s.nextUnreadRoom(); got != "ada+bob" {
		t.Errorf("next is %q", got)
	}
	if r := s.Room("ada+bob"); len(r.ForYou) != 1 || r.Badge() != "1" || len(s.Room("tea").ForYou) != 0 {
		t.Errorf("for ada are %+v; the list has %q", r.ForYou, r.Badge())
	}
	s = s.Update("ada+bob", func(r *Room) { r.Level = NotifyNone })
	if got := s.nextUnreadRoom(); got != "tea" {
		t.Errorf("muted, but next is %q", got)
	}
}

// Highlights match whole words, ignore case and apply to missed messages.
func TestHighlightWordsAreMentions(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	s.Highlight = []string{"Übung", "s4", "build failed"}
	for text, want := range map[string]bool{
		"S4 is gone": true, "s42": false, "die ÜBUNG!": true, "the Build failed": true, "failed": false, "ada: hi": true, "": false,
	} {
		if s.Reader().IsMentionedIn(text) != want {
			t.Errorf("%q: %v", text, !want)
		}
	}
	if r := s.Apply(textMessage("tea", "bob", "look at s4", 1)).Room("tea"); r.Mentions() != 1 {
		t.Errorf("as it comes: %d", r.Mentions())
	}
	p := pageOf("tea", 2, 1, 2)
	p.Records[1].Content = "look at s4"
	if r := s.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 2}}).WithHistory("tea", p).Room("tea"); r.Mentions() != 1 {
		t.Errorf("missed: %d", r.Mentions())
	}
}

// The read marks from the previous session apply.
func TestMissedMessagesAreUnread(t *testing.T) {
	s := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", Rooms: map[string]SavedRoom{"go": {Read: 10}, "tea": {Read: 5}}})
	s = s.Open("go").Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 14}}).Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 8}}).Apply(client.Joined{Room: "new", Head: comms.Position{Seq: 90}})
	if r := s.Room("go"); r.Marker != 10 || r.Unread() != 0 || r.Read() != 14 {
		t.Errorf("the open room: marker %d, unread %d, read %d", r.Marker, r.Unread(), r.Read())
	}
	if r := s.Room("tea"); r.Unread() != 3 {
		t.Errorf("another room: %d unread", r.Unread())
	}
	if s = s.Open("tea"); s.Room("tea").Marker != 5 {
		t.Errorf("opened: marker %d", s.Room("tea").Marker)
	}
	if r := s.Room("new"); r.Unread() != 0 || r.Read() != 90 {
		t.Errorf("a first visit: %d unread", r.Unread())
	}
}

// Missed mentions arrive in a history page.
func TestMissedMentionsAreCounted(t *testing.T) {
	s := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", Active: "go", Rooms: map[string]SavedRoom{"go": {Read: 1}, "tea": {Read: 5}}})
	s = s.Open("go").Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 8}})
	p := pageOf("tea", 8, 4, 5, 6, 7, 8)
	p.Records[0].Content, p.Records[3].Content = "@ada long ago", "@ada look"
	s = s.WithHistory("tea", p)
	if r := s.Room("tea"); r.Unread() != 3 || r.Mentions() != 1 || r.Badge() != "@1" {
		t.Errorf("%d unread, %d mentions", r.Unread(), r.Mentions())
	}
}

// A room that reopens at its scroll position hides newer messages, which stay unread until the end is displayed.
func TestRoomIsReadOnlyWhenEndIsVisible(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "one", 1)).Apply(textMessage("go", "bob", "two", 2))
	s = s.Update("go", func(r *Room) { r.Scroll = 1 }).Open("tea").Apply(textMessage("go", "bob", "ada: three", 3))
	for name, s := range map[string]State{"reopened": s.Open("go"), "looked at again": s.Open("go").Focus(false).Focus(true)} {
		if r := s.Room("go"); r.Scroll != 2 || r.Unread() != 1 || r.Mentions() != 1 || r.Read() != 2 || r.Marker != 2 {
			t.Errorf("%s: scroll %d, %d unread, %d mentions, read %d, marker %d", name, r.Scroll, r.Unread(), r.Mentions(), r.Read(), r.Marker)
		}
	}
	s = s.Open("go").Apply(textMessage("go", "bob", "four", 4))
	if s = s.Open(s.nextUnreadRoom()).onScreen(); s.Active != "go" {
		t.Fatalf("next is %q", s.Active)
	}
	if r := s.Room("go"); r.Scroll != 0 || r.Unread() != 0 || r.Mentions() != 0 || r.Read() != 4 || r.Marker != 2 || r.New != 2 {
		t.Errorf("asked for again: scroll %d, %d unread, %d mentions, read %d, marker %d, %d new", r.Scroll, r.Unread(), r.Mentions(), r.Read(), r.Marker, r.New)
	}
}

// Posting to a room that is not visible leaves its unread messages unread, also after a restart.
func TestOwnMessageDoesNotMarkOthersRead(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 5}})
	if s = s.Apply(textMessage("tea", "ada", "hi", 6)); s.Room("tea").Read() != 6 || s.Room("tea").Unread() != 0 {
		t.Errorf("with nothing unread: read %d, %d unread", s.Room("tea").Read(), s.Room("tea").Unread())
	}
	s = s.Apply(textMessage("tea", "bob", "seven", 7)).Apply(textMessage("tea", "ada", "hi", 8))
	if r := s.Room("tea"); r.Unread() != 1 || r.Read() != 6 {
		t.Errorf("%d unread, read %d", r.Unread(), r.Read())
	}
	if r := s.Open("tea").Room("tea"); r.Marker != 6 || r.New != 1 || r.Read() != 8 {
		t.Errorf("opened: marker %d, %d new, read %d", r.Marker, r.New, r.Read())
	}
	back := State{User: "ada", Now: noon}.Restore(s.Save()).Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 8}})
	if r := back.Room("tea"); r.Unread() == 0 {
		t.Error("no unread messages after a restart")
	}
}

// A user who visited the room before its first message has missed all its messages, also after a restart.
func TestVisitToEmptyRoomIsRemembered(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	s = State{User: "ada", Now: noon}.Restore(s.Save()).Open("go")
	s = s.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 3}})
	p := pageOf("tea", 3, 1, 2, 3)
	p.Records[1].Content = "ada: look"
	if r := s.WithHistory("tea", p).Room("tea"); r.Unread() != 3 || r.Mentions() != 1 {
		t.Errorf("%d unread, %d mentions; want 3 and 1", r.Unread(), r.Mentions())
	}
	// A join that never completed is not a visit.
	s = stateInRoom("go").Update("new", func(r *Room) { r.Joining = true })
	s = State{User: "ada", Now: noon}.Restore(s.Save()).Apply(client.Joined{Room: "new", Head: comms.Position{Seq: 90}})
	if r := s.Room("new"); r.Unread() != 0 || r.Read() != 90 {
		t.Errorf("a first visit: %d unread, read %d", r.Unread(), r.Read())
	}
}

func TestNewMessagesDividerCountsLaterArrivals(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 3}}).Apply(textMessage("tea", "bob", "one", 4)).Apply(textMessage("tea", "bob", "two", 5)).Open("tea")
	for seq := uint64(6); seq <= 11; seq++ {
		s = s.Apply(textMessage("tea", "bob", "more", seq))
	}
	if r := s.Room("tea"); r.Marker != 3 || r.New != 8 {
		t.Errorf("%d new behind #%d", r.New, r.Marker)
	}
	// Without a divider, nothing is counted.
	if s = s.Open("go").Open("tea").Apply(textMessage("tea", "bob", "and on", 12)); s.Room("tea").New != 0 {
		t.Errorf("%d new, of which all were seen", s.Room("tea").New)
	}
}

// Cached messages are displayed before the join completes, and only the join reveals what was missed.
func TestLoadingCacheMarksNothingRead(t *testing.T) {
	for name, before := range map[string]func(State) State{
		"joined":           func(s State) State { return s },
		"looked at before": func(s State) State { return s.Focus(false).Focus(true) },
		"opened again":     func(s State) State { return s.Open("tea").Open("go") },
	} {
		s := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", Rooms: map[string]SavedRoom{"go": {Read: 10}}})
		s = before(s.Open("go").WithHistory("go", pageOf("go", 14, 11, 12, 13, 14)))
		s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 14}})
		if r := s.Room("go"); r.Marker != 10 || r.New != 4 || r.Read() != 14 {
			t.Errorf("%s: %d new behind #%d, read %d", name, r.New, r.Marker, r.Read())
		}
	}
}

// A reconnect or an automatic room switch may display messages while the user is away. They stay unread here and on
// the user's other clients.
func TestNothingIsReadWithoutFocus(t *testing.T) {
	away := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", NotesShown: true, Rooms: map[string]SavedRoom{"go": {Read: 10, Place: 1}, "tea": {Place: 2}}})
	joined := client.Joined{Room: "go", Head: comms.Position{Seq: 14}}
	for name, s := range map[string]State{
		"joined": away.Open("go").Focus(false).Apply(joined),
		"opened": away.Open("tea").Focus(false).Apply(joined).Open("go"),
	} {
		if r := s.Room("go"); r.Unread() != 4 || s.Marks()["go"].Read != 10 {
			t.Errorf("%s: %d unread, marks %v", name, r.Unread(), s.Marks())
		}
		if r := s.Focus(true).Room("go"); r.Unread() != 0 || r.Read() != 14 || r.Marker != 10 || r.New != 4 {
			t.Errorf("%s, then looked at: %d unread, read %d, %d new after #%d", name, r.Unread(), r.Read(), r.New, r.Marker)
		}
	}
}

// The history page arrives before the live message.
func TestMessageInPageAndLiveCountsOnce(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 5}})
	p := pageOf("tea", 7, 5, 6)
	p.Records[1].Content = "ada: look"
	s = s.WithHistory("tea", p)
	for seq := uint64(6); seq <= 7; seq++ {
		s = s.Apply(textMessage("tea", "bob", "more", seq))
	}
	if r := s.Room("tea"); r.Unread() != 2 || r.Mentions() != 1 || r.Read() != 5 {
		t.Errorf("%d unread, %d mentions, read %d", r.Unread(), r.Mentions(), r.Read())
	}
	s = s.Focus(false).WithHistory("go", pageOf("go", 1, 1))
	if r := s.Room("go"); r.Unread() != 1 || r.Read() != 0 {
		t.Errorf("behind one's back: %d unread, read %d", r.Unread(), r.Read())
	}
}

// The newest topic may arrive first in a history page. An older topic may arrive later, as the acknowledgement of a
// resend.
func TestNewestTopicWins(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea", Description: "bob's", Head: comms.Position{Seq: 5}})
	topic := func(text string, seq uint64) client.Message {
		m := textMessage("tea", "ada", text, seq)
		m.Kind, m.Mine = comms.KindTopic, true
		return m
	}
	if s = s.Apply(topic("of yesterday", 4)); s.Room("tea").Description != "bob's" {
		t.Errorf("after an answer: %q", s.Room("tea").Description)
	}
	now := topic("new", 6)
	s = s.WithHistory("tea", comms.HistoryPage{Room: "tea", Head: 6, Records: []comms.Record{now.Record}}).Apply(now)
	if s.Room("tea").Description != "new" {
		t.Errorf("after a page: %q", s.Room("tea").Description)
	}
}

// The user posted just before quitting and missed the acknowledgement, or posted from another device. The join counts
// those messages before their author is known.
func TestOwnMessagesAreNotUnread(t *testing.T) {
	own := pageOf("go", 5, 4, 5)
	own.Records[1] = textMessage("go", "ada", "bye", 5).Record
	joined := client.Joined{Room: "go", Head: comms.Position{Seq: 5}}
	back := State{User: "ada", Now: noon}.Restore(Saved{User: "ada", Rooms: map[string]SavedRoom{"go": {Read: 3}}})
	for name, s := range map[string]State{
		"from the disk":          back.WithHistory("go", own).Apply(joined),
		"as a page":              back.Apply(joined).WithHistory("go", own),
		"as the answer, at last": back.Apply(joined).Apply(textMessage("go", "ada", "bye", 5)).WithHistory("go", own),
	} {
		if r := s.Room("go"); r.Unread() != 1 {
			t.Errorf("%s: %d unread, want bob's", name, r.Unread())
		}
		if r := s.Apply(textMessage("go", "ada", "hi", 6)).Apply(textMessage("go", "bob", "hi", 7)).Room("go"); r.Unread() != 2 {
			t.Errorf("%s: %d unread after another of each", name, r.Unread())
		}
	}
	own.Records = own.Records[1:]
	s := back.Update("go", func(r *Room) { r.ReadTo(4) }).Open("go").Apply(joined).WithHistory("go", own)
	if r := s.Room("go"); r.New != 0 || r.Unread() != 0 || r.Read() != 5 {
		t.Errorf("in the open room: %d new, %d unread, read %d", r.New, r.Unread(), r.Read())
	}
}

// When a room opens at its end, the messages and mentions above the screen stay unseen until they are displayed, even
// after a restart or a reply.
func TestOnlyDisplayedMessagesAreSeen(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	for seq := uint64(1); seq <= 60; seq++ {
		text := "news"
		if seq == 5 {
			text = "ada: look"
		}
		s = s.Apply(textMessage("tea", "bob", text, seq))
	}
	s = s.Open("tea")
	for seq := uint64(42); seq <= 60; seq++ {
		s = s.Shown([]uint64{seq})
	}
	check := func(what string, s State, unseen, mentions int, first uint64) {
		t.Helper()
		r := s.Room("tea")
		if r.Unread() != 0 || r.Unseen().Count(1, 100) != unseen || r.Mentions() != mentions {
			t.Errorf("%s: %d unread, unseen %v, %d mentions", what, r.Unread(), r.Unseen(), r.Mentions())
		}
		if s, seq := s.Open("tea").FirstNew(); seq != first || s.Room("tea").New != unseen {
			t.Errorf("%s: the first new one is #%d, of %d", what, seq, s.Room("tea").New)
		}
	}
	check("opened", s, 41, 1, 1)
	if unread, _, _ := s.Totals(); unread != 0 {
		t.Errorf("%d still call for attention", unread)
	}
	check("left and opened again", s.Open("go"), 41, 1, 1)
	check("an answer", s.Apply(textMessage("tea", "ada", "hi", 61)), 41, 1, 1)
	restored := State{User: "ada", Now: noon}.Restore(s.Save())
	restored, q := restored.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 60}}).BeginCheck([]string{"tea"})
	found := comms.RoomUnread{Room: "tea", To: 60, Head: 60, News: q.Rooms[0].Ranges, Items: s.Room("tea").Items()}
	check("a restart", restored.EndCheck(q, comms.UnreadList{Rooms: []comms.RoomUnread{found}}), 41, 1, 1)
	s = s.Shown([]uint64{1, 2, 3, 4, 5})
	check("some were shown", s, 36, 0, 6)
	if s = s.Focus(false).Shown([]uint64{6}); s.Room("tea").Unseen().First() != 6 {
		t.Error("a message was marked as seen without focus")
	}
	if r := s.ReadAll().Room("tea"); len(r.Unseen()) != 0 {
		t.Errorf("all are read but %v", r.Unseen())
	}
}

// Messages arrive, are displayed and are missed in random order.
func TestMessagesStayUnseenUntilDisplayed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
		last := uint64(0)
		unseen := map[uint64]bool{}
		say := func() client.Message {
			last++
			user := rapid.SampledFrom([]string{"ada", "bob"}).Draw(t, "user")
			unseen[last] = user != "ada"
			return textMessage("tea", user, "hello", last)
		}
		t.Repeat(map[string]func(*rapid.T){
			"message": func(*rapid.T) { s = s.Apply(say()) },
			"focus":   func(t *rapid.T) { s = s.Focus(rapid.Bool().Draw(t, "focused")) },
			"open":    func(t *rapid.T) { s = s.Open(rapid.SampledFrom([]string{"go", "tea"}).Draw(t, "room")) },
			"scroll": func(t *rapid.T) {
				s = s.Update("tea", func(r *Room) { r.Scroll = min(rapid.IntRange(0, 9).Draw(t, "lines"), max(0, len(r.Lines)-1)) })
			},
			"show": func(t *rapid.T) {
				first := rapid.Uint64Range(1, 30).Draw(t, "first")
				for seq := first; seq < first+4; seq++ {
					s = s.Shown([]uint64{seq})
					if s.Active == "tea" && !s.Blurred {
						unseen[seq] = false
					}
				}
			},
			"restart": func(t *rapid.T) {
				var missed []comms.Record
				for range rapid.IntRange(0, 3).Draw(t, "missed") {
					missed = append(missed, say().Record)
				}
				lines := s.Room("tea").Records(100)
				s = State{User: "ada", Now: noon}.Restore(s.Save()).Open("go").WithHistory("tea", comms.HistoryPage{Records: lines})
				s = s.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: last}}).WithHistory("tea", comms.HistoryPage{Records: missed, Head: last})
			},
			"": func(t *rapid.T) {
				for seq := uint64(1); seq <= last; seq++ {
					if got := s.Room("tea").Unseen().Overlaps(seq, seq); unseen[seq] && !got {
						t.Fatalf("#%d was never displayed but is not unseen: %v", seq, s.Room("tea").Unseen())
					}
				}
			},
		})
	})
}

func TestReadingSomeMessagesLeavesTheOthersUnread(t *testing.T) {
	s := stateInRoom("go").Focus(false)
	for seq := uint64(1); seq <= 5; seq++ {
		s = s.Apply(textMessage("go", "bob", "ada: look", seq))
	}
	for name, test := range map[string]struct {
		state State
		want  int
	}{
		"up to a message":     {s.ReadUpTo(3), 2},
		"up to none":          {s.ReadUpTo(0), 5},
		"past the newest one": {s.ReadUpTo(9).Apply(textMessage("go", "bob", "ada: look", 6)), 1},
		"in a thread":         {s.ShownInThread([]uint64{2, 5}), 3},
	} {
		if r := test.state.Current(); r.Unread() != test.want || r.Mentions() != test.want {
			t.Errorf("%s: got %d unread and %d mentions, want %d", name, r.Unread(), r.Mentions(), test.want)
		}
	}
}
