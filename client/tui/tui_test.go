package tui

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"
	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

var update = flag.Bool("update", false, "write the golden screens anew")

var noon = time.Date(2026, 11, 23, 14, 2, 0, 0, time.Local)

func screen(t interface{ Fatal(...any) }, w, h int) tcell.SimulationScreen {
	s := tcell.NewSimulationScreen("UTF-8")
	if err := s.Init(); err != nil {
		t.Fatal(err)
	}
	s.SetSize(w, h)
	return s
}

// dump returns the screen's text.
func dump(s tcell.SimulationScreen) string {
	cells, w, h := s.GetContents()
	var b strings.Builder
	for y := range h {
		line := ""
		for x := 0; x < w; x++ {
			c := cells[y*w+x]
			if len(c.Runes) == 0 {
				continue
			}
			line += string(c.Runes)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return b.String()
}

// atTheRight matches the times at the right end of rows.
var atTheRight = regexp.MustCompile(` +\d\d:\d\d\n`)

// texts is like dump, without the times at the right.
func texts(s tcell.SimulationScreen) string { return atTheRight.ReplaceAllString(dump(s), "\n") }

func testMessage(room, user, text string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(seq), Time: noon.Add(time.Duration(seq) * 20 * time.Second).UnixMilli(), Content: text}}
}

func chatState() state.State {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon.Add(5 * time.Minute), Login: state.Login{Since: noon.Add(-time.Minute), Router: client.RouterLink{Up: true}}}
	st = st.WithRooms([]comms.Room{{Name: "general", Description: "Everything and nothing"}, {Name: "go", Description: "Gophers"}, {Name: "music"}})
	st = st.Open("general")
	st = st.Apply(client.Joined{Room: "general", Users: []string{"ada", "bob"}, Count: 2, Description: "Everything and nothing"})
	st = st.Apply(client.RoomLink{Room: "general", State: client.LinkUp, Shard: "s1"})
	say := func(room, user, text string, seq uint64, mine bool) {
		m := testMessage(room, user, text, seq)
		m.Mine = mine
		st = st.Apply(m)
	}
	say("general", "bob", "has anyone tried the new table builder? it moves very few partitions when a shard joins, which is nearly the least there can be", 1, false)
	say("general", "bob", "日本語 and 👩‍👩‍👧 and e\u0301\u0301\u0301\u0301\u0301\u0301\u0301", 2, false)
	say("general", "eve", "\x1b[2J\u202egnitset\u200b \u009b31m two\nlines", 3, false)
	st = st.Apply(client.Presence{Room: "general", Joined: []string{"mia"}, Count: 3})
	st = st.Posted(client.Pending{Room: "general", ID: "4", Content: "on it"})
	say("general", "ada", "on it", 4, true)
	say("go", "bob", "@ada look", 1, false)
	st = st.Posted(client.Pending{Room: "general", ID: "5", Content: "restarting the seed now"})
	return st
}

// seen returns st with all of the active room displayed.
func seen(st state.State) state.State {
	var all []uint64
	for _, l := range st.Current().Lines {
		all = append(all, l.Seq)
	}
	return st.Shown(all)
}

// newTestApp returns an app that draws st, with the active room read.
func newTestApp(t interface{ Fatal(...any) }, w, h int, st state.State) (*app, tcell.SimulationScreen) {
	keys, err := newBindings(profile.Config{})
	if err != nil {
		t.Fatal(err)
	}
	s := screen(t, w, h)
	a := &app{
		screen: s, keys: keys, theme: canvas.NewTheme("auto", 16, tcell.ColorDefault),
		opts:    settings{Options: chat.Options{Now: func() time.Time { return noon }, Logger: slog.New(slog.DiscardHandler)}},
		effects: chat.Effects{Ctx: context.Background(), Results: make(chan func(), 1024)}, // buffered, so that timers that fire after the test do not block
	}
	a.opts.KeyOf, a.opts.CanTap = a.keyOf, a.isMobile
	now := a.opts.Now
	a.opts.Now = func() time.Time { return time.Time{} } // the user has been idle for long
	a.chat = chat.New(&a.st, &a.effects, &a.opts.Options)
	a.opts.Now = now
	a.chat.TakeEvents() // keep the theme above
	a.st = seen(st)
	return a, s
}

// configure gives the app a new controller with a configuration, and keeps the state.
func (a *app) configure(config profile.Config) {
	st := a.st
	a.opts.Config = config
	a.chat = chat.New(&a.st, &a.effects, &a.opts.Options)
	a.st = st
}

// rings applies a message, and reports whether it rings the bell.
func (a *app) rings(m client.Message) bool {
	a.chat.Apply(m)
	return slices.ContainsFunc(a.chat.TakeEvents(), func(e chat.Event) bool {
		alert, _ := e.(chat.Alert)
		return alert.Ring
	})
}

