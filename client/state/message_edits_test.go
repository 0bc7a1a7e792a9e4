package state

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

// changeRecord returns the record with which user edits or deletes messages.
func changeRecord(user string, fact comms.Fact, seq uint64) client.Message {
	m := textMessage("go", user, "changed something", seq)
	m.Fields = fact.Fields()
	return m
}

// texts returns the text of each message in the active room, followed by its change marker.
func texts(s State) (all []string) {
	for _, l := range s.Current().Lines {
		if l.IsMessage() || l.Fields.Change() != "" {
			all = append(all, l.Content+l.Fields.Change())
		}
	}
	return all
}

func TestEditsAndDeletionsApplyInPlace(t *testing.T) {
	s := stateInRoom("go")
	for i, text := range []string{"one", "ada, two", "three"} {
		s = s.Apply(textMessage("go", "bob", text, uint64(i+1)))
	}
	before := s
	s = s.Apply(changeRecord("bob", comms.ChangeOf(2, "zwei"), 4)).Apply(changeRecord("bob", comms.DeletionOf(1, 3), 5))
	if got, want := texts(s), []string{"(deleted)deleted", "zweiedited", "(deleted)deleted"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if calls := s.Current().ForYou; len(calls) != 1 || calls[0].Content != "zwei" {
		t.Errorf("ada's mentions are %+v", calls)
	}
	if got := texts(before); got[0] != "one" {
		t.Errorf("the state before has %q", got)
	}
}

// Deleted messages occupy one line, whoever sent them and however they were deleted, even if the user was offline.
func TestDeletedSpamCollapsesAndIsNotUnread(t *testing.T) {
	spam := func(seq uint64) client.Message {
		return textMessage("go", []string{"eve", "sue"}[seq%2], "ada: BUY COINS", seq)
	}
	for how, deletions := range map[string][]comms.Fact{
		"at once":    {comms.DeletionOf(2, 3, 4, 5, 6, 7, 8, 9)},
		"one by one": {comms.DeletionOf(2), comms.DeletionOf(3), comms.DeletionOf(4), comms.DeletionOf(5), comms.DeletionOf(6), comms.DeletionOf(7), comms.DeletionOf(8), comms.DeletionOf(9)},
	} {
		s := stateInRoom("go").Apply(textMessage("go", "bob", "tea?", 1)).Open("tea")
		live, all := s, []comms.Record{}
		add := func(m client.Message) { live, all = live.Apply(m), append(all, m.Record) }
		for seq := uint64(2); seq < 10; seq++ {
			add(spam(seq))
		}
		if r := live.Room("go"); r.Unread() != 8 || r.Mentions() != 8 {
			t.Fatalf("before: %d unread, %d mentions", r.Unread(), r.Mentions())
		}
		for i, fact := range deletions {
			add(changeRecord("zoe", fact, uint64(10+i)))
		}
		add(textMessage("go", "bob", "milk?", 30))
		page := comms.HistoryPage{Room: "go", Head: 30}
		for _, rec := range all {
			if rec.Seq < 10 {
				rec = rec.WithText("") // as the shard now stores it
			}
			page.Records = append(page.Records, rec)
		}
		missed := s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 30}})
		missed = missed.WithHistory("go", comms.HistoryPage{Room: "go", Head: 30, Records: page.Records[8:]}) // the newest page arrives first
		for when, s := range map[string]State{"live": live, "from history": missed.WithHistory("go", page)} {
			r := s.Room("go")
			var shown []string
			for i := range r.Lines {
				if l, ok := r.Shown(i); ok {
					shown = append(shown, l.DisplayText())
				}
			}
			if want := []string{"tea?", "zoe deleted 8 messages", "milk?"}; !slices.Equal(shown, want) {
				t.Errorf("%s, %s: shown is %q", how, when, shown)
			}
			if when == "from history" { // the client knows nothing about the unused sequence numbers
				r.Remove(10, 29)
			}
			if r.Unread() != 1 || r.Mentions() != 0 || len(r.ForYou) != 0 {
				t.Errorf("%s, %s: %d unread, %d mentions, %+v", how, when, r.Unread(), r.Mentions(), r.ForYou)
			}
		}
	}
}

