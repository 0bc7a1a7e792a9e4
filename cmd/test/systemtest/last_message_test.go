package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/resources/testkit/testlevel"
)

// The terminal and the page each have the rule for /edit and /delete without a target; see pending.Written. This file
// runs one table against both.

// lastMessageCase has the lines that follow the user's message "x". A step "?TEXT" confirms a question that quotes TEXT.
type lastMessageCase struct {
	name        string
	steps, want string
	onlyOffline bool
}

func lastMessageCases() []lastMessageCase {
	return []lastMessageCase{
		{name: "its own message", steps: "/edit y|/edit z", want: "z"},
		{name: "an unsent message", steps: "y|/edit z|y|/delete", want: "x z"},
		{name: "a deletion", steps: "y|/delete|/edit z|?x", want: "z"},
		{name: "a confirmed edit", steps: "/shedule|/edit y|?x|/edit z", want: "z"},
		{name: "an edit of another message", steps: "/edit #OLD y|/delete|?x|/edit #OLD old", want: ""},
		{name: "a scheduled message", steps: "/schedule 2h: later|/edit y|?x", want: "y"},
		{name: "a misspelled command", steps: "/shedule 2h: later|/edit y|?x", want: "y"},
		{name: "a misspelled time", steps: "/schedule tomorow 9am: later|/edit y|?x", want: "y"},
		{name: "a cancellation", steps: "/schedule cancel 99|/delete|?x", want: ""},
		{name: "an unsent message and a command", steps: "y|/shedule 2h: later|/edit z|?y", want: "x z"},
		{name: "taking back a /schedule", steps: "/schedule 2h: secret|/delete|/delete|?x", want: "", onlyOffline: true},
	}
}

// play runs the steps. enter must replace a rejected line that has stayed in the input.
func (c lastMessageCase) play(w *watchedRooms, enter, confirm func(string)) {
	for step := range strings.SplitSeq(strings.ReplaceAll(c.steps, "OLD", fmt.Sprint(w.first[inHall]+1)), "|") {
		if quoted, isQuestion := strings.CutPrefix(step, "?"); isQuestion {
			confirm("“" + quoted + "”?")
		} else {
			enter(step)
		}
	}
}

func (c lastMessageCase) texts() string { return strings.TrimSpace("old a b c " + c.want) }

func (w *watchedRooms) expectNoScheduledSecret() {
	s := w.sessions[randomUserName]
	personal, err := chat.LoadPersonal(w.t.Context(), s)
	w.must(err)
	for _, entry := range personal.Scheduled() {
		if chat.ScheduledText(w.t.Context(), s, entry).Content == "secret" {
			w.t.Error("the secret is scheduled")
		}
	}
}

func TestChangeOfLastMessageInTerminal(t *testing.T) {
	testlevel.System(t)
	for _, c := range lastMessageCases() {
		for _, isOffline := range []bool{false, true} {
			if c.onlyOffline && !isOffline {
				continue
			}
			t.Run(fmt.Sprintf("%s,offline=%t", c.name, isOffline), func(t *testing.T) {
				inClientBubble(t, func(t *testing.T) {
					d := newActionDesk(t, fastLink)
					d.goTo(inHall)
					d.perform("x")
					d.perform("<see x ✓>")
					if isOffline {
						d.perform("<unplug>")
						d.perform("<see cannot reach>")
					}
					enter := func(line string) {
						d.perform("<clear>")
						d.perform(line)
					}
					c.play(d.watchedRooms, enter, func(question string) {
						d.perform("<see " + question + ">")
						d.perform("<confirm>")
					})
					d.link.repair()
					d.expectTexts(inHall, c.texts())
					d.expectNoScheduledSecret()
				})
			})
		}
	}
}

func TestChangeOfLastMessageInLineMode(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		u := d.startLineMode("hall")
		for _, line := range []string{"x", "/edit y", "/edit z", "/schedule 2h: later", "/edit secret", "/2"} {
			u.enter(line)
		}
		time.Sleep(time.Second)
		if output := u.interrupt(); !strings.Contains(output, "“z”?") {
			t.Errorf("the output has no question:\n%s", output)
		}
		d.expectTexts(inHall, "old a b c z")
	})
}

func TestLongWebChangeOfLastMessage(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	p := d.tabs[0]
	d.tabs[1].close()
	d.tabs[1] = p
	for _, c := range lastMessageCases() {
		for _, isOffline := range []bool{false, true} {
			if c.onlyOffline && !isOffline {
				continue
			}
			t.Logf("%s, offline: %t", c.name, isOffline)
			d.openNew(inHall, false)
			enter := func(line string) {
				if !isOffline {
					p.await(pageOutboxIsEmpty) // A rejected line may return to the input until then.
				}
				p.eval("$('#input').select()")
				d.enter(0, line)
			}
			enter("x")
			p.seeStored("x")
			if isOffline {
				d.unplug()
			}
			c.play(d.watchedRooms, enter, func(question string) {
				p.see("#question", question)
				d.confirm(0)
			})
			d.repair()
			p.await(pageOutboxIsEmpty)
			d.awaitTexts(c.texts())
		}
	}
	d.expectNoScheduledSecret()
}

// Up shows the message that it opens, so it needs no question.
func TestLongWebUpOpensTheLastMessageAfterScheduling(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	p := d.p
	d.startIn(0)
	p.performAll("the agenda|<Enter>|/schedule 1h: later|<Enter>")
	p.see("#composer", "1 message scheduled")
	p.press("ArrowUp", 0)
	p.seeInput("the agenda")
}
