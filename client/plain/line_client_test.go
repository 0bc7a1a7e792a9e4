package plain

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestRefusedJoinKeepsTheRoom checks that later input, including a topic, goes to the previous room and is waited
// for. A script's later lines are not sent.
func TestRefusedJoinKeepsTheRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		ctx, s := f.Session(t)
		var out strings.Builder
		in := strings.NewReader("/join typo\nstill here\n/join tea\nand there\n/topic At four\n")
		if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out}); err != nil {
			t.Errorf("ended with %v", err)
		}
		ctx, s = f.Session(t)
		script := strings.NewReader("/join typo\nfor typo alone\n")
		if err := Run(ctx, Options{Session: s, Room: "go", In: script, Out: &out, Script: true}); err == nil || !strings.Contains(err.Error(), "private rooms: the remaining input was not sent") {
			t.Errorf("a script ended with %v", err)
		}
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if len(f.Said) != 1 || f.Said[0].Room != "tea" || len(f.Heard) != 1 || f.Heard[0].Room != "tea" {
			t.Errorf("said %+v, topics %+v", f.Said, f.Heard)
		}
		if want := "/join go opens #go\n* choose a room first\n* not sent to #typo: still here\n"; !strings.Contains(out.String(), want) {
			t.Errorf("got\n%swant %s", out.String(), want)
		}
	})
}

// TestPlainContinuesAfterInitialJoinFails excludes a script that named the room. Input is rejected until another room
// is joined.
func TestPlainContinuesAfterInitialJoinFails(t *testing.T) {
	const refused = "* room #typo does not exist; /create typo creates it"
	const forScripts = refused + " as a public room; px rooms --mine --json prints the full names of private rooms"
	for name, c := range map[string]struct {
		in            string
		script, named bool
		want, err     string
	}{
		"a person":                     {"hello\n/join tea\nhi\n", false, false, "* not sent to #typo: hello\n", ""},
		"a person who has named it":    {"/join tea\nhi\n", false, true, refused, ""},
		"a script":                     {"/join tea\nhi\n", true, false, refused, ""},
		"a script that speaks at once": {"hello\n/join tea\nhi\n", true, false, "* not sent to #typo: hello\n", "some of the input was not sent"},
		"a script that has named it":   {"/join tea\nhi\n", true, true, forScripts, forScripts[2:] + ": the remaining input was not sent"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "tea")
				ctx, s := f.Session(t)
				var out strings.Builder
				err := Run(ctx, Options{Session: s, Room: "typo", RoomIsExplicit: c.named, In: strings.NewReader(c.in), Out: &out, Script: c.script})
				if !strings.Contains(out.String(), c.want) || fmt.Sprint(err) != cmp.Or(c.err, "<nil>") {
					t.Errorf("ended with %v, got\n%s", err, out.String())
				}
				if ended := c.script && c.named; strings.Contains(out.String(), "#tea ada: hi\n") == ended {
					t.Errorf("in the other room:\n%s", out.String())
				}
			})
		})
	}
}

func TestPlainAnnouncesSwitchToJoinedRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		ctx, s := f.Session(t)
		var out strings.Builder
		if err := Run(ctx, Options{Session: s, Room: "go", In: strings.NewReader("/join tea\n/join go\nhi\n"), Out: &out}); err != nil {
			t.Fatal(err)
		}
		if want := "* what you write goes to #go\n#go ada: hi\n"; !strings.Contains(out.String(), want) {
			t.Errorf("got\n%swant %s", out.String(), want)
		}
	})
}

func TestPlainCommandsActOnTheNamedOrActiveRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		ctx, s := f.Session(t)
		var out strings.Builder
		// Run waits until the last line is stored, which happens after the Left event. Otherwise it could end before
		// that event.
		in := strings.NewReader("/join tea\n/where #go\n/names go\n/part nowhere\n/names nowhere\n/join tea\n/part #go\n/where\nhello\n")
		if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out}); err != nil {
			t.Errorf("ended with %v", err)
		}
		for _, want := range []string{"* #go is served by fake", "* 1 in #go: ada\n", "* you are not in #nowhere\n* you are not in #nowhere\n", "* you have left #go\n"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%q is missing in\n%s", want, out.String())
			}
		}
		if err := s.Leave(ctx, "tea"); err != nil {
			t.Errorf("#tea was left: %v", err)
		}
	})
}

