package systemtest

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/plain"
	"positivity-exchange/comms"
)

// Line mode has no screen that keeps a user's text. This file checks what it prints of text that it does not post.

// lineModeUser is the user's interactive line mode in the watched rooms.
type lineModeUser struct {
	*lineTerminal
	interrupt func() (output string) // as with Ctrl-C
}

func (d *actionDesk) startLineMode(room string) lineModeUser {
	login := client.Options{Routers: []string{d.router}, User: randomUserName, Key: d.key, Dial: d.link.connect}
	session, err := client.Connect(d.t.Context(), login)
	d.must(err)
	term := &lineTerminal{entered: make(chan string, 100)}
	ctx, cancel := context.WithCancel(d.t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer session.Close()
		plain.Run(ctx, plain.Options{Session: session, Room: room, RoomIsExplicit: true, Backlog: 20, In: term, Out: term})
	}()
	time.Sleep(time.Second)
	return lineModeUser{term, func() string {
		cancel()
		<-ended
		close(term.entered)
		return term.output.String()
	}}
}

func (u lineModeUser) enter(line string) {
	u.entered <- line
	time.Sleep(time.Second)
}

func TestLineModeDoesNotGuessBetweenNamesakes(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		u := d.startLineMode("board")
		u.enter("x")
		u.interrupt()
		d.expectTexts(inBoard, "old a b c x")

		first := d.rooms[inBoard]
		d.create(inBoard, comms.NewPrivateRoom("board"))
		u = d.startLineMode("board")
		u.enter("secret")
		output := u.interrupt()
		for _, room := range []string{d.rooms[inBoard], first} {
			d.rooms[inBoard] = room
			if d.hasRead("bob", pendingAction{where: inBoard, text: "secret"}) {
				t.Errorf("the text is in %s", room)
			}
			if _, tie, _ := strings.Cut(output, "several rooms are called #board"); !strings.Contains(tie, room) {
				t.Errorf("the output does not offer %s:\n%s", room, output)
			}
		}
	})
}

func TestLineModePrintsUnsentTextAtTheExit(t *testing.T) {
	for name, c := range map[string]struct {
		pace        actionPace
		steps, want string
	}{
		"slow mode, offline": {inSlowMode, "my text|<unplug>", "not sent to #hall: my text"},
		"slow mode, stalled": {inSlowMode, "my text|<hold>", "not confirmed in #hall: my text"},
		"slow mode, online":  {inSlowMode, "my text", "when slow mode allows it"},
		"offline":            {fastLink, "<unplug>|my text", "not sent to #hall: my text"},
		"stalled":            {fastLink, "<hold>|my text", "not confirmed in #hall: my text"},
		"a direct message":   {fastLink, "<hold>|/dm bob my text", "/dm bob my text"},
		"behind a question":  {fastLink, " /topic tea|my text", "not sent to #hall:  /topic tea"},
	} {
		t.Run(name, func(t *testing.T) {
			inClientBubble(t, func(t *testing.T) {
				d := newActionDesk(t, c.pace)
				u := d.startLineMode("hall")
				for step := range strings.SplitSeq(c.steps, "|") {
					switch step {
					case "<unplug>":
						d.link.unplug()
						time.Sleep(time.Second)
					case "<hold>":
						d.link.hold()
					default:
						u.enter(step)
					}
				}
				if output := u.interrupt(); !strings.Contains(output, c.want) {
					t.Errorf("the output lacks %q:\n%s", c.want, output)
				}
			})
		})
	}
}

func TestLineModeReportsAWaitingMessageAfterABan(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, inSlowMode)
		u := d.startLineMode("hall")
		u.enter("my text")
		d.set(inHall, comms.FactRole+randomUserName, comms.RoleBanned)
		time.Sleep(2 * slowModePause)
		if output := u.interrupt(); strings.Count(output, "; the text was: my text") != 1 {
			t.Errorf("the output does not report the message once:\n%s", output)
		}
	})
}

func TestPipedLineModeFailsIfACommandsTextIsDropped(t *testing.T) {
	for input, want := range map[string]error{"/dm #nosuch my text\n": plain.ErrNotSent, "/nosuch my text\n": nil, "/help x\n": nil} {
		inClientBubble(t, func(t *testing.T) {
			d := newActionDesk(t, fastLink)
			login := client.Options{Routers: []string{d.router}, User: randomUserName, Key: d.key, Dial: d.link.connect}
			session, err := client.Connect(t.Context(), login)
			d.must(err)
			defer session.Close()
			opts := plain.Options{Session: session, Room: "hall", Script: true, In: strings.NewReader(input), Out: io.Discard}
			if err := plain.Run(t.Context(), opts); !errors.Is(err, want) {
				t.Errorf("%q: got %v, want %v", input, err, want)
			}
		})
	}
}
