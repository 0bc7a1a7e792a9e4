package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// A user edits one message on two devices. This file checks that no client undoes the newer edit unnoticed.

const conflictNotice = "your edit was not saved"

// editElsewhere replaces the user's message "old" in #hall from another device.
func (w *watchedRooms) editElsewhere(text string) {
	w.must(w.sessions[randomUserName].Edit(w.t.Context(), w.rooms[inHall], w.first[inHall]+1, text))
}

// storeUnconfirmed returns once an edit of "old" is stored, and cuts the link while the confirmation is on its way.
func (d *actionDesk) storeUnconfirmed(enter func(line string)) {
	d.link.setDelay(time.Second)
	enter("/edit #3 mine")
	d.await("the edit", func() bool { return d.current(inHall).order[1] == "mine" })
	d.link.unplug()
	d.link.setDelay(0)
}

func TestEditKeepsANewerOneInTerminal(t *testing.T) {
	offline := func(d *actionDesk) {
		d.link.unplug()
		d.perform("/edit #3 first")
		d.perform("/edit #3 mine")
	}
	unconfirmed := func(d *actionDesk) { d.storeUnconfirmed(d.perform) }
	for name, c := range map[string]struct {
		edit     func(*actionDesk)
		restarts bool
	}{
		"offline":                   {offline, false},
		"offline, and restarted":    {offline, true},
		"unconfirmed":               {unconfirmed, false},
		"unconfirmed and restarted": {unconfirmed, true},
	} {
		for _, hasNewer := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", newer edit: ", hasNewer), func(t *testing.T) {
				inClientBubble(t, func(t *testing.T) {
					d := newActionDesk(t, fastLink)
					d.editElsewhere("seen")
					d.goTo(inHall)
					c.edit(d)
					if hasNewer {
						d.editElsewhere("newer")
					}
					if c.restarts {
						d.perform("<quit>")
						d.link.repair()
						d.start()
						d.goTo(inHall)
					} else {
						d.link.repair()
					}
					if hasNewer {
						d.expectTexts(inHall, "newer a b c")
						d.perform("<see newer>")
						d.perform("<see /edit #3 mine>")
						d.perform("/retry")
						d.inject(tcell.KeyEnter, 0, tcell.ModNone)
					}
					d.expectTexts(inHall, "mine a b c")
					if strings.Contains(d.text(), "not sent") {
						t.Errorf("an edit is still listed:\n%s", d.text())
					}
				})
			})
		}
	}
}

func TestEditKeepsOneThatArrivesWhileTyping(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		d.goTo(inHall)
		d.write("/edit #3 mi")
		time.Sleep(time.Second)
		d.editElsewhere("newer")
		d.perform("<see newer>")
		d.perform("ne")
		d.perform("<see " + conflictNotice + ">")
		d.expectTexts(inHall, "newer a b c")
	})
}

func TestUnchangedEditShowsTheNewerText(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		d.goTo(inHall)
		d.write("/edit #3 old")
		time.Sleep(time.Second)
		d.editElsewhere("newer")
		d.perform("<see /edit #3 newer>")
		d.expectTexts(inHall, "newer a b c")
	})
}

func TestEditKeepsANewerOneInLineMode(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		term := d.startLineMode("hall")
		time.Sleep(time.Second)
		d.storeUnconfirmed(func(line string) { term.entered <- line })
		d.editElsewhere("newer")
		d.link.repair()
		d.expectTexts(inHall, "newer a b c")
		output := term.interrupt()
		for _, want := range []string{conflictNotice, "newer", "/edit #3 mine"} {
			if !strings.Contains(output, want) {
				t.Errorf("the output lacks %q:\n%s", want, output)
			}
		}
	})
}

func TestRewriteSeenChecksAllPartsOfAMessage(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		s, room := d.sessions[randomUserName], d.rooms[inHall]
		long := strings.Repeat("a line of the log\n", 2000)
		records, err := client.Pending{Room: room, Kind: comms.KindMessage, ID: "long", Content: long + "posted"}.Parts()
		d.must(err)
		var last client.Message
		for _, part := range records {
			last, err = s.SendRecord(t.Context(), part)
			d.must(err)
		}
		for _, c := range []struct{ seen, text, wantCode string }{
			{"unknown", long + "second", ""}, // There is no edit to undo.
			{long + "posted", long + "second", ""},
			{long + "posted", "changed " + long + "posted", comms.CodeEditConflict},
			{long + "second", "short", ""},
			{long + "second", "third", comms.CodeEditConflict},
		} {
			err := s.RewriteSeen(t.Context(), room, last.Seq, c.text, []string{comms.HashText(c.seen)})
			if got := refusal.Code(err); got != c.wantCode || (err != nil && got == "") {
				t.Errorf("%.10q after %.10q: got %v, want the code %q", c.text, c.seen, err, c.wantCode)
			}
		}
	})
}

func TestLongWebEditKeepsANewerOne(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	p, seq := d.tabs[0], d.first[inHall]+1
	p.do("Page.bringToFront", nil)
	startEdit := func(text string) {
		// A redrawn row loses its toolbar, so one script focuses the row and clicks.
		p.await(fmt.Sprintf(`($('#input').focus(), $('#rows [data-seq="%d"] article').focus(),
			$$('.toolbar [data-do=edit]').some(button => (button.click(), true)))`, seq))
		p.see("#context", "Editing")
		p.eval("$('#input').select()")
		p.typeText(text)
	}
	expectConflict := func(kept, newer string) {
		t.Helper()
		p.see("#outbox .failed", conflictNotice)
		p.see("#outbox .failed", kept)
		p.see("#rows", newer)
		d.awaitTexts(newer + " a b c")
		p.click("#outbox [data-do=retry]", "")
		d.awaitTexts(kept + " a b c")
		p.await("!$('#outbox .failed') && " + pageOutboxIsEmpty)
	}

	t.Log("the newer edit arrives while the user types")
	startEdit("typed")
	d.editElsewhere("newer1")
	p.see("#rows", "newer1")
	p.press("Enter", 0)
	expectConflict("typed", "newer1")

	t.Log("a rejected edit returns to the input as an edit")
	startEdit("moved")
	d.editElsewhere("newer2")
	p.see("#rows", "newer2")
	p.press("Enter", 0)
	p.click(".failed button", "Move to the input")
	p.see("#context", "Editing")
	p.press("Enter", 0)
	d.awaitTexts("moved a b c")
	p.await(pageOutboxIsEmpty)

	t.Log("the user's own edits do not conflict")
	d.unplug()
	for _, text := range []string{"first :wave:", "second"} {
		startEdit(text)
		p.press("Enter", 0)
	}
	d.repair()
	d.awaitTexts("second a b c")
	p.await(pageOutboxIsEmpty)

	t.Log("an edit waits offline, also in an entry that has no texts, as 0.13.0 stored it")
	for _, text := range []string{"offline", "saved"} {
		d.unplug()
		startEdit(text)
		p.press("Enter", 0)
		if text == "saved" {
			p.eval(`for (const key of Object.keys(localStorage).filter(key => key.startsWith('px.out.'))) {
				localStorage[key] = JSON.stringify({...JSON.parse(localStorage[key]), replaces: undefined, isUnseen: undefined})
			}`)
		}
		d.editElsewhere("newer-" + text)
		d.repair()
		expectConflict(text, "newer-"+text)
	}
}
