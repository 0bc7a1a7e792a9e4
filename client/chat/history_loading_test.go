package chat

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestLostRecordsAreDetectedAtTheRightPosition has three cached messages, of which the storage lost two before it
// continued. A page that began at the last one would put the break there.
func TestLostRecordsAreDetectedAtTheRightPosition(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 4
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	page := comms.HistoryPage{Head: 3}
	for seq, user := range []string{"bob", "eve", "eve"} {
		page.Records = append(page.Records, testMessage("go", user, "as it was", uint64(seq+1)).Record)
	}
	a.st = a.st.WithHistory("go", page)
	a.logIn(f.Addr(), "ada", true)
	until("joined", func() bool { return a.st.Current().Joined })
	a.history.fillHole() // as after each frame
	until("all is there", func() bool { return a.st.Current().Has(4) && !a.history.fillingHole["go"] })
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if len(f.Asked) != 1 {
		t.Errorf("asked for %+v, of which any may come first", f.Asked)
	}
	if l := a.st.Current().Lines[1]; l.Kind != state.LineCut || l.After != 1 {
		t.Errorf("behind the first message stands %+v", l)
	}
}

// TestUnreadablePageIsRetriedSlowly covers a damaged record in the storage.
func TestUnreadablePageIsRetriedSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Damage = comms.CodeInternal
		a, until := newOfflineFrontEnd(t, "go", f.Addr())
		a.opts.Dial = f.Dial
		a.logIn(f.Addr(), "ada", true)
		until("in the room", func() bool { return a.st.Current().Joined && !a.history.fillingHole["go"] })
		a.st = room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8))
		a.history.fillHole()
		until("refused", func() bool { return a.st.Notice != "" })
		refused := time.Now()
		until("asked again", func() bool { return !a.history.fillingHole["go"] })
		if pause := time.Since(refused); pause < 10*time.Second {
			t.Errorf("it is asked again after %s", pause)
		}
	})
}

func TestOriginalOfAReplyIsRequestedAgainAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		a, _ := inRooms(t, f, "go")
		a.runFor(time.Second)
		a.st = room(5, 1).Apply(testMessage("go", "bob", comms.Answer{User: "eve", Seq: 2}.Content("yes"), 6))
		a.st = a.st.Update("go", func(r *state.Room) { r.Lines[1].Fields = comms.Answer{User: "eve", Seq: 2}.Fields() })
		a.SetView(View{Room: "go", Lines: 2})
		for _, step := range []struct {
			damage   string
			after    time.Duration
			isLoaded bool
		}{
			{comms.CodeInternal, time.Second, false},
			{"", refusedRetryDelay, false},
			{"", time.Second, true},
		} {
			f.Mu.Lock()
			f.Past, f.Damage = 6, step.damage
			f.Mu.Unlock()
			a.history.loadReplyTargets()
			a.runFor(step.after)
			if _, isLoaded := a.st.Current().MessageOf(2); isLoaded != step.isLoaded {
				t.Fatalf("%+v: the original is loaded: %t", step, isLoaded)
			}
		}
	})
}

func TestCaughtUpNoticeFollowsOnlyLongGaps(t *testing.T) {
	for missing, want := range map[time.Duration]string{time.Second: "", 3 * time.Second: "all missing messages are loaded"} {
		a := newFrontEnd(t, room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8)))
		a.history.reportCaughtUp()
		a.st.Now = a.st.Now.Add(missing)
		if a.history.reportCaughtUp(); a.st.Notice != "" {
			t.Errorf("with a gap: %q", a.st.Notice)
		}
		a.st = a.st.WithHistory("go", comms.HistoryPage{Head: 8, Records: []comms.Record{testMessage("go", "bob", "six", 6).Record, testMessage("go", "bob", "seven", 7).Record}})
		if a.history.reportCaughtUp(); a.st.Notice != want {
			t.Errorf("after %s: %q, want %q", missing, a.st.Notice, want)
		}
	}
}