// TestPlainReturnsErrorForUnsentMessages covers every way of ending. It also checks that /create opens the new room,
// as the help says.
func TestPlainReturnsErrorForUnsentMessages(t *testing.T) {
	for in, c := range map[string]struct {
		err  error
		want string
	}{
		"/fly\nhello\n":                    {nil, "* unknown command /fly; /help lists commands; start with // to send a message that begins with a slash\n"},
		"/part\n/where go\nhello\n":        {ErrNotSent, "* line 3 of the input was not sent\n"},
		"/part\n/where go\nhello\n/quit\n": {ErrNotSent, "* line 3 of the input was not sent\n"},
		"hello\n/quit\n":                   {nil, "#go ada: hello\n"},
		"/create tea\nhello\n":             {nil, "#tea ada: hello\n"},
		"/create tea\n/quit\n":             {nil, "* you are in #tea, 1 here: "},
		"/create go\nhello\n":              {nil, "* there is one\n#go ada: hello\n"},
		"/part\n/create tea\n/names\n":     {nil, "* 1 here: ada"},
		"/part\n/join go\nhello\n":         {nil, "#go ada: hello\n"},
	} {
		t.Run(strings.ReplaceAll(strings.TrimSpace(in), "\n", ","), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				ctx, s := f.Session(t)
				var out strings.Builder
				if err := Run(ctx, Options{Session: s, Room: "go", In: strings.NewReader(in), Out: &out, Script: true}); !errors.Is(err, c.err) || !strings.Contains(out.String(), c.want) {
					t.Errorf("ended with %v, want %v; got\n%swant %s", err, c.err, out.String(), c.want)
				}
			})
		})
	}
}

// TestPlainSwitchesRoomAfterLeave excludes scripts, whose lines were meant only for the room that was left.
func TestPlainSwitchesRoomAfterLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for script, want := range map[bool]string{
			false: "* you have left #tea\n* what you write goes to #go\n#go ada: hello\n",
			true:  "* line 3 of the input was not sent\n",
		} {
			f := chattest.ServeInBubble(t, "go", "tea")
			ctx, s := f.Session(t)
			var out strings.Builder
			err := Run(ctx, Options{Session: s, Room: "go", In: strings.NewReader("/join tea\n/part\nhello\n"), Out: &out, Script: script})
			if !strings.Contains(out.String(), want) || errors.Is(err, ErrNotSent) != script {
				t.Errorf("script %v: ended with %v, got\n%swant %s", script, err, out.String(), want)
			}
		}
	})
}

// talk starts an interactive Run in #go. typed writes a line, and until reads output up to an expected line.
func talk(t *testing.T, ctx context.Context, s *client.Session) (typed, until func(string), end func()) {
	in, keys := io.Pipe()
	shown, out := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		ended <- Run(ctx, Options{Session: s, Room: "go", In: in, Out: out})
		out.Close()
	}()
	lines := bufio.NewScanner(shown)
	typed = func(line string) { fmt.Fprintln(keys, line) }
	until = func(answer string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), answer) {
				return
			}
		}
		t.Fatalf("%q is missing", answer)
	}
	end = func() {
		t.Helper()
		keys.Close()
		for lines.Scan() {
		}
		if err := <-ended; err != nil {
			t.Errorf("ended with %v", err)
		}
	}
	return typed, until, end
}