// A change is visible only on the message that it affects.
func TestChangeRecordsAreHiddenAndNotUnread(t *testing.T) {
	s := stateInRoom("go").Open("tea")
	for i, user := range []string{"eve", "eve", "eve", "bob"} {
		s = s.Apply(textMessage("go", user, "text", uint64(i+1)))
	}
	changes := []client.Message{
		changeRecord("bob", comms.ChangeOf(4, "edited by bob"), 5),
		changeRecord("bob", comms.DeletionOf(1), 6),
		changeRecord("eve", comms.DeletionOf(2), 7),
		changeRecord("bob", comms.DeletionOf(2, 3), 8),
		changeRecord("bob", comms.DeletionOf(4), 9),
	}
	live := s
	page := comms.HistoryPage{Room: "go", Head: 9}
	for _, m := range changes {
		live = live.Apply(m)
		page.Records = append(page.Records, m.Record)
	}
	missed := s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 9}}).WithHistory("go", page)
	for when, s := range map[string]State{"live": live, "from history": missed} {
		r := s.Room("go")
		var told []string
		for i := range r.Lines {
			if l, shown := r.Shown(i); shown {
				told = append(told, l.DisplayText())
			}
		}
		if want := []string{"4 messages deleted"}; !slices.Equal(told, want) {
			t.Errorf("%s: got %q, want %q", when, told, want)
		}
		if _, _, hole := r.Hole(); r.Unread() != 0 || r.Last != 9 || r.Oldest() != 1 || hole {
			t.Errorf("%s: %d are unread; loaded are %d to %d, with a hole: %v", when, r.Unread(), r.Oldest(), r.Last, hole)
		}
	}
}

// Otherwise the old text could be recalled and would be saved to disk.
func TestInputHistoryForgetsChangedMessages(t *testing.T) {
	s := stateInRoom("go")
	for i, text := range []string{"a password", "tea", "another password"} {
		s = s.Remember(text).Apply(textMessage("go", "ada", text, uint64(i+1)))
	}
	s = s.Remember("/edit a password").Remember("/edit #1 a password")
	page := pageOf("go", 4, 3)
	page.Records[0].User, page.Records[0].ID, page.Records[0].Fields = "ada", "ada3", comms.Fields("").WithChange(comms.ChangeDeleted)
	s = s.Apply(changeRecord("ada", comms.ChangeOf(1, "a word"), 4)).WithHistory("go", page)
	if !slices.Equal(s.Inputs(), []string{"tea"}) {
		t.Errorf("the inputs are %q", s.Inputs())
	}
}

// The message is no longer loaded, or the client was offline when it changed.
func TestInputHistoryForgetsUnloadedChangedMessages(t *testing.T) {
	s := stateInRoom("tea").Apply(client.Joined{Room: "go"}).Open("go").Remember("a password").Apply(textMessage("go", "ada", "a password", 1))
	s = s.Remember("/edit #1 a secret").Apply(changeRecord("ada", comms.ChangeOf(1, "a secret"), 2)).Remember("milk").Apply(textMessage("go", "ada", "milk", 3))
	s = s.Open("tea").Remember("/msg #go a key").Apply(textMessage("go", "ada", "a key", 4)).Remember("in tea")
	for seq := uint64(5); seq < 5+2*maxOther; seq++ {
		s = s.Apply(textMessage("go", "bob", "tea", seq))
	}
	if got, want := s.Inputs(), []string{"/edit #1 a secret", "milk", "/msg #go a key", "in tea"}; s.Room("go").Has(4) || !slices.Equal(got, want) {
		t.Fatalf("before: %q, want %q", got, want)
	}
	again := State{User: "ada", Now: noon}.Restore(s.Save()).Open("tea")
	page := pageOf("go", 4, 4)
	page.Records[0] = page.Records[0].WithText("")
	far := s.Room("go").Last + LargeHole
	for when, c := range map[string]struct {
		s    State
		want []string
	}{
		"deleted":             {s.Apply(changeRecord("ada", comms.DeletionOf(1, 4), far-1)), []string{"milk", "in tea"}},
		"deleted by an owner": {s.Apply(changeRecord("zoe", comms.DeletionOf(1), far-1)), []string{"milk", "/msg #go a key", "in tea"}},
		"edited":              {s.Apply(changeRecord("ada", comms.ChangeOf(3, "cream"), far-1)), []string{"/edit #1 a secret", "/msg #go a key", "in tea"}},
		"after a restart":     {again.Apply(changeRecord("ada", comms.DeletionOf(1), far-1)), []string{"milk", "/msg #go a key", "in tea"}},
		"seen in a page":      {again.WithHistory("go", page), []string{"/edit #1 a secret", "milk", "in tea"}},
		"found out later":     {again.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: far}}).PruneInputs("go", page.Records), []string{"/edit #1 a secret", "milk", "in tea"}},
	} {
		if got := c.s.Inputs(); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", when, got, c.want)
		}
	}
}

