package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
)

func stateWithAllCommands() state.State {
	st := chatState()
	st.Server.SendsEmail = true
	return st
}

func TestHelpOmitsEmailWithoutAMailServer(t *testing.T) {
	a, s := newTestApp(t, 160, 45, chatState())
	defer s.Fini()
	a.typed("?")
	a.draw()
	if page := dump(s); strings.Contains(page, "/email") || !strings.Contains(page, "/push") {
		t.Errorf("want /push and no /email:\n%s", page)
	}
}

// TestTheHelpFitsOnAPage uses 160 columns and 45 rows. Every command must be described, if only by its equivalent key.
func TestTheHelpFitsOnAPage(t *testing.T) {
	a, s := newTestApp(t, 160, 45, stateWithAllCommands())
	defer s.Fini()
	a.typed("?")
	a.draw()
	for _, c := range syntax.Commands() {
		if !strings.Contains(dump(s), c.Does) {
			t.Errorf("what /%s does is not on the page", c.Name)
		}
	}
	if !strings.Contains(dump(s), "You are    ada") || strings.Contains(dump(s), "scroll") {
		t.Errorf("a part is missing:\n%s", dump(s))
	}
}

func TestHelpPagingSkipsNoRow(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {44, 22}, {40, 10}} {
		a, s := newTestApp(t, size[0], size[1], stateWithAllCommands())
		defer s.Fini()
		a.typed("?")
		read := ""
		for range 30 {
			a.draw()
			read += strings.Join(strings.Fields(dump(s)), " ") + "\n" // a text may span two rows
			press(a, tcell.KeyPgDn)
		}
		for _, c := range syntax.Commands() {
			if !strings.Contains(read, c.Does) {
				t.Errorf("%v: what /%s does is on no page", size, c.Name)
			}
		}
		if !strings.Contains(read, "You are") {
			t.Errorf("%v: the pages do not reach the end", size)
		}
	}
}

// TestTypingSearchesTheHelp includes entries that the page omits. Each name of a command finds exactly that command.
func TestTypingSearchesTheHelp(t *testing.T) {
	a, s := newTestApp(t, 120, 35, chatState())
	defer s.Fini()
	for typed, want := range map[string]string{
		"?ban":            "/ban NAME [TIME] /unban NAME",
		"?lift BAN":       "/unban NAME",
		"/help ban\n":     "/ban NAME [TIME] /ban eve 2d",
		"/help /op\n":     "/owner NAME (also /op) /owner bob",
		"?unsend":         "/delete [#NUMBER]",
		"?folder":         "/section [[rename] NAME, off,",
		"/help Ctrl-W\n":  "Ctrl-W",
		"?word cut start": "Alt-Backspace",
		"?zzz":            "",
	} {
		a.typed(typed)
		a.draw()
		var found []string
		for _, row := range strings.Split(dump(s), "\n")[1:34] {
			if what, _, entry := strings.Cut(strings.TrimSpace(row), "  "); entry {
				found = append(found, what)
			}
		}
		if got := strings.Join(found, " "); got != want {
			t.Errorf("%q shows %q, want %q", typed, got, want)
		}
		if press(a, tcell.KeyEscape); a.st.Overlay != state.OverlayNone || !a.st.Current().Draft.Empty() {
			t.Errorf("%q: Esc leaves overlay %d, and %q in the line", typed, a.st.Overlay, a.st.Current().Draft.String())
		}
	}
}

// TestTabAfterASlashListsTheCommands also checks that Enter inserts the selected one.
func TestTabAfterASlashListsTheCommands(t *testing.T) {
	a, s := newTestApp(t, 120, 10+len(syntax.Commands()), stateWithAllCommands())
	defer s.Fini()
	a.typed("/")
	press(a, tcell.KeyTab)
	for _, c := range syntax.Commands() {
		if !strings.Contains(dump(s), "/"+c.Name+" ") {
			t.Errorf("/%s is not listed", c.Name)
		}
	}
	a.typed("unb\n")
	if got := a.st.Current().Draft.String(); got != "/unban " {
		t.Errorf("the line is %q", got)
	}
}

func TestHelpIsForANewcomerFirst(t *testing.T) {
	for typed, wanted := range map[string][]string{
		"?":                {"Alt-K", "Ctrl-N", "/join", "Alt-Enter", "/dm", "/edit", "/delete"},
		"?switch":          {"Alt-K", "Ctrl-N", "/join"},
		"/help schedule\n": {"/schedule tomorrow 9am: Hello", "/schedule move 7", "/schedule cancel 7"},
		"/help admin\n":    {"/admin members", "/admin block NAME"},
		"?privacy":         {"/dm"},
		"?history":         {"/retention"},
		"?create channel":  {"/create"},
		"?leave channel":   {"/leave"},
		"?notifications":   {"/notify"},
		"/help zzzz\n":     {"No key or command matches"},
	} {
		a, s := newTestApp(t, 80, 24, chatState())
		defer s.Fini()
		a.typed(typed)
		a.draw()
		for _, want := range wanted {
			if page := dump(s); !strings.Contains(page, want) || strings.Contains(page, "/ban") {
				t.Errorf("%q: want %q and no /ban on the first page:\n%s", typed, want, page)
			}
		}
	}
}

func TestHelpSearchPutsTheNamedCommandFirst(t *testing.T) {
	a, s := newTestApp(t, 80, 24, stateWithAllCommands())
	defer s.Fini()
	entries := buildHelpEntries(&a.st, a.keys)
	for _, c := range syntax.Commands() {
		for _, name := range append([]string{c.Name}, c.Also...) {
			if first := helpBlocks(entries, name, helpSearchWidth)[0][1]; strings.Fields(first)[0] != "/"+c.Name {
				t.Errorf("a search for %q starts with %q, want /%s", name, first, c.Name)
			}
		}
	}
}

func TestEveryCommandWithArgumentsHasAValidExample(t *testing.T) {
	for _, c := range syntax.Commands() {
		examples := chat.HelpExamples("/" + c.Name)
		if c.Args != "" && examples == nil {
			t.Errorf("/%s has no example in examples.txt", c.Name)
		}
		for _, example := range examples {
			if _, err := syntax.Parse("/" + example.Name + " " + example.Args); err != nil || example.Does == "" {
				t.Errorf("/%s %s: got the error %v and the description %q", c.Name, example.Args, err, example.Does)
			}
		}
	}
}
