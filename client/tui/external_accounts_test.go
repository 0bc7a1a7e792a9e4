package tui

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// externalPriya implements people.Directory.
type externalPriya bool

func (is externalPriya) People(context.Context, comms.ListPeople) (comms.PeopleList, error) {
	return comms.PeopleList{People: []comms.Profile{{User: "u1", Name: "Priya Sharma", External: bool(is)}}}, nil
}

func TestExternalMarkAndNoticeFollowTheProfile(t *testing.T) {
	for _, width := range []int{50, 80, 160} {
		a, expect := newColleaguesApp(t, width)
		for _, isExternal := range []bool{true, false} {
			if _, err := a.st.Profiles.Fetch(t.Context(), externalPriya(isExternal), "u1"); err != nil {
				t.Fatal(err)
			}
			if isExternal {
				expect("[external] see", "External users read this room: Priya Sharma")
				continue
			}
			expect()
			if screen := dump(a.screen.(tcell.SimulationScreen)); strings.Contains(strings.ToLower(screen), "ext") {
				t.Errorf("a promoted user is still marked:\n%s", screen)
			}
		}
	}
}

// becomeExternal applies a demotion to a client whose public rooms have already been closed by their shards.
func (a *app) becomeExternal() {
	for _, r := range a.st.Rooms {
		a.st = a.st.Update(r.Name, func(r *state.Room) { r.Joined = r.Joined && comms.IsPrivate(r.Name) })
	}
	a.chat.Apply(client.ServerChanged{Server: comms.ServerInfo{Private: true, External: true}})
}

func TestDemotionKeepsTextAndOpensNoPublicRoom(t *testing.T) {
	a := inBoard(t)
	a.chat.Open("go")
	a.insert("half a thought")
	a.becomeExternal()
	a.chat.Apply(testMessage("go", "bob", "late", 2))
	a.chat.Run("/join general", a)
	if len(a.st.Rooms) != 1 || a.st.Active != board {
		t.Errorf("got %d rooms with %q active, want only %q", len(a.st.Rooms), a.st.Active, board)
	}
	if want := []pending.NotSent{{For: "#go", Line: "half a thought"}}; !slices.Equal(a.st.Pending.NotSent(), want) {
		t.Errorf("got the unsent text %v, want %v", a.st.Pending.NotSent(), want)
	}
}

func TestRestoreAfterDemotionKeepsText(t *testing.T) {
	saved := state.Saved{Active: "go", Rooms: map[string]state.SavedRoom{"go": {Joined: true, Draft: "a draft"}}}
	login := state.Login{LoggedIn: true, Server: comms.ServerInfo{External: true}}
	st := state.State{Login: login}.Restore(saved)
	if len(st.Rooms) != 0 || len(st.Pending.NotSent()) != 1 {
		t.Errorf("got %d rooms and the unsent text %v, want no room and the draft", len(st.Rooms), st.Pending.NotSent())
	}
	if next := (state.State{}).Restore(st.Save()); next.MayOpen(state.General) {
		t.Error("the next start can open a public room before its login")
	}
}

func TestRejectionBeforeTheDemotionIsSilent(t *testing.T) {
	a := inBoard(t)
	a.st.Server.Private = true
	a.chat.Apply(client.Left{Room: "go", Err: &client.RefusedError{Code: comms.CodeNoRoom, Reason: comms.ReasonExternal}})
	if a.st.Notice != "" {
		t.Errorf("got the notice %q, want none", a.st.Notice)
	}
}

func TestExternalUserIsOfferedOnlyUsableCommands(t *testing.T) {
	a := inBoard(t)
	a.becomeExternal()
	a.st.Server.SendsEmail = true
	help := buildHelpEntries(&a.st, a.keys)
	for _, c := range syntax.Commands() {
		name := "/" + c.Name
		isInHelp := slices.ContainsFunc(help, func(e helpEntry) bool { return e.name == name })
		_, completions := command.Completions(a.st, name)
		if isCompleted := slices.Contains(completions, name+" "); isInHelp != c.External || isCompleted != c.External {
			t.Errorf("%s: in help %t, completed %t, want %t", name, isInHelp, isCompleted, c.External)
		}
	}
	a.chat.Run("/create plans", a)
	if want := "/create is not available to external accounts"; a.st.Notice != want {
		t.Errorf("got the notice %q, want %q", a.st.Notice, want)
	}
}

// TestEveryInputWorksWithoutRoom covers the only state in which the chat page has no active room.
func TestEveryInputWorksWithoutRoom(t *testing.T) {
	inputs := map[string]func(*app){"text": func(a *app) { a.chat.Run("hello", a) }}
	for _, act := range actions() {
		if act.name != "suspend" && act.name != "editor" { // These act on the test's process.
			inputs[act.name] = act.run
		}
	}
	for _, c := range syntax.Commands() {
		for _, args := range []string{"", " general", " #general hello"} {
			inputs["/"+c.Name+args] = func(a *app) { a.chat.Run("/"+c.Name+args, a) }
		}
	}
	for name, input := range inputs {
		t.Run(name, func(t *testing.T) {
			a, _ := newOfflineApp(t, "go", "nowhere:1")
			a.becomeExternal()
			input(a)
			a.drawAndMaintain()
			for _, r := range a.st.Rooms {
				if !comms.IsPrivate(r.Name) {
					t.Errorf("the state has the public room %q", r.Name)
				}
			}
		})
	}
}

func (a *app) setAudience(room string, audience comms.Audience) {
	a.chat.Apply(client.FactTold{Room: room, Fact: audience.Fact()})
}

func TestRoomWithOutsidersIsMarkedWhereItIsChosen(t *testing.T) {
	a := inBoard(t)
	a.chat.Open("go")
	a.setAudience(board, comms.Audience{External: "cara"})
	a.drawAndMaintain()
	if screen := dump(a.screen.(tcell.SimulationScreen)); strings.Count(screen, "◆") != 1 {
		t.Errorf("the room list must mark one room:\n%s", screen)
	}
	offline := state.State{}.Restore(a.st.Save())
	if got := (command.Resolver{State: offline}).Resolve("/dm #board hi", pending.Sight{}).Does; got != "Post in #board [external]" {
		t.Errorf("got the description %q, want the mark", got)
	}
	for _, choice := range command.Choices(offline) {
		if strings.Contains(choice.About, "[external]") != (choice.Room == board) {
			t.Errorf("the finder has %+v", choice)
		}
	}
}

func TestCompletionOmitsTheClientsOfOtherRooms(t *testing.T) {
	const other = "globex~k3f9q2x7"
	a := inBoard(t)
	a.st = a.st.Apply(client.Joined{Room: other, Users: []string{"zack", "zara", "zoe"}, Audience: comms.Audience{External: "zack zara"}})
	a.setAudience(board, comms.Audience{External: "zara"})
	for typed, want := range map[string]string{"hi @z": "@zara @zoe ", "/invite @zac": "zack"} {
		_, list := command.Completions(a.st, typed)
		if got := strings.Join(list, ""); !strings.Contains(got, want) || len(list) != len(strings.Fields(want)) {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}