// TestAGapIsFilledInItsOwnRoom switches rooms before the next frame.
func TestAGapIsFilledInItsOwnRoom(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("connected", func() bool { return a.Session() != nil })
	a.st = room(1, 5).Apply(testMessage("go", "bob", "far ahead", 8)).Apply(client.Joined{Room: "tea"}).Apply(testMessage("tea", "bob", "all of it", 1))
	a.SetView(View{Room: "go", Gap: SeqRange{From: 6, To: 7}})
	a.st = a.st.Open("tea")
	if a.history.fillHole(); a.history.fillingHole["tea"] {
		t.Error("#tea is asked for what #go lacks")
	}
}

// TestEditsOfMentionsAreLoaded covers a room that the user has fully read on another device.
func TestEditsOfMentionsAreLoaded(t *testing.T) {
	f := chattest.Serve(t, "tea", "go")
	f.Past = 500
	a, until := newOfflineFrontEnd(t, "tea", f.Addr())
	shown := comms.HistoryPage{Room: "go", Head: 100, Records: []comms.Record{testMessage("go", "bob", "ada: lunch?", 100).Record}}
	a.st = a.st.Take("go").WithHistory("go", shown).Update("go", func(r *state.Room) {
		r.ReadTo(f.Past)
		r.Visited = true
	})
	a.logIn(f.Addr(), "ada", true)
	until("nothing is missing", func() bool { r := a.st.Room("go"); return r.Has(f.Past) && !r.MissesAfter(100) })
}

// TestSentMessagesAreRecheckedAfterAbsence matters because a deleted message could still be recalled from the input
// history.
func TestSentMessagesAreRecheckedAfterAbsence(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	f.Past = 5000
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	for seq := uint64(1); seq <= 3; seq++ {
		a.st = a.st.Remember(fmt.Sprint("password ", seq)).Apply(testMessage("go", "ada", fmt.Sprint("password ", seq), seq))
	}
	a.logIn(f.Addr(), "ada", true)
	until("it is asked for", func() bool {
		f.Mu.Lock()
		defer f.Mu.Unlock()
		asked := 0
		for _, q := range f.Asked {
			if q.Room == "go" && q.Limit == 1 && q.From == uint64(asked+1) {
				asked++
			}
		}
		return asked == 3
	})
}

// TestOldUnreadMentionIsFound has far more than a page of later messages.
func TestOldUnreadMentionIsFound(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	f.Past = 600
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.st.Highlight = []string{"205"}
	a.st = a.st.Take("tea").Update("tea", func(r *state.Room) {
		r.ReadTo(200)
		r.Visited = true
	})
	a.logIn(f.Addr(), "ada", true)
	until("it is found", func() bool { return a.st.Room("tea").Mentions() == 1 })
	next, _ := a.st.NextUnread()
	if r := a.st.Room("tea"); r.Unread() != 400 || next != "tea" {
		t.Errorf("%d unread, and next is %q", r.Unread(), next)
	}
}

// inBoard returns a front end with an active private room. Both that room and #go have a message number 1.
func inBoard(t *testing.T) *frontEnd {
	a, _ := newOfflineFrontEnd(t, "go", "nowhere:1")
	for _, room := range []string{"go", board} {
		a.st = a.st.Apply(client.Joined{Room: room, Users: []string{"ada", "bob"}, Count: 2}).Open(room)
		a.st = a.st.Apply(testMessage(room, "bob", "the plan for "+a.st.Label(room), 1))
	}
	return a
}

// roomClosures returns the ways in which the active room closes without a key press on this client.
func roomClosures() map[string]func(a *frontEnd) {
	return map[string]func(a *frontEnd){
		"put out": func(a *frontEnd) {
			a.Apply(client.Left{Room: board, Err: &client.RefusedError{Code: comms.CodeNoRoom, Message: "no such room"}})
		},
		"left with another client": func(a *frontEnd) {
			a.st = a.st.Leave(board)
			a.Apply(client.Left{Room: board})
		},
	}
}

