package tui

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// session is ada's with the server, for a moment.
func (f *fakeServer) session(t *testing.T) (context.Context, *client.Session) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	s, err := client.Connect(ctx, client.Options{Routers: []string{f.addr()}, User: "ada", Dial: f.dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() }) //nolint:errcheck // never fails
	return ctx, s
}

// TestRefusedJoinKeepsTheRoom: what is typed then goes where it went before, and
// is waited for, a topic too. A script's next lines go nowhere.
func TestRefusedJoinKeepsTheRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveInBubble(t, "go", "tea")
		ctx, s := f.session(t)
		var out strings.Builder
		in := strings.NewReader("/join typo\nstill here\n/join tea\nand there\n/topic At four\n")
		if err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: in, Out: &out}); err != nil {
			t.Errorf("ended with %v", err)
		}
		ctx, s = f.session(t)
		script := strings.NewReader("/join typo\nfor typo alone\n")
		if err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: script, Out: &out, Script: true}); err == nil || !strings.Contains(err.Error(), "#typo: no such room: nothing from there on was sent") {
			t.Errorf("a script ended with %v", err)
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		if len(f.said) != 2 || f.said[0].Room != "go" || f.said[1].Room != "tea" || len(f.heard) != 1 || f.heard[0].Room != "tea" {
			t.Errorf("said %+v, topics %+v", f.said, f.heard)
		}
		if want := "* #typo: no such room; you are still in #go\n"; !strings.Contains(out.String(), want) {
			t.Errorf("got\n%swant %s", out.String(), want)
		}
	})
}

// TestPlainGoesOnWithoutItsFirstRoom, unless a script has named it: what is written before another one is
// joined is refused.
func TestPlainGoesOnWithoutItsFirstRoom(t *testing.T) {
	const refused = "* #typo: no such room; /list finds other rooms, /join ROOM opens one\n"
	for name, c := range map[string]struct {
		in            string
		script, named bool
		want, err     string
	}{
		"a person":                     {"hello\n/join tea\nhi\n", false, false, refused + "* not sent: not in the room: join it first\n", ""},
		"a person who has named it":    {"/join tea\nhi\n", false, true, refused, ""},
		"a script":                     {"/join tea\nhi\n", true, false, refused, ""},
		"a script that speaks at once": {"hello\n/join tea\nhi\n", true, false, refused + "* line 1 of the input was not sent", "not everything was sent"},
		"a script that has named it":   {"/join tea\nhi\n", true, true, "", "#typo: no such room: nothing from there on was sent"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := serveInBubble(t, "tea")
				ctx, s := f.session(t)
				var out strings.Builder
				err := Plain(ctx, PlainOptions{Session: s, Room: "typo", RoomIsExplicit: c.named, In: strings.NewReader(c.in), Out: &out, Script: c.script})
				if !strings.HasPrefix(out.String(), c.want) || fmt.Sprint(err) != cmp.Or(c.err, "<nil>") {
					t.Errorf("ended with %v, got\n%s", err, out.String())
				}
				if ended := c.script && c.named; strings.Contains(out.String(), "#tea ada: hi\n") == ended {
					t.Errorf("in the other room:\n%s", out.String())
				}
			})
		})
	}
}

// TestPlainTellsWhereItSpeaks when the next lines go to another room that the user is in.
func TestPlainTellsWhereItSpeaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveInBubble(t, "go", "tea")
		ctx, s := f.session(t)
		var out strings.Builder
		if err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: strings.NewReader("/join tea\n/join go\nhi\n"), Out: &out}); err != nil {
			t.Fatal(err)
		}
		if want := "* what you write goes to #go\n#go ada: hi\n"; !strings.Contains(out.String(), want) {
			t.Errorf("got\n%swant %s", out.String(), want)
		}
	})
}

// TestPlainCommandsActOnTheRoomTheyName, else on the one that was opened last.
func TestPlainCommandsActOnTheRoomTheyName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveInBubble(t, "go", "tea")
		ctx, s := f.session(t)
		var out strings.Builder
		// Plain waits until the last line is stored, which comes after the news of the leave: else it could end before that.
		in := strings.NewReader("/join tea\n/where #go\n/names go\n/names nowhere\n/part nowhere\n/part #go\n/where\nhello\n")
		if err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: in, Out: &out}); err != nil {
			t.Errorf("ended with %v", err)
		}
		for _, want := range []string{"* #go is served by fake", "* 1 in #go: ada\n", "* you are not in #nowhere\n* you are not in #nowhere\n", "* you have left #go; what you write goes to #tea\n"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%q is missing in\n%s", want, out.String())
			}
		}
		if err := s.Leave(ctx, "tea"); err != nil {
			t.Errorf("#tea was left: %v", err)
		}
	})
}

