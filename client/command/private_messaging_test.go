package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/people"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// recordingProgram is a Program that records its notices, the rooms that it opens and the users that it invites.
type recordingProgram struct {
	Program
	t   *testing.T
	st  state.State
	did string

	directory people.Directory
}

func (p *recordingProgram) Directory() people.Directory { return p.directory }

func (p *recordingProgram) Write(record client.Pending) bool {
	p.did += fmt.Sprintf(" writes %q to %s", record.Content, record.Room)
	return true
}

func (p *recordingProgram) SetFact(_ string, fact comms.Fact, _ string, then ...comms.Fact) {
	p.did += fmt.Sprintf(" sets %s and %d more", fact.Key, len(then))
}

func (p *recordingProgram) State() state.State { return p.st }

func (p *recordingProgram) Now() time.Time { return time.Time{} }

func (p *recordingProgram) ClockLayout() string { return "15:04" }

func (p *recordingProgram) Has(syntax.Need, string) bool { return true }

func (p *recordingProgram) Say(text string, args ...any) {
	p.did += " says " + fmt.Sprintf(text, args...)
}

func (p *recordingProgram) Open(room string) bool { p.did += " opens " + room; return true }

func (p *recordingProgram) StartGroup(members []string, first client.Pending) bool {
	p.did += fmt.Sprintf(" starts %s with %q", members, first.Content)
	return true
}

// Query runs a request on a new server, and records the invitations that the server receives.
func (p *recordingProgram) Query(_ QueryOptions, request Request) {
	server := chattest.Serve(p.t)
	if lines, err := request(server.Session(p.t)); err != nil {
		p.Say("%v", err)
	} else if lines != nil {
		p.Say("%s", strings.Join(lines(p.st), "\n"))
	}
	server.Mu.Lock()
	defer server.Mu.Unlock()
	for _, fact := range server.Facts {
		if fact.Key == comms.FactInvited+board {
			p.did += " invites " + strings.TrimPrefix(fact.Room, comms.PersonalRoom(""))
		}
	}
}

// A public room of the same name takes precedence if the user has joined it.
func TestCommandsAcceptPrivateRoomDisplayName(t *testing.T) {
	const blocked = chattest.BlockedUser + " cannot read messages, because the account is blocked or deleted"
	s := state.State{User: "ada"}.Apply(client.Joined{Room: board}).Open(board)
	for _, c := range []struct {
		typed, want string
		st          state.State
	}{
		{"/join board", " opens " + board, s},
		{"/join #board", " opens " + board, s},
		{"/join boar", " opens boar", s},
		{"/join board", " opens board", s.Apply(client.Joined{Room: "board"})},
		{"/invite bob @mia,eve", " invites bob invites mia invites eve", s},
		{"/invite bob Mia!", ` says "Mia!" is not a valid username; use 1 to 32 characters: a-z, 0-9 and '-'`, s},
		{"/invite blocked-user", " says " + blocked + " invites blocked-user", s},
		{"/invite bob blocked-user", " says not everyone was added: " + blocked, s.Apply(client.Joined{Room: "go"}).Open("go")},
		{"/ban", " says /ban requires a username", s},
		{"/ban bob", " says direct messages have no moderation; to block this user, use /ignore bob", s.Apply(client.Joined{Room: "ada+bob"}).Open("ada+bob")},
		{"/invite", " says usage: /invite NAME ... [#ROOM]", s},
		{"/invite @eve #board~k3f9q2x7", " says added eve to the private room #board invites eve", s.Open("go")},
		{"/invite @eve #board", " says adding users to a private room requires its full name, #board~k3f9q2x7", s.Open("go")},
		{"/invite @eve #tea", " says you are not in #tea", s},
	} {
		p := &recordingProgram{t: t, st: c.st}
		if Run(p, c.typed); p.did != c.want {
			t.Errorf("%s:%s, not%s", c.typed, p.did, c.want)
		}
	}
}