// TestLatePageOfLeftRoomIsIgnored matters because the client no longer learns of deletions there.
func TestLatePageOfLeftRoomIsIgnored(t *testing.T) {
	for way, leave := range roomClosures() {
		a := inBoard(t)
		page := comms.HistoryPage{Room: board, Head: 1, Records: []comms.Record{testMessage(board, "bob", "a password", 1).Record}}
		if !a.history.mergePage(board, page) {
			t.Errorf("%s: the page was not taken before", way)
		}
		leave(a)
		if r := a.st.Room(board); a.history.mergePage(board, page) || r != nil && len(r.Lines) > 0 {
			t.Errorf("%s: the room has %+v", way, r)
		}
	}
}

func TestLinesAboveTheViewAreUnloaded(t *testing.T) {
	const loaded = 400
	logIn := func(a *frontEnd) {
		a.RecordInput()
		a.LogIn()
	}
	change := func(do func(*state.Room)) func(*frontEnd) {
		return func(a *frontEnd) { a.st = a.st.Update("go", do) }
	}
	for name, test := range map[string]struct {
		prepare func(*frontEnd)
		want    int
	}{
		"a menu may be open":      {func(a *frontEnd) { a.RecordInput() }, loaded},
		"idle since an input":     {func(a *frontEnd) { a.attention.inputCount = 1 }, historyPage},
		"only logged in":          {logIn, historyPage},
		"in a terminal":           {func(a *frontEnd) { a.opts.Browser = false }, loaded},
		"at the end":              {func(*frontEnd) {}, historyPage},
		"in another room":         {func(a *frontEnd) { a.st = a.st.Open("tea") }, historyPage},
		"a tall view":             {func(a *frontEnd) { a.view.Lines = 200 }, 201},
		"little to gain":          {func(a *frontEnd) { a.view.Lines = loaded - 10 }, loaded},
		"the view is not full":    {func(a *frontEnd) { a.view.HasSpace = true }, loaded},
		"not displayed yet":       {func(a *frontEnd) { a.view.Room = "tea" }, loaded},
		"searching for mentions":  {func(a *frontEnd) { a.history.fillingHole["go"] = true }, loaded},
		"scrolled up":             {change(func(r *state.Room) { r.Scroll = 1 }), loaded},
		"an older page is coming": {change(func(r *state.Room) { r.Loading = true }), loaded},
		"a thread is open":        {func(a *frontEnd) { a.st = a.st.OpenThread(1) }, loaded},
	} {
		a := newFrontEnd(t, room(1, loaded))
		a.SetView(View{Room: "go", Lines: 65})
		a.opts.Browser, a.st.Personal.Known = true, true
		test.prepare(a)
		a.history.unloadAboveView()
		if lines := a.st.Room("go").Lines; len(lines) != test.want || lines[len(lines)-1].Seq != loaded {
			t.Errorf("%s: %d lines are loaded, want the newest %d", name, len(lines), test.want)
		}
	}
}

func TestUnloadingKeepsQuotesMentionsAndUnreadCounts(t *testing.T) {
	a := newFrontEnd(t, room(1, 1).Open("tea"))
	a.opts.Browser, a.st.Personal.Known = true, true
	quoted := comms.Answer{User: "bob", Seq: 1}
	post := func(from, to uint64) {
		for seq := from; seq <= to; seq++ {
			a.st = a.st.Apply(testMessage("go", "bob", "hello", seq))
		}
	}
	a.st = a.st.Apply(testMessage("go", "bob", "@ada look", 2))
	post(3, 299)
	reply := testMessage("go", "eve", quoted.Content("yes"), 300)
	reply.Fields = quoted.Fields()
	a.st = a.st.Apply(reply)
	unread := a.st.Room("go").Unread()

	a.history.unloadAboveView()
	r := a.st.Room("go")
	if r.Has(2) || r.Unread() != unread || r.Mentions() != 1 || len(r.ForYou) != 1 {
		t.Errorf("lines from %d, %d of %d unread, %d mentions", r.Oldest(), r.Unread(), unread, r.Mentions())
	}
	if original, _, _ := r.RepliedTo(*r.Lines[len(r.Lines)-1]); original.Content != "message 1" {
		t.Errorf("the reply quotes %q", original.Content)
	}
	post(301, 500)
	if a.history.unloadAboveView(); len(a.st.Room("go").Answered) > 0 {
		t.Error("the quoted message outlasts the reply")
	}
}