func TestEditorCannotRestoreDeletedText(t *testing.T) {
	deletion := changeRecord("ada", comms.DeletionOf(1), 2)
	s := stateInRoom("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Insert("a password").KillLeft().Yank() }).Remember("a password").Apply(textMessage("go", "ada", "a password", 1))
	sent := s.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") }).Apply(deletion)
	for what, in := range map[string]lineedit.Input{
		"undo":                 sent.Current().Draft.Undo(),
		"what was cut":         sent.Edit(lineedit.Input.Yank).Current().Draft,
		"a line that was sent": s.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("tea?").Recall(s.Inputs(), 1) }).Apply(deletion).Current().Draft,
	} {
		if strings.Contains(in.String(), "password") {
			t.Errorf("%s: %q", what, in.String())
		}
	}
}

// This applies whichever room the command was typed in.
func TestInputHistoryForgetsCommandsWithChangedText(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "ada", "a password", 1)).Open("tea")
	for _, typed := range []string{"/msg #go a password", "/msg bob a password", "/query bob a password", "/edit a password", "/msg #go tea", "/list a"} {
		s = s.Remember(typed)
	}
	if s = s.Apply(changeRecord("ada", comms.DeletionOf(1), 2)); !slices.Equal(s.Inputs(), []string{"/msg #go tea", "/list a"}) {
		t.Errorf("the inputs are %q", s.Inputs())
	}
}

// The change may arrive in the message itself or as the record that changed it.
func TestHistoryPagesUpdateLoadedMessages(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 3, 1, 2, 3))
	page := pageOf("go", 9, 2)
	page.Records[0].Content, page.Records[0].Fields = "new", comms.Fields("").WithChange(comms.ChangeEdited)
	page.Records = append(page.Records, changeRecord("bob", comms.DeletionOf(3), 9).Record)
	if got, want := texts(s.WithHistory("go", page)), []string{"old", "newedited", "(deleted)deleted"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The page was read before the messages changed, but arrives afterwards.
func TestStalePagesDoNotRevertChanges(t *testing.T) {
	page := pageOf("go", 3, 1, 2, 3)
	for what, s := range map[string]State{"loaded": stateInRoom("go").WithHistory("go", page), "not loaded": stateInRoom("go")} {
		s = s.Apply(changeRecord("bob", comms.ChangeOf(2, "new"), 4)).Apply(changeRecord("bob", comms.DeletionOf(3), 5)).WithHistory("go", page)
		if got, want := texts(s), []string{"old", "newedited", "(deleted)deleted"}; !slices.Equal(got, want) {
			t.Errorf("%s before: got %q, want %q", what, got, want)
		}
	}
}

// A page reports the deletion, and an earlier edit arrives after it.
func TestDeletedMessagesStayDeleted(t *testing.T) {
	page := pageOf("go", 3, 1)
	page.Records[0] = page.Records[0].WithText("")
	s := stateInRoom("go").WithHistory("go", page).Apply(changeRecord("bob", comms.ChangeOf(1, "new"), 2))
	if got, want := texts(s), []string{"(deleted)deleted"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The client may have missed deletions, so it drops the room's messages and its entries in the list of mentions.
func TestPossiblyDeletedMessagesAreDropped(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "ada: a password", 1))
	for when, e := range map[string]client.Event{
		"after the user has left": client.Left{Room: "go"},
		"after a long absence":    client.Joined{Room: "go", Head: comms.Position{Seq: 1 + LargeHole}},
	} {
		if r := s.Apply(e).Room("go"); len(r.Lines)+len(r.ForYou) > 0 {
			t.Errorf("%s: %+v, %+v", when, r.Lines, r.ForYou)
		}
	}
}

// A draft /edit command contains the message's old text.
func TestEditDraftForgetsChangedText(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "ada", "a password", 1)).Edit(func(in lineedit.Input) lineedit.Input { return in.Set("tea?") })
	for typed, want := range map[string]string{"/edit #1 a password": "/edit #1 ", "/edit #1 a word": "/edit #1 a word", "a password": "a password"} {
		draft := s.Edit(func(in lineedit.Input) lineedit.Input { return in.Command(typed) }).Apply(changeRecord("ada", comms.DeletionOf(1), 2)).Current().Draft
		if got := draft.String(); got != want || draft.Aside() != "tea?" || draft.Undo().String() != "tea?" {
			t.Errorf("%s becomes %q, want %q; undo makes it %q", typed, got, want, draft.Undo().String())
		}
	}
}

// The missing records may have edited or deleted them.
func TestLinesOlderThanALargeHoleAreDropped(t *testing.T) {
	for missing, want := range map[uint64]int{LargeHole - 1: 3, LargeHole: 0} {
		s := State{User: "ada", Now: noon}.Open("go").WithHistory("go", pageOf("go", 3, 1, 2, 3))
		s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 3 + missing, Epoch: 1}})
		if got := len(s.Current().Lines); got != want {
			t.Errorf("%d records are missing: %d lines, want %d", missing, got, want)
		}
	}
}
