package tui

import (
	"context"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// namedColleagues implements people.Directory.
type namedColleagues struct{}

func (namedColleagues) People(context.Context, comms.ListPeople) (comms.PeopleList, error) {
	return comms.PeopleList{People: []comms.Profile{
		{User: "u1", Name: "Priya Sharma"}, {User: "l1", Name: "Lena Meyer"}, {User: "l2", Name: "Lena Park"},
		{User: "n1", Name: "Noor"}, {User: "n2", Name: "Noor"},
	}}, nil
}

// newColleaguesApp returns ada's client in a private room, with a message from each of some colleagues and a guest.
func newColleaguesApp(t *testing.T, width int) (a *app, expect func(texts ...string)) {
	const room = "board~k3f9q2x7"
	st := state.State{Page: state.PageChat, User: "ada"}.Open(room)
	st = st.Apply(client.Joined{Room: room, Users: []string{"ada", "u1"}, Count: 2})
	for i, user := range []string{"u1", "n2", "l1"} {
		m := testMessage(room, user, "see #board~k3f9q2x7/1", uint64(i+1))
		m.Own = user != "l1"
		st = st.Apply(m)
	}
	a, screen := newTestApp(t, width, 24, st)
	t.Cleanup(screen.Fini)
	a.st.Profiles = &people.Cache{}
	if _, err := a.st.Profiles.Search(t.Context(), namedColleagues{}, ""); err != nil {
		t.Fatal(err)
	}
	return a, func(texts ...string) {
		t.Helper()
		a.draw()
		for _, text := range texts {
			if !strings.Contains(dump(screen), text) {
				t.Errorf("the screen lacks %q:\n%s", text, dump(screen))
			}
		}
	}
}

func TestDisplayNamesAtEightyColumns(t *testing.T) {
	a, expect := newColleaguesApp(t, 80)
	for room, other := range map[string]string{"group~aaaaaaaa": "l1", "group~bbbbbbbb": "l2"} {
		a.st = a.st.Apply(client.Joined{Room: room}).WithMembers(room, []string{"ada", other, "u1"})
	}
	expect(" Priya see", " n2 see", " l1 see", " Priya +1 ", " Lena P…+1 ")
	a.st = a.st.Apply(client.Joined{Room: "ada+u1"}).Open("ada+u1")
	a.st = a.st.Update("ada+u1", func(r *state.Room) { r.Level = state.NotifyMentions })
	expect("Priya Sharma @u1", "mentions only")
}

func TestPermalinkKeepsItsServer(t *testing.T) {
	const link = "https://other.example/#news/3"
	a, _ := newColleaguesApp(t, 80)
	a.applySessionEvent(testMessage(a.st.Active, "u1", "see ("+link+")", 4))
	if l, _ := a.st.Current().MessageOf(4); permalinkIn(l) != link {
		t.Errorf("got the link %q, want %q", permalinkIn(l), link)
	}
}

func TestWideScreenListsMembersAndShowsAThreadBesideItsRoom(t *testing.T) {
	a, expect := newColleaguesApp(t, 160)
	a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.Readers = state.Names{"ada", "l2", "u1"} })
	expect("Priya Sharma see", "n2 (Noor) see", "not here", "│ Lena Park")

	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	expect("Alt-J follows the link")
	if pressAlt(a, 'j'); a.st.Chosen != 1 {
		t.Errorf("the link has selected message %d, want 1", a.st.Chosen)
	}

	pressAlt(a, 't')
	expect("│ Thread", "   ada ▸")
	a.applySessionEvent(testMessage(a.st.Active, "u1", "beside the thread", 4))
	expect("beside the thread")
	if n := a.st.Current().Unread(); n != 0 {
		t.Errorf("%d displayed messages are unread", n)
	}
}

func TestReadOnlyRoomShowsTheReasonAndKeepsTheDraft(t *testing.T) {
	a, expect := newColleaguesApp(t, 80)
	a.st = a.st.Update(a.st.Active, func(r *state.Room) {
		r.SetTitle("取締役会")
		r.Posting.Refusal = "the room is archived"
	})
	expect("] #board", "\n the room is archived")
	a.typed("hello\n")
	expect("ada ▸ hello", "not sent: the room is archived")
}

func TestTabMatchesDisplayNamesAfterUsernames(t *testing.T) {
	a, _ := newColleaguesApp(t, 80)
	a.applySessionEvent(client.Presence{Room: a.st.Active, Joined: []string{"pru"}})
	for text, wanted := range map[string][]string{"Pr": {"pru: ", "u1: "}, "ask sharm": {"ask u1 "}} {
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(text) })
		for _, want := range wanted {
			if press(a, tcell.KeyTab); a.st.Draft().String() != want {
				t.Errorf("%q and Tab: got %q, want %q", text, a.st.Draft().String(), want)
			}
		}
	}
}