// goTo runs /goto.
func (a *app) goTo(place string) bool { return a.chat.Run("/goto "+place, a) }

// results returns the results of the latest search.
func (a *app) results() chat.SearchResults { return a.chat.Search().Results() }

// states returns the states that have golden screens.
func states() map[string]state.State {
	reconnecting := chatState().Apply(client.RoomLink{Room: "general", State: client.LinkReconnecting, Shard: "s2"})
	reconnecting.Now = reconnecting.Now.Add(3 * time.Second)
	failed := chatState().Apply(client.SendFailed{Room: "general", ID: "5", Err: &client.RefusedError{Message: "too long"}})
	draft := chatState().Update("general", func(r *state.Room) { r.Draft = r.Draft.Insert("and if it dies in betwe\na second line") })
	unread := chatState().Open("go").Apply(testMessage("general", "mia", "@ada look at s4, it took https://example.org/ring/with/a/rather/long/path/that/does/not/fit and `go`", 5)).Apply(testMessage("general", "bob", "it *really* did", 6))
	marker := unread.Open("general")
	hole := chatState().Apply(testMessage("general", "eve", "far ahead", 60))
	quiet := unread.Update("general", func(r *state.Room) { r.Level = state.NotifyNone })
	scrolled := chatState()
	for seq := uint64(5); seq < 60; seq++ {
		scrolled = scrolled.Apply(testMessage("general", "bob", fmt.Sprintf("step %d is done", seq), seq))
	}
	scrolled = scrolled.Update("general", func(r *state.Room) { r.Scroll = 2 })
	palette := unread
	palette.Overlay, palette.Palette.Query = state.OverlayPalette, lineedit.NewInput("mu")
	help := chatState()
	help.Overlay = state.OverlayHelp
	preview := chatState()
	preview.Overlay, preview.Paste.Text = state.OverlayPreview, strings.Repeat("a line of code\n", 29)+"the last"
	bare := chatState()
	bare.Overlay = state.OverlayBare
	notice := chatState()
	notice.Notice = "#general is served by s2 at 127.0.0.1:4000, epoch 7"
	search := chatState()
	search.Search = "joins"
	names := chatState().Tell("general", "3 here: ada bob mia")
	longNotice := chatState()
	longNotice.Notice = "/home/ada/.config/positivity-exchange/client.toml, line 3: unknown setting \"colour\"; px client --print-config lists all settings"
	offline := chatState()
	offline.Offline, offline.Now = "no server at localhost:8080", offline.Now.Add(time.Second)
	noRouter := chatState().Apply(client.RouterLink{Up: false, Addr: "localhost:8080"})
	noRouter.RouterAt = noRouter.RouterAt.Add(-time.Second)
	limit := chatState().Update("general", func(r *state.Room) { r.Draft = lineedit.NewInput(strings.Repeat("many words ", 23200)) })
	empty := chatState().Apply(client.Joined{Room: "music", Users: []string{"ada"}, Count: 1}).Open("music")
	manyRooms := chatState()
	for i := range 80 {
		manyRooms = manyRooms.Apply(client.Joined{Room: fmt.Sprintf("room-%02d-with-a-long-name", i), Users: []string{"ada"}, Count: 1})
	}
	manyRooms = manyRooms.Open("room-70-with-a-long-name")
	var crowd []string
	for i := range 120 {
		crowd = append(crowd, fmt.Sprintf("user-%03d-with-a-long-name", i))
	}
	people := chatState().Apply(client.People{Room: "general", Users: crowd, Count: 120})
	format := chatState().Apply(testMessage("general", "mia", "*bold* and `code` and 2*3*4, see https://example.org/a?b=c.\n```\nfunc main() {\n\tprintln(1)\n}\n```\nשלום and مرحبا stay readable", 5))
	format = format.Apply(testMessage("general", "a-name-that-is-longer-than-its-pl", "/me waves", 6))
	jump := chatState().WithHistory("general", comms.HistoryPage{Head: 50_000, Records: []comms.Record{testMessage("general", "bob", "the newest", 50_000).Record}})
	year := chatState().WithHistory("general", comms.HistoryPage{Head: 5, Records: []comms.Record{{Kind: comms.KindMessage, Seq: 5, User: "bob", Time: noon.AddDate(-1, 0, 0).UnixMilli(), Content: "last year"}}})
	guests := chatState().Apply(testMessage("general", "eve", "free names are for guests", 5))
	guests.HasNames = true
	owner := testMessage("general", "bob", "that was somebody else", 6)
	owner.Own = true
	guests = guests.Apply(owner)
	rooms, nothing := unread, unread
	rooms.Overlay = state.OverlayPalette
	nothing.Overlay, nothing.Palette.Query = state.OverlayPalette, lineedit.NewInput("zzz")
	joining := chatState().Open("music").Update("music", func(r *state.Room) { r.Joining = true })
	private := chatState().Apply(client.Joined{Room: "ada+bob", Users: []string{"ada", "bob"}, Count: 2}).Apply(client.Joined{Room: "board~k3f9q2x7", Users: []string{"ada"}, Count: 1})
	private = private.Apply(client.Joined{Room: "ada+mia", Users: []string{"ada"}, Count: 1}).Apply(testMessage("ada+mia", "mia", "lunch?", 1)).Apply(testMessage("ada+bob", "bob", "are you there?", 1)).Open("ada+bob")
	answers := chatState()
	for i, text := range []string{"a second table would do, or so I think after a week with the first one, which moved everything", "yes", "no"} {
		to := comms.Answer{User: "bob", Seq: 1}
		if i == 1 {
			to = comms.Answer{User: "eve", Seq: 5}
		}
		m := testMessage("general", []string{"eve", "bob", "bob"}[i], to.Content(text), uint64(5+i))
		m.Fields = to.Fields()
		answers = answers.Apply(m)
	}
	deletion := testMessage("general", "zoe", "deleted #3", 8)
	deletion.Fields = comms.DeletionOf(3).Fields()
	answers = answers.Apply(deletion)
	answers.Chosen = 5
	folded := chatState().Apply(client.Presence{Room: "general", Joined: []string{"a", "b", "c", "d", "e"}, Left: []string{"bob"}, Count: 7})
	return map[string]state.State{
		"private": private, "names": names, "long-notice": longNotice, "offline": offline, "limit": limit, "empty": empty, "many-rooms": manyRooms, "people": people,
		"answers": answers, "guests": guests,
		"format": format, "jump": jump, "year": year, "palette-rooms": rooms, "palette-nothing": nothing, "joining": joining, "folded": folded,
		"chat": chatState(), "reconnecting": reconnecting, "failed": failed, "cut": chatState().Apply(client.Cut{Room: "general", At: 2}), "draft": draft,
		"unread": unread, "marker": marker, "hole": hole, "muted": quiet, "scrolled": scrolled, "palette": palette, "help": help, "preview": preview,
		"bare": bare, "notice": notice, "search": search, "no-router": noRouter,
	}
}