// TestPlainDoesNotWaitForItsFirstRoom covers a cluster that serves other rooms. Messages for the first room are sent
// later, and it does not become active once joined.
func TestPlainDoesNotWaitForItsFirstRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		f.Away = "go"
		ctx, s := f.Session(t)
		typed, until, end := talk(t, ctx, s)
		until("* #go: the disk is full, trying again")
		typed("for go")
		typed("/join tea")
		until("* you are in #tea")
		f.Mu.Lock()
		f.Away = ""
		f.Mu.Unlock()
		until("* also following #go")
		until("* connected again")
		until("#go ada: for go")
		typed("for tea")
		until("#tea ada: for tea")
		end()
	})
}

func TestPlainReportsOutageAndRecovery(t *testing.T) {
	const direct, group = "ada+bob", "group~k3f9q2x7"
	const waits, back = ": no shard is available, trying again\n", "* connected again\n"
	down := func(room string) client.Event { return client.RoomLink{Room: room, State: client.LinkReconnecting} }
	up := func(room string) client.Event { return client.RoomLink{Room: room, State: client.LinkUp} }
	var due client.Event // The outage has lasted long enough to be printed.
	for name, c := range map[string]struct {
		events []client.Event
		want   string
	}{
		"direct":      {[]client.Event{down(direct), due, up(direct), up(direct)}, "* bob" + waits + back},
		"group":       {[]client.Event{down(group), due, up(group)}, "* bob, mia" + waits + back},
		"partly back": {[]client.Event{down(direct), down(board), due, up(board)}, "* bob, #board" + waits},
		"short":       {[]client.Event{down(board), up(board)}, ""},
		"left":        {[]client.Event{down(board), due, client.Left{Room: board}, up(direct)}, "* #board" + waits},
		"router": {
			[]client.Event{client.RouterLink{}, due, client.RouterLink{Up: true}},
			"* no router is reachable, trying again\n" + back,
		},
	} {
		var out strings.Builder
		st := state.State{User: "ada"}.Join(group).WithMembers(group, []string{"ada", "bob", "mia"})
		p := &lineClient{Options: Options{Out: &out}, st: st}
		for _, e := range c.events {
			if e == due {
				p.printOutage()
			} else {
				p.observeOutage(e)
			}
		}
		if got := out.String(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPlainReportsEmptyRoomList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Override = func(c comms.Command) comms.Event {
			if list, is := c.(comms.ListRooms); is {
				return comms.RoomList{Tag: list.Tag}
			}
			return nil
		}
		ctx, s := f.Session(t)
		typed, until, end := talk(t, ctx, s)
		until("* you are in #go")
		typed("/rooms tea")
		until("* no public room was found")
		end()
	})
}

func TestPlainSendsNothingAfterUnexpectedLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea", "milk", "jam")
		ctx, s := f.Session(t)
		typed, until, end := talk(t, ctx, s)
		for room, next := range map[string]string{"tea": "ter2", "milk": "/me sighs", "jam": ""} {
			typed("/join " + room)
			until("you are in #" + room)
			typed("hello")
			until("#" + room + " ada: hello")
			if err := s.Leave(ctx, room); err != nil { // as another client does
				t.Fatal(err)
			}
			until("you have left #" + room)
			until("nothing is sent until you choose a room; /join go opens #go")
			if typed(next); next != "" {
				until("not sent to #" + room + ": " + next)
			}
			typed("/join go")
			typed("here")
			until("#go ada: here")
		}
		end()
		if said := f.Texts(); len(said) != 6 {
			t.Errorf("said %q", said)
		}
	})
}

// TestPlainExplainsRemovalFromRoom includes private rooms, which the cluster reports as nonexistent to users without
// access.
func TestPlainExplainsRemovalFromRoom(t *testing.T) {
	for room, c := range map[string]struct{ code, why, want string }{
		"go":  {comms.CodeNotAllowed, "you are banned from #go", "* you are banned from #go\n"},
		board: {comms.CodeNoRoom, "there is no room #" + board + "; create it first", "* you are not in #board any more\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, room)
			p, out := startClient(t, f, Options{Session: accountSession(t, f), Room: room, Script: true})
			p.receive(client.Left{Room: room, Err: &client.RefusedError{Code: c.code, Message: c.why}})
			if want := c.want + "* /rooms finds other rooms, /join ROOM opens one\n"; out.String() != want {
				t.Errorf("%q, want %q", out.String(), want)
			}
		})
	}
}

func TestPlainHidesTextDeletedDuringRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Past, f.Settings = 50, []comms.Fact{{Key: comms.FactPinnedMessage + "50", Value: "yes"}}
		deleted := comms.DeletedWords
		for what, want := range map[string]string{"/search message 50": "0 found", "/goto 50": deleted, "/pins": deleted} {
			p, out := startClient(t, f, Options{Room: "go", Script: true})
			p.script.hasSettings, p.input.held = true, []string{what}
			p.update()
			show := <-p.effects.Results
			deletion := said("go", "bob", "deleted #50", 51)
			deletion.Fields = comms.DeletionOf(50).Fields()
			p.apply(deletion)
			show()
			p.settle()
			if got := out.String(); !strings.Contains(got, want) || strings.Contains(got, "message 50") {
				t.Errorf("%s prints\n%s", what, got)
			}
		}
	})
}

// TestPlainSearchResumesInRecoveredRoom expects the matches of that room, and no duplicates.
func TestPlainSearchResumesInRecoveredRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		f.Past = 1
		var hasFailed atomic.Bool
		f.Override = func(c comms.Command) comms.Event {
			if q, is := c.(comms.SearchRoom); is && !hasFailed.Swap(true) {
				return comms.Error{Room: q.Room, Tag: q.Tag, Code: comms.CodeNotAllowed, Message: "not now"}
			}
			return nil
		}
		p, out := startClient(t, f, Options{Room: "go", Script: true})
		p.input.held = []string{"/join tea", "/find message", "/find"}
		p.settle()
		for _, want := range []string{"#go 1 bob: ", "#tea 1 bob: ", "* 1 found; enter /find to retry the rooms that failed\n"} {
			if strings.Count(out.String(), want) != 1 {
				t.Errorf("%q is not printed once in\n%s", want, out)
			}
		}
	})
}

// TestPlainSendsLongLinesButNoLongCommands matters because the rest of a split command would go to the active room.
func TestPlainSendsLongLinesButNoLongCommands(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	ctx, s := f.Session(t)
	long := strings.Repeat("x", comms.MaxContent)
	var out strings.Builder
	in := strings.NewReader("/msg #tea " + long + "\n" + long + "/quit\n\x1b[32mend\x1b[m\n")
	if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out, Script: true}); !errors.Is(err, ErrNotSent) {
		t.Errorf("ended with %v", err)
	}
	f.Mu.Lock()
	defer f.Mu.Unlock()
	var said []string
	for _, m := range f.Said {
		said = append(said, m.Content)
	}
	if !slices.Equal(said, []string{long, "/quit", "end"}) || !strings.Contains(out.String(), "* line 1 of the input was not sent: the command exceeds") {
		t.Errorf("said %.20q\n%.300s", said, out.String())
	}
}

// TestPlainHidesIgnoredUsers expects their changes to a room to stay visible.
func TestPlainHidesIgnoredUsers(t *testing.T) {
	p, out := startClient(t, chattest.Serve(t, "go"), Options{Room: "go"})
	p.st = p.st.WithPersonal(ignoring("eve"))
	p.printRecord(said("go", "eve", "buy a watch", 3))
	edit := said("go", "eve", "edited #3", 4)
	edit.Fields = comms.Fact{Key: "m.3", Value: "buy two"}.Fields()
	p.printRecord(edit)
	banned := said("go", "eve", "banned zoe", 5)
	banned.Fields = comms.Fact{Key: comms.FactRole + "zoe", Value: comms.RoleBanned}.Fields()
	p.printRecord(banned)
	if out.String() != "#go eve: banned zoe\n" {
		t.Errorf("printed %q", out.String())
	}
}