// TestPlainTellsByItsEndWhatWasNotSent, whichever way it ends, and /create opens
// the room that it makes, as the help says.
func TestPlainTellsByItsEndWhatWasNotSent(t *testing.T) {
	for in, c := range map[string]struct {
		err  error
		want string
	}{
		"/fly\nhello\n":                    {nil, "* there is no command /fly; /help lists them, // sends a slash\n"},
		"/part\n/where go\nhello\n":        {ErrNotSent, "* line 3 of the input was not sent: not in the room"},
		"/part\n/where go\nhello\n/quit\n": {ErrNotSent, "* line 3 of the input was not sent: not in the room"},
		"hello\n/quit\n":                   {nil, "#go ada: hello\n"},
		"/create tea\nhello\n":             {nil, "#tea ada: hello\n"},
		"/create tea\n/quit\n":             {nil, "* you are in #tea, 1 here: "},
		"/create go\nhello\n":              {nil, "* there is one\n#go ada: hello\n"},
		"/part\n/create tea\n/names\n":     {nil, "* 1 here: ada"},
		"/part\n/join go\nhello\n":         {nil, "#go ada: hello\n"},
	} {
		t.Run(strings.ReplaceAll(strings.TrimSpace(in), "\n", ","), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := serveInBubble(t, "go")
				ctx, s := f.session(t)
				var out strings.Builder
				if err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: strings.NewReader(in), Out: &out, Script: true}); !errors.Is(err, c.err) || !strings.Contains(out.String(), c.want) {
					t.Errorf("ended with %v, want %v; got\n%swant %s", err, c.err, out.String(), c.want)
				}
			})
		})
	}
}

// TestPlainGoesOnInAnotherRoom once the open one was left, as the screen does. What
// a script says was meant for no other.
func TestPlainGoesOnInAnotherRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for script, want := range map[bool]string{
			false: "* you have left #tea; what you write goes to #go\n#go ada: hello\n",
			true:  "* line 3 of the input was not sent: not in the room",
		} {
			f := serveInBubble(t, "go", "tea")
			ctx, s := f.session(t)
			var out strings.Builder
			err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: strings.NewReader("/join tea\n/part\nhello\n"), Out: &out, Script: script})
			if !strings.Contains(out.String(), want) || errors.Is(err, ErrNotSent) != script {
				t.Errorf("script %v: ended with %v, got\n%swant %s", script, err, out.String(), want)
			}
		}
	})
}

// talk is Plain with a person, who begins in #go: typed writes a line, until reads up to one with an answer.
func talk(t *testing.T, ctx context.Context, s *client.Session) (typed, until func(string), end func()) {
	in, keys := io.Pipe()
	shown, out := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		ended <- Plain(ctx, PlainOptions{Session: s, Room: "go", In: in, Out: out})
		out.Close() //nolint:errcheck // never fails
	}()
	lines := bufio.NewScanner(shown)
	typed = func(line string) { fmt.Fprintln(keys, line) } //nolint:errcheck // the answer would be missing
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
		keys.Close() //nolint:errcheck // never fails
		for lines.Scan() {
		}
		if err := <-ended; err != nil {
			t.Errorf("ended with %v", err)
		}
	}
	return typed, until, end
}

// TestPlainDoesNotWaitForItsFirstRoom where other rooms are served. What is written for it is sent later,
// and it does not take over once it is joined.
func TestPlainDoesNotWaitForItsFirstRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveInBubble(t, "go", "tea")
		f.away = "go"
		ctx, s := f.session(t)
		typed, until, end := talk(t, ctx, s)
		until("* #go: the disk is full, trying again")
		typed("for go")
		typed("/join tea")
		until("* you are in #tea")
		f.mu.Lock()
		f.away = ""
		f.mu.Unlock()
		until("* also following #go")
		until("#go ada: for go")
		typed("for tea")
		until("#tea ada: for tea")
		end()
	})
}

// TestPlainDropsTheLineThatWasBegunInAnotherRoom: the open room was left with no line of the input.
func TestPlainDropsTheLineThatWasBegunInAnotherRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveInBubble(t, "go", "tea", "milk", "jam")
		ctx, s := f.session(t)
		typed, until, end := talk(t, ctx, s)
		for room, next := range map[string]string{"tea": "ter2", "milk": "/me sighs", "jam": ""} {
			typed("/join " + room)
			until("you are in #" + room)
			typed("hello")
			until("#" + room + " ada: hello")
			if err := s.Leave(ctx, room); err != nil { // as another client does
				t.Fatal(err)
			}
			until("you have left #" + room + "; press Enter, and what you write after that goes to #go")
			if typed(next); next != "" {
				until("that line was dropped")
			}
			typed("here")
			until("#go ada: here")
		}
		end()
		if said := f.texts(); len(said) != 6 {
			t.Errorf("said %q", said)
		}
	})
}