// Anyone can create a room with the same title. The typed name resolves to the room that the user has joined, and the
// private room is labelled with its full name.
func TestRoomCannotImpersonatePrivateRoom(t *testing.T) {
	const another = "board~zzzzzzzz"
	s := state.State{User: "ada"}.Apply(client.Joined{Room: board}).Apply(client.Joined{Room: "go"}).Open("go")
	listed := s.WithRooms([]comms.Room{{Name: "board"}})
	left := listed.Leave(board)
	invited := s.Update(another, func(*state.Room) {})
	for name, c := range map[string]struct {
		st           state.State
		means, label string
	}{
		"alone":                            {s, board, "#board"},
		"beside a public one":              {listed, board, "#" + board},
		"left, beside a public one":        {left, "board", "#" + board},
		"beside another private one":       {invited, board, "#" + board},
		"beside a public one that is hers": {listed.Apply(client.Joined{Room: "board"}), "board", "#" + board},
	} {
		p := &recordingProgram{t: t, st: c.st}
		if Run(p, "/join #board"); p.did != " opens "+c.means || c.st.Label(board) != c.label {
			t.Errorf("%s: /join #board%s, not %s; the private one is %s, not %s", name, p.did, c.means, c.st.Label(board), c.label)
		}
	}
	if listed.Label("board") != "#board" || invited.Label(another) != "#"+another || s.Label(another) != "#"+another {
		t.Errorf("the others are %s and %s, before it is known %s", listed.Label("board"), invited.Label(another), s.Label(another))
	}
}

// The palette still finds the room by the name that a user would type.
func TestPrivateRoomIsShownInBrackets(t *testing.T) {
	s := state.State{User: "ada"}.Apply(client.Joined{Room: board}).Apply(client.Joined{Room: "go"}).Apply(client.Joined{Room: "ada+bob"})
	for room, want := range map[string]string{board: "[board]", "go": "#go", "ada+bob": "bob"} {
		if got := s.DisplayName(room); got != want {
			t.Errorf("%s is displayed as %s, want %s", room, got, want)
		}
	}
	for _, query := range []string{"boa", "#bo", "#board"} {
		s.Palette.Query = lineedit.NewInput(query)
		if found := Choices(s); len(found) == 0 || found[0].Name != "[board]" || found[0].Room != board || !slices.Contains(found[0].Marks, strings.Index("[board]", "o")) {
			t.Errorf("%q finds %+v", query, found)
		}
	}
}

func TestNamesInCommandsIgnoreCase(t *testing.T) {
	s := state.State{User: "ada"}.Apply(client.Joined{Room: board}).Open(board)
	for typed, want := range map[string]string{
		"/join Rust":            " opens rust",
		"/join #Board":          " opens " + board,
		"/msg Bob":              " opens ada+bob",
		"/msg @Bob":             " opens ada+bob",
		"/msg #Rust hello":      " says you are not in #rust: /join it first",
		"/invite Bob, Mia":      " invites bob invites mia",
		"/msg Mr.Bob are you?":  " says usage: /dm NAME [TEXT], /dm NAME,NAME [TEXT] or /dm #ROOM TEXT",
		"/msg ADA to myself ;)": ` starts [ada] with "to myself ;)"`,
	} {
		p := &recordingProgram{t: t, st: s}
		if Run(p, typed); p.did != want {
			t.Errorf("%s:%s, not%s", typed, p.did, want)
		}
	}
}

func TestDirectMessageToSeveralUsers(t *testing.T) {
	const known = "group~k3f9q2x7"
	s := state.State{User: "ada"}.WithMembers(known, []string{"ada", "bob", "cy"}).Open(known)
	for typed, want := range map[string]string{
		"/dm cy,@Bob":           " opens " + known,
		"/dm bob,ada,cy,bob":    " opens " + known,
		"/dm ada,bob":           " opens ada+bob",
		"/dm di,bob hi, all":    ` starts [ada bob di] with "hi, all"`,
		"/dm bob, how are you?": " says usage: /dm NAME [TEXT], /dm NAME,NAME [TEXT] or /dm #ROOM TEXT",
		"/dm b,c,d,e,f,g,h,i,j": " says a group has 3 to 9 members, including you; create a private room for more",
		"/invite di":            " says cannot add users to a conversation; /dm bob,cy,di starts a group",
	} {
		p := &recordingProgram{t: t, st: s}
		if Run(p, typed); p.did != want {
			t.Errorf("%s:%s, not%s", typed, p.did, want)
		}
	}
}

// namedAccounts implements people.Directory. It maps usernames to display names. The user gone is blocked.
type namedAccounts map[string]string

func (d namedAccounts) People(_ context.Context, q comms.ListPeople) (list comms.PeopleList, _ error) {
	for user, name := range d {
		if slices.Contains(q.Users, user) || q.Users == nil && displayname.NewQuery(q.Query).Matches(user, name) {
			list.People = append(list.People, comms.Profile{User: user, Name: name})
		}
	}
	if slices.Contains(q.Users, "gone") {
		list.Inactive = []string{"gone"}
	}
	return list, nil
}