func TestPlainReportsForeignClusterOnce(t *testing.T) {
	p, out := startClient(t, chattest.Serve(t, "go"), Options{Room: "go"})
	p.receive(foreign()...)
	const said = "* a different cluster is now at r:1, so your messages are not sent; restart px client to use the new cluster\n"
	if want := said + said; out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}

// TestPlainSearchOfAllRooms expects author, room and time, page by page, newest first.
func TestPlainSearchOfAllRooms(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	f.Past = 100
	ctx, s := f.Session(t)
	var out strings.Builder
	in := strings.NewReader("/join tea\n/find MESSAGE 1\n/find\n/find\n/mentions\n")
	if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out, Script: true, LocalFiles: true}); err != nil {
		t.Error(err)
	}
	when := time.UnixMilli(f.History(comms.History{Room: "go", From: 100, Limit: 1}).Records[0].Time).Format("2006-01-02 15:04")
	for _, want := range []string{
		when + " #go 100 bob: message 100\n", when + " #tea 100 bob: message 100\n",
		"* 20 found, searched back to ", "; enter /find for older matches\n",
		"* 4 found in your 2 rooms\n* no further matches in your 2 rooms\n* 0 found",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
}

func TestPlainSearchByAuthor(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 300
	ctx, s := f.Session(t)
	var out strings.Builder
	in := strings.NewReader("/search from:bob message 123\n/search from:mia message 123\n")
	if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out, Script: true}); err != nil {
		t.Error(err)
	}
	if want := "#go 123 bob: message 123\n* 1 found in #go\n* 0 found in #go\n"; !strings.Contains(out.String(), want) {
		t.Errorf("%q is missing in\n%s", want, out.String())
	}
}

// TestPlainSearch prints one page, and then the next.
func TestPlainSearch(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 1000
	ctx, s := f.Session(t)
	var out strings.Builder
	in := strings.NewReader("/search\n/search MESSAGE 9\n/search\n/search message 123\n/search\n")
	if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out, Script: true}); err != nil {
		t.Error(err)
	}
	for _, want := range []string{
		"* usage: /search TEXT for this room, /find TEXT for all rooms\n", "#go 999 bob: message 999\n", "\n#go 980 bob: message 980\n* 20 found, searched back to #980; enter /search for older matches\n#go 979 bob: message 979\n",
		"#go 123 bob: message 123\n* 1 found in #go\n* no further matches in #go\n",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
}

func TestPlainSearchOfLargeRoomReportsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Past, f.SearchTime = 1150, comms.SearchTime
		ctx, s := f.Session(t)
		typed, until, end := talk(t, ctx, s)
		typed(`/search "message 17"`)
		until("; enter /search for older matches")
		typed("/search")
		until("#go 17 bob: message 17")
		end()
	})
}

// TestHereIsTextInScripts matters because a shard may reject an @here, and the script would lose the line.
func TestHereIsTextInScripts(t *testing.T) {
	for _, script := range []bool{true, false} {
		f := chattest.Serve(t, "go")
		ctx, s := f.Session(t)
		var out strings.Builder
		if err := Run(ctx, Options{Session: s, Room: "go", In: strings.NewReader("@here build failed\n"), Out: &out, Script: script}); err != nil {
			t.Fatal(err)
		}
		f.Mu.Lock()
		if len(f.Said) != 1 || f.Said[0].Here == script {
			t.Errorf("script %t: sent %+v", script, f.Said)
		}
		f.Mu.Unlock()
	}
}

// TestScriptWaitsForEveryRequestOfACommand covers /invite with several names, as the last line of a script.
func TestScriptWaitsForEveryRequestOfACommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, board)
		p, out := startClient(t, f, Options{Room: board, Script: true})
		p.input.held = []string{"/invite bob mia eve"}
		p.update()
		for pending := 3; pending > 0; pending-- {
			if !p.isBusy() {
				t.Errorf("input is read while %d invitations are pending", pending)
			}
			(<-p.effects.Results)()
		}
		if p.update(); p.isBusy() || out.Len() > 0 {
			t.Errorf("at the end, busy is %t and the output is %q; want false and none", p.isBusy(), out.String())
		}
	})
}