// TestPlainTellsWhyARoomIsGone. That a private one does not exist is said to those who may not enter it.
func TestPlainTellsWhyARoomIsGone(t *testing.T) {
	for room, c := range map[string]struct{ code, why, want string }{
		"go":  {comms.CodeNotAllowed, "you are banned from #go", "* you are not in #go any more: you are banned from #go\n"},
		board: {comms.CodeNoRoom, "there is no room #" + board + "; create it first", "* you are not in #board any more\n"},
	} {
		var out strings.Builder
		p := &plainClient{PlainOptions: PlainOptions{Out: &out, Script: true}, st: state.State{User: "ada"}.Apply(client.Joined{Room: room}).Open(room)}
		p.apply(client.Left{Room: room, Err: &client.RefusedError{Code: c.code, Message: c.why}})
		if out.String() != c.want {
			t.Errorf("%q, want %q", out.String(), c.want)
		}
	}
}

// TestPlainPrintsNoFormerText: a message is deleted while the shard's answer is on its way.
func TestPlainPrintsNoFormerText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveInBubble(t, "go")
		f.past = 50
		ctx, s := f.session(t)
		for what, ask := range map[string]func(*plainClient) bool{
			"search": func(p *plainClient) bool { return p.Search("message 50", false) },
			"goto":   func(p *plainClient) bool { return p.GoTo("50") },
		} {
			var out strings.Builder
			p := &plainClient{PlainOptions: PlainOptions{Session: s, Out: &out}, effects: effects{ctx: ctx, results: make(chan func())}}
			p.st = state.State{User: "ada"}.Open("go").Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 50}})
			ask(p)
			deletion := said("go", "bob", "deleted #50", 51)
			deletion.Fields = comms.DeletionOf(50).Fields()
			p.apply(deletion)
			(<-p.effects.results)()
			if got := out.String(); !strings.Contains(got, "#go 50 ") || strings.Contains(got, "message 50") {
				t.Errorf("%s prints\n%s", what, got)
			}
		}
	})
}

// TestADayIsFoundOverASlowLine by many questions: each of them may take as long as
// an answer does.
func TestADayIsFoundOverASlowLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := withPageTimeout(t.Context(), func(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
			select {
			case <-time.After(requestTimeout / 2):
				return comms.HistoryPage{Records: []comms.Record{{Seq: q.From, Time: int64(q.From)}}}, nil
			case <-ctx.Done():
				return comms.HistoryPage{}, ctx.Err()
			}
		})
		if seq, err := firstSince(slow, "go", 700, 1000); err != nil || seq != 700 {
			t.Errorf("got %d, %v", seq, err)
		}
	})
}

// TestPlainInvitesWhileItGoesOn: the race detector tells if the question reads what changes meanwhile.
func TestPlainInvitesWhileItGoesOn(t *testing.T) {
	ctx, s := serve(t, "go").session(t)
	p := &plainClient{PlainOptions: PlainOptions{Session: s, Out: io.Discard}, effects: effects{ctx: ctx, results: make(chan func())}, invitations: invitations{}}
	p.st, p.first = state.State{User: "ada"}.Open("ada+bob"), &client.Pending{Room: "ada+bob", Content: "hi"}
	p.postFirst()
	for range 100 {
		p.apply(said("go", "bob", "hello", 1))
	}
	<-p.effects.results
}

// TestPlainFindsInARoomThatCameBack what is newer than all that was printed, and prints nothing twice.
func TestPlainFindsInARoomThatCameBack(t *testing.T) {
	var out strings.Builder
	p := &plainClient{PlainOptions: PlainOptions{Out: &out}, st: state.State{User: "ada"}}
	pages := map[string]comms.SearchPage{}
	for i, room := range []string{"go", "tea"} {
		p.st = p.st.Apply(client.Joined{Room: room, Head: comms.Position{Seq: 1}})
		rec := said(room, "bob", "lunch", 1).Record
		rec.Time += int64(i)
		pages[room] = comms.SearchPage{From: 1, Records: []comms.Record{rec}, Time: rec.Time}
	}
	p.searchAll(state.Query{Text: "lunch"})
	p.search.Fail("tea", "no answer")
	for part := p.search.Next(); part != nil; part = p.search.Next() {
		p.search.Take(part, pages[part.Room])
	}
	p.printMatches()
	p.search.TryAgain("")
	p.search.Take(p.search.Next(), pages["tea"])
	p.printMatches()
	if got := out.String(); strings.Count(got, "#go 1 bob: lunch") != 1 || strings.Count(got, "#tea 1 bob: lunch") != 1 || !strings.Contains(got, "* 1 found; /find tries again\n") {
		t.Errorf("it prints\n%s", got)
	}
}