func TestScriptsAcceptDisplayNames(t *testing.T) {
	accounts := namedAccounts{
		"ps": "Priya Sharma", "mia": "", "mw": "Mia Wong", "l1": "Lena Meyer", "l2": "Lena Park", "jg": "José García",
		"eve": "", "e2": "eve 1h", "e3": "Guest", "tom": "Tom Hill", "gg": "Gone Girl",
		"m1": "Mary Jane", "m2": "Mary Jane Watson",
	}
	public := state.State{User: "ada"}.Apply(client.Joined{Room: board, Users: []string{"guest"}}).Open(board)
	private := public
	private.Server.Private = true
	const ambiguous = " says not sent: the name is ambiguous; use @ and a username: "
	for _, c := range []struct {
		st          state.State
		typed, want string
	}{
		{private, "/dm Priya sharma hi", ` writes "hi" to ada+ps`},
		{private, "/dm Priya,tom hi", ` starts [ada ps tom] with "hi"`},
		{private, "/dm Priya Shah hi", " says not sent: Priya is not a known username; did you mean @ps (Priya Sharma)?"},
		{private, "/invite Priya Wong", " says Priya is not a known username; did you mean @ps (Priya Sharma)?"},
		{private, "/invite Priya, Wong", " invites ps invites mw"},
		{private, "/dm Tom Hill hi", ` writes "hi" to ada+tom`},
		{private, "/dm Lena  park,Jose garcia hi", ` starts [ada jg l2] with "hi"`},
		{private, "/dm Gone hi", ` writes "hi" to ada+gone`},
		{private, "/dm mia wong hi", ` writes "wong hi" to ada+mia`},
		{private, "/dm priya hi", ` writes "hi" to ada+priya`},
		{private, "/dm Priya Sharma hi", ` writes "hi" to ada+ps`},
		{private, "/dm mia hi", ` writes "hi" to ada+mia`},
		{private, "/dm @mia wong hi", ` writes "wong hi" to ada+mia`},
		{private, "/dm Mia wong hi", ambiguous + "@mia or @mw (Mia Wong)"},
		{private, "/dm Mia wnog hi", ambiguous + "@mia or @mw (Mia Wong)"},
		{private, "/dm Mary Jane watsn hi", ambiguous + "@m1 (Mary Jane) or @m2 (Mary Jane Watson)"},
		{private, `/dm "Mary Jane","Mia wong" well "done"`, ` starts [ada m1 mw] with "well \"done\""`},
		{private, `/dm "Mary Jane Watsn" hi`, " says not sent: no user is named Mary Jane Watsn; /people TEXT finds users"},
		{private, "/invite eve adams", " invites eve invites adams"},
		{private, "/dm Lena hi", ambiguous + "@l1 (Lena Meyer) or @l2 (Lena Park)"},
		{private, "/invite Priya Sharma, Lena park eve", " invites ps invites l2 invites eve"},
		{private, "/owner Mia wong", " sets role.mw and 0 more"},
		{private, "/owner mia", " sets role.mia and 0 more"},
		{private, "/ban Lena Park 2d", " sets role.l2 and 1 more"},
		{private, "/ban eve 1h", " sets role.eve and 1 more"},
		{private, "/ignore José", " sets ignore.jg and 0 more"},
		{private, "/ban Priya Shah", " says no user is named Priya Shah; /people TEXT finds users"},
		{private, "/whois " + chattest.BlockedUser, " says no active account is named blocked-user; /people TEXT finds users"},
		{public, "/ban Guest", " sets role.guest and 0 more"},
		{public, "/dm Priya sharma hi", ` writes "hi" to ada+ps`},
		{public, "/dm Priya hi", " says not sent: Priya is not a known username; did you mean @ps (Priya Sharma)?"},
	} {
		p := &recordingProgram{t: t, st: c.st, directory: accounts}
		if Run(p, c.typed); p.did != c.want {
			t.Errorf("%s:%s, not%s", c.typed, p.did, c.want)
		}
	}

	known, _ := query.LookUpUsers(t.Context(), accounts, private, "lena")
	for typed, want := range map[string]string{"/dm lena p": "/dm l2 ", "ask @Lena M": "ask @l1 ", "ask Lena M": "ask Lena M"} {
		if got := Complete(known, lineedit.NewInput(typed), 1).String(); got != want {
			t.Errorf("%q is completed to %q, want %q", typed, got, want)
		}
	}
}