// The client has seen no message from the account, so only the record shows that the name is registered.
func TestFetchedMessageOfGuestIsMarked(t *testing.T) {
	var out strings.Builder
	p := lineClient{Options: Options{Out: &out}}
	p.printNumbered("", "go", comms.Record{Kind: comms.KindMessage, Seq: 7, User: "mia", Taken: true, Content: "a\nb"})
	if want := "#go 7 mia?: a / b\n"; out.String() != want {
		t.Errorf("printed %q, want %q", out.String(), want)
	}
}

func TestPlainAsksAndHoldsLaterLines(t *testing.T) {
	for answer, want := range map[string][]string{"/2": {" /dm #tea secret", "1"}, "/3": {"1"}, "/1": {"secret", "1"}} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, "go", "tea")
			ctx, s := f.Session(t)
			var out strings.Builder
			in := strings.NewReader("/join tea\n/join go\n /dm #tea secret\n1\n" + answer + "\n")
			if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out}); err != nil {
				t.Errorf("ended with %v", err)
			}
			got := f.Texts()
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("%s: said %q, want %q:\n%s", answer, got, want, out.String())
			}
		})
	}
}

func TestPlainPostsNoReplyToAQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		ctx, s := f.Session(t)
		var out strings.Builder
		in, keyboard := io.Pipe()
		go func() {
			defer keyboard.Close()
			for _, typed := range []string{"/topic #tea\nbefore\n", "y\n", "/3\n"} {
				io.WriteString(keyboard, typed)
				time.Sleep(time.Second)
			}
		}()
		if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out}); err != nil {
			t.Errorf("ended with %v", err)
		}
		if got := f.Texts(); !slices.Equal(got, []string{"before"}) || !strings.Contains(out.String(), "answer the question first") {
			t.Errorf("posted %q, want only the line from before the question:\n%s", got, out.String())
		}
	})
}

func TestScriptEndsAfterAUsageErrorThatLeadsElsewhere(t *testing.T) {
	for _, line := range []string{"/dm", "/dm ada hello", "/create Bad_Name", "/private Bad_Name"} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, "go")
			ctx, s := f.Session(t)
			var out strings.Builder
			err := Run(ctx, Options{Session: s, Room: "go", In: strings.NewReader(line + "\nsecret\n"), Out: &out, Script: true})
			if err == nil || len(f.Texts()) > 0 {
				t.Errorf("%s: ended with %v, and said %q", line, err, f.Texts())
			}
		})
	}
}

func TestPlainHoldsTextAfterAMistypedJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		ctx, s := f.Session(t)
		var out strings.Builder
		in := strings.NewReader("/w bob\nprivate\n/join go\nhello\n/jion tea\nsecret\n")
		if err := Run(ctx, Options{Session: s, Room: "go", In: in, Out: &out}); err != nil || !slices.Equal(f.Texts(), []string{"hello"}) {
			t.Errorf("ended with %v, and said %q:\n%s", err, f.Texts(), out.String())
		}
	})
}

// The account may have another zone than the device.
func TestScriptRejectsATimeOfDayIfItCannotLoadTheZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Override = func(c comms.Command) comms.Event {
			if q, is := c.(comms.ListFacts); is {
				return comms.Error{Room: q.Room, Tag: q.Tag, Code: comms.CodeNotAllowed, Message: "not now"}
			}
			return nil
		}
		p, out := startClient(t, f, Options{Session: accountSession(t, f), Room: "go", Script: true, TZ: "UTC"})
		p.input.held = []string{"/schedule 9am: hello"}
		p.settle()
		if !p.failed || !strings.Contains(out.String(), "time zone is unknown") {
			t.Errorf("failed is %t, and the output is %q", p.failed, out)
		}
	})
}