// golden compares a screen with a file, or with -update writes the file.
func golden(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s: got\n%s\nwant\n%s", file, got, want)
	}
}

func TestGoldenScreens(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	screens := states()
	delete(screens, "help") // TestLists covers it
	for name, st := range screens {
		for _, size := range [][2]int{{200, 50}, {80, 24}, {40, 10}} {
			file := fmt.Sprintf("testdata/%s-%dx%d.txt", name, size[0], size[1])
			t.Run(file, func(t *testing.T) {
				a, s := newTestApp(t, size[0], size[1], st)
				defer s.Fini()
				a.draw()
				golden(t, file, dump(s))
			})
		}
	}
}

func TestCleanRemovesControlCharacters(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for _, r := range markup.Clean(rapid.String().Draw(t, "text")) {
			if r < 0x20 && r != '\n' || r >= 0x7f && r < 0xa0 || r >= 0x202a && r <= 0x202e || r >= 0x2066 && r <= 0x2069 {
				t.Fatalf("U+%04X is left", r)
			}
		}
	})
}

// TestAnyStateDraws applies random sequences of events, keys, pastes and sizes.
func TestAnyStateDraws(t *testing.T) {
	t.Parallel()
	var everyKey []*tcell.EventKey
	for key := range term.SpecialKeys {
		for _, mod := range []tcell.ModMask{tcell.ModNone, tcell.ModAlt, tcell.ModCtrl} {
			everyKey = append(everyKey, tcell.NewEventKey(key, 0, mod))
		}
	}
	for key := tcell.KeyCtrlA; key <= tcell.KeyCtrlZ; key++ {
		everyKey = append(everyKey, tcell.NewEventKey(key, 0, tcell.ModCtrl))
	}
	for _, r := range "abcdefghijklmnopqrstuvwxyz0123456789/?#@:>_ " {
		everyKey = append(everyKey, tcell.NewEventKey(tcell.KeyRune, r, tcell.ModNone), tcell.NewEventKey(tcell.KeyRune, r, tcell.ModAlt))
	}
	rapid.Check(t, func(t *rapid.T) {
		a, s := newTestApp(t, rapid.IntRange(1, 130).Draw(t, "width"), rapid.IntRange(1, 40).Draw(t, "height"), chatState())
		defer s.Fini()
		ctx, cancel := context.WithCancel(context.Background())
		a.effects.Ctx, a.effects.Results = ctx, make(chan func(), 16)
		defer a.effects.Wait()
		defer cancel()
		room := rapid.SampledFrom([]string{"general", "go", "music", "new"})
		name := rapid.SampledFrom([]string{"ada", "bob", "mia", "a-name-that-is-longer-than-its-pl"})
		var seq uint64 = 10
		t.Repeat(map[string]func(*rapid.T){
			"message": func(t *rapid.T) {
				seq += rapid.Uint64Range(0, 3).Draw(t, "step")
				a.applySessionEvent(client.Message{Room: room.Draw(t, "room"), Record: comms.Record{Kind: rapid.SampledFrom([]string{comms.KindMessage, comms.KindTopic, "other"}).Draw(t, "kind"), Seq: seq, User: name.Draw(t, "user"), Content: rapid.String().Draw(t, "text")}})
			},
			"presence": func(t *rapid.T) {
				a.applySessionEvent(client.Presence{Room: room.Draw(t, "room"), Joined: []string{name.Draw(t, "joined")}, Left: []string{name.Draw(t, "left")}})
			},
			"joined": func(t *rapid.T) {
				a.st = a.st.Apply(client.Joined{Room: room.Draw(t, "room"), Head: comms.Position{Seq: seq}})
			},
			"cut":  func(t *rapid.T) { a.applySessionEvent(client.Cut{Room: room.Draw(t, "room"), At: seq / 2}) },
			"left": func(t *rapid.T) { a.applySessionEvent(client.Left{Room: room.Draw(t, "room")}) },
			"open": func(t *rapid.T) { a.st = a.st.Open(room.Draw(t, "room")) },
			"mouse": func(t *rapid.T) {
				button := rapid.SampledFrom([]tcell.ButtonMask{tcell.Button1, tcell.WheelUp, tcell.WheelDown}).Draw(t, "button")
				a.handleTerminalEvent(tcell.NewEventMouse(rapid.IntRange(0, 129).Draw(t, "x"), rapid.IntRange(0, 39).Draw(t, "y"), button, tcell.ModNone))
			},
			"focus": func(t *rapid.T) { a.handleTerminalEvent(tcell.NewEventFocus(rapid.Bool().Draw(t, "focused"))) },
			"resize": func(t *rapid.T) {
				s.SetSize(rapid.IntRange(1, 130).Draw(t, "width"), rapid.IntRange(1, 40).Draw(t, "height"))
			},
			"history": func(t *rapid.T) {
				from := rapid.Uint64Range(1, seq).Draw(t, "from")
				p := comms.HistoryPage{Head: seq}
				for i := range rapid.Uint64Range(0, 9).Draw(t, "n") {
					p.Records = append(p.Records, comms.Record{Kind: comms.KindMessage, Seq: from + i, User: name.Draw(t, "user"), Content: "old"})
				}
				a.st = a.st.WithHistory(room.Draw(t, "room"), p)
			},
			"type": func(t *rapid.T) {
				for _, r := range rapid.StringN(0, 12, -1).Draw(t, "text") {
					a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, r, tcell.ModNone))
				}
			},
			"paste": func(t *rapid.T) {
				a.handleTerminalEvent(tcell.NewEventPaste(true))
				for _, r := range rapid.String().Draw(t, "text") {
					a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, r, tcell.ModNone))
				}
				a.handleTerminalEvent(tcell.NewEventPaste(false))
			},
			"key": func(t *rapid.T) {
				e := rapid.SampledFrom(everyKey).Draw(t, "key")
				if term.KeyName(e) == "Alt-E" {
					return // would start an editor
				}
				a.handleTerminalEvent(e)
				a.quitting.wanted = false
			},
			"": func(t *rapid.T) {
				a.draw()
				a.st.Save()
				for _, r := range a.st.Rooms {
					for i := 1; i < len(r.Lines); i++ {
						if r.Lines[i-1].Position() > r.Lines[i].Position() {
							t.Fatalf("#%s: line %d stands behind %d", r.Name, r.Lines[i].Position(), r.Lines[i-1].Position())
						}
					}
				}
			},
		})
	})
}

// TestLastTypedCharacterIsVisible covers short windows and long messages.
func TestLastTypedCharacterIsVisible(t *testing.T) {
	for h := 3; h <= 12; h++ {
		a, s := newTestApp(t, 40, h, chatState())
		defer s.Fini()
		for i := range 300 {
			typed := 'a' + rune(i%26)
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, typed, tcell.ModNone))
			a.draw()
			s.Show()
			cells, w, _ := s.GetContents()
			x, y, visible := s.GetCursor()
			if at := y*w + x - 1; !visible || x < 1 || len(cells[at].Runes) == 0 || cells[at].Runes[0] != typed {
				t.Fatalf("height %d, after %d: %c does not stand before the cursor at %d, %d:\n%s", h, i, typed, x, y, dump(s))
			}
		}
	}
}
