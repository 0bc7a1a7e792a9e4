package chat

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestCommandsActOnTheNamedOrActiveRoom(t *testing.T) {
	a, until := inRooms(t, chattest.Serve(t, "go", "tea"), "go", "tea")
	a.typed("/where #go\n")
	until("told where #go is", func() bool { return a.hasLocalLine("tea", "#go is served by ") })
	a.typed("/where\n")
	until("told where #tea is", func() bool { return a.hasLocalLine("tea", "#tea is served by ") })
	for line, want := range map[string]string{"/names go\n": "go", "/names\n": "tea"} {
		a.typed(line)
		until("the users of #"+want+" are listed", func() bool { return a.st.List.Room == want })
	}
	for _, line := range []string{"/part nowhere\n", "/names #nowhere\n"} {
		a.typed(line)
		until(line, func() bool { return a.st.Notice == "you are not in #nowhere" })
		a.edit(lineedit.Input.KillLeft)
	}
	a.typed("/part #go\n")
	until("#go is left", func() bool { return a.st.Room("go").Place == 0 })
	if a.st.Active != "tea" || !a.st.Room("tea").Joined {
		t.Errorf("then in #%s, #tea joined: %v", a.st.Active, a.st.Room("tea").Joined)
	}
}

func TestRejectedCreateFailsAndCanBeRecalled(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, _ := inRooms(t, f, "go")
	for line, notice := range map[string]string{
		"/create Foo all about it":                     `"Foo" is not a valid room name; use 1 to 64 characters: a-z, 0-9 and '-'; or use /create "TITLE"`,
		"/create foo " + strings.Repeat("about ", 400): comms.CheckDescription(strings.TrimSpace(strings.Repeat("about ", 400))).Error(),
	} {
		a.edit(func(in lineedit.Input) lineedit.Input { return in.Set(line) })
		a.typed("\n")
		if got := a.st.InputsIn("go"); !slices.Contains(got, line) || a.st.Pending.Destination().Failure != notice {
			t.Errorf("the history is %q, the failure %q", got, a.st.Pending.Destination().Failure)
		}
	}
}

// TestRetryKeepsIDOfPossiblyStoredMessage also checks the order, and a restart. With a new ID the message could be
// stored twice.
func TestRetryKeepsIDOfPossiblyStoredMessage(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := inRooms(t, f, "go")
	for id, code := range map[string]string{"lost.1": comms.CodeUnknownFate, "not.2": comms.CodeNotJoined} {
		a.st = a.st.Queue(client.Pending{Room: "go", ID: id, Content: "hello"})
		a.Apply(client.SendFailed{Room: "go", ID: id, Err: &client.RefusedError{Code: code, Message: "the room was left"}})
	}
	saved := a.st.Save()
	a.st = a.st.Update("go", func(r *state.Room) { r.Waiting = nil }).Restore(saved)
	a.typed("/retry\n")
	until("both are said", func() bool { return len(f.Texts()) == 2 && len(a.st.Current().Waiting) == 0 })
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for _, m := range f.Said {
		if m.Again != (m.ID == "lost.1") || m.ID == "not.2" {
			t.Errorf("said: %+v", m)
		}
	}
	if f.Said[0].ID != "lost.1" && f.Said[1].ID != "lost.1" {
		t.Errorf("said anew: %+v", f.Said)
	}
}

// TestRefusedTopicIsShown also checks the reason, and that the topic can be retried.
func TestRefusedTopicIsShown(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("in the room", func() bool { return a.st.Current().Joined })
	a.typed("/topic refuse me once\n")
	until("refused", func() bool { w := a.st.Current().Waiting; return len(w) == 1 && w[0].Reason == "not this one" })
	a.typed("/retry\n")
	until("set", func() bool { r := a.st.Current(); return r.Description == "refuse me once" && len(r.Waiting) == 0 })
}

func TestCommandWithoutAConnectionGoesToTheHistory(t *testing.T) {
	a, _ := newOfflineFrontEnd(t, "go", "nowhere:1")
	a.typed("/title All about it\n")
	if got := a.st.Inputs(); !a.st.Draft().Empty() || !slices.Contains(got, "/title All about it") || a.st.Notice != "/title requires a connection; try again after reconnecting" {
		t.Errorf("the line is %q, the notice %q", got, a.st.Notice)
	}
}

func TestClaimRejectsAnotherName(t *testing.T) {
	a, _ := newOfflineFrontEnd(t, "go", "nowhere:1")
	for typed, want := range map[string]string{"/claim bob": "/connect to log in as bob", "/claim": noConnection, "/claim @Ada": noConnection} {
		a.typed(typed + "\n")
		if !strings.Contains(a.st.Notice, want) {
			t.Errorf("%s: %q", typed, a.st.Notice)
		}
		a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	}
}

// TestCreateOpensExistingRoom covers a room that this client did not know.
func TestCreateOpensExistingRoom(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("in the first room", func() bool { return a.st.Room("go").Joined })
	a.typed("/create tea\n")
	until("in the second one", func() bool { return a.st.Active == "tea" && a.st.Current().Joined })
	if a.st.Notice == "" {
		t.Error("nothing says that it was there")
	}
}

// TestRejectedEditReturnsToTheInputLine matters because its text exists nowhere else.
func TestRejectedEditReturnsToTheInputLine(t *testing.T) {
	a := newFrontEnd(t, chatState())
	steps := strings.Repeat("another step of the long log is done\n", 5500) + "the end"
	edit := comms.ChangeOf(4, steps)
	if (&commands{Controller: a.Controller}).restoreRejectedEdit("general", edit); a.st.Current().Draft.String() != "/edit #4 "+steps {
		t.Errorf("the line has %.50q", a.st.Current().Draft.String())
	}
	a.edit(func(in lineedit.Input) lineedit.Input { return in.Set("something else") })
	if (&commands{Controller: a.Controller}).restoreRejectedEdit("general", edit); a.st.Current().Draft.String() != "something else" {
		t.Errorf("what was written since became %.50q", a.st.Current().Draft.String())
	}
	a.edit(func(in lineedit.Input) lineedit.Input { return in.Set(steps + steps) })
	a.typed("\n")
	if a.st.Current().Draft.String() != steps+steps || !strings.Contains(a.st.Notice, "limit 256 KiB") {
		t.Errorf("of a text that is too long, %d bytes stay; %q", len(a.st.Current().Draft.String()), a.st.Notice)
	}
}
