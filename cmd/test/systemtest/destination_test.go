package systemtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/resources/testkit/testlevel"
)

// The page has its own rules for the input's destination. One table holds all front ends to the same behaviour.

func TestDestinationInTerminal(t *testing.T) {
	testlevel.System(t)
	for _, transitions := range destinationTable() {
		t.Run(transitions.name, func(t *testing.T) { atTerminalDesk(t, transitions.run) })
	}
}

func TestDestinationInLineMode(t *testing.T) {
	testlevel.System(t)
	needScreen := []string{ // Line mode has no finder, and cannot put a draft aside.
		"Esc does not take the draft along", "Esc restores the old room's draft", "a draft stays with the first place",
		"a place opens while the finder is open", "a reply to a question stays in the input",
	}
	for _, transitions := range destinationTable() {
		if !slices.Contains(needScreen, transitions.name) {
			t.Run(transitions.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { transitions.run(newLineModeDesk(t)) })
			})
		}
	}
}

func TestLongWebDestination(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newBrowserDesk(t)
	for _, transitions := range destinationTable() {
		d.note("%s", transitions.name)
		transitions.run(d)
	}
}

// asking stands for the destination while a question is open.
const asking place = "a question"

// transitions is a sequence of steps that starts in #general.
type transitions struct {
	name  string
	steps []transition
	want  map[string]place // where each text is stored at the end; nowhere: it is listed as not sent
}

// transition is a step, and the destination and the draft after it.
type transition struct {
	do          func(*desk)
	destination place
	draft       string
}

func destinationTable() []transitions {
	type step = func(*desk)
	types := func(text string) step { return func(d *desk) { d.types(text) } }
	presses := func(key userKey) step { return func(d *desk) { d.presses(key) } }
	finds := func(query string) step { return func(d *desk) { d.find(query) } }
	chooses := func(option string) step { return func(d *desk) { d.choose(option) } }
	creates := func(room string) step { return func(d *desk) { d.createRooms(room) } }
	isBannedFrom := func(room place) step { return func(d *desk) { d.ban(room) } }
	enters := func(line string) step {
		return func(d *desk) {
			d.types(line)
			d.presses(keyEnter)
		}
	}
	isInvitedTo := func(title string) step { return func(d *desk) { d.awaitInvitation(title) } }
	linkStalls := func(d *desk) { d.link.hold() }
	serverAnswers := func(d *desk) { d.link.repair() }
	hasReminders := func(count int) step { return func(d *desk) { d.awaitReminders(count) } }
	notes := conversationWith()

	return []transitions{
		{"the place opens", []transition{
			{creates("music"), "#general", ""},
			{linkStalls, "#general", ""},
			{enters("/join music"), opening, ""},
			{enters("a1."), opening, ""},
			{types("a2."), opening, "a2."},
			{serverAnswers, "#music", "a2."},
			{presses(keyEnter), "#music", ""},
		}, map[string]place{"a1.": "#music", "a2.": "#music"}},

		{"a new room opens", []transition{
			{linkStalls, "#general", ""},
			{enters("/private layoffs"), opening, ""},
			{types("b1"), opening, "b1"},
			{serverAnswers, "[layoffs]", "b1"},
			{enters("."), "[layoffs]", ""},
		}, map[string]place{"b1.": "[layoffs]"}},

		{"the place fails, and Esc returns", []transition{
			{linkStalls, "#general", ""},
			{enters("/join tae"), opening, ""},
			{enters("c1."), opening, ""},
			{types("c2."), opening, "c2."},
			{serverAnswers, failed, "c2."},
			{presses(keyEnter), failed, ""},
			{presses(keyEscape), "#general", ""},
			{enters("c3."), "#general", ""},
		}, map[string]place{"c1.": nowhere, "c2.": nowhere, "c3.": "#general"}},

		{"Esc does not take the draft along", []transition{
			{enters("/join tae"), failed, ""},
			{types("d1."), failed, "d1."},
			{presses(keyEscape), "#general", ""},
		}, map[string]place{"d1.": nowhere}},

		{"Esc restores the old room's draft", []transition{
			{isInvitedTo("jury"), "#general", ""},
			{types("e1."), "#general", "e1."},
			{finds("#jury"), "[jury]", ""},
			{isBannedFrom("[jury]"), failed, ""},
			{enters("e2."), failed, ""},
			{presses(keyEscape), "#general", "e1."},
			{presses(keyEnter), "#general", ""},
		}, map[string]place{"e1.": "#general", "e2.": nowhere}},

		{"a failure lasts until a room is chosen", []transition{
			{enters("/private Lay!offs"), failed, ""},
			{presses(keyEnter), failed, ""},
			{enters("f1."), failed, ""},
			{enters("f2."), failed, ""},
			{enters("/join tea"), "#tea", ""},
			{enters("f3."), "#tea", ""},
		}, map[string]place{"f1.": nowhere, "f2.": nowhere, "f3.": "#tea"}},

		{"a later choice wins over a place that opens", []transition{
			{linkStalls, "#general", ""},
			{enters("/private board"), opening, ""},
			{enters("g1."), opening, ""},
			{finds("#tea"), "#tea", ""},
			{enters("g2."), "#tea", ""},
			{serverAnswers, "#tea", ""},
		}, map[string]place{"g1.": "[board]", "g2.": "#tea"}},

		{"a later choice wins over a place that fails", []transition{
			{linkStalls, "#general", ""},
			{enters("/join tae"), opening, ""},
			{enters("h1."), opening, ""},
			{finds("#tea"), "#tea", ""},
			{types("h2."), "#tea", "h2."},
			{serverAnswers, "#tea", "h2."},
			{presses(keyEnter), "#tea", ""},
		}, map[string]place{"h1.": nowhere, "h2.": "#tea"}},

		{"a draft stays with the first place", []transition{
			{creates("books"), "#general", ""},
			{linkStalls, "#general", ""},
			{enters("/join books"), opening, ""},
			{types("i1."), opening, "i1."},
			{finds("#tea"), "#tea", ""},
			{serverAnswers, "#tea", ""},
			{enters("/join books"), "#books", "i1."},
			{presses(keyEnter), "#books", ""},
		}, map[string]place{"i1.": "#books"}},

		{"a place opens while the finder is open", []transition{
			{linkStalls, "#general", ""},
			{enters("/private minutes"), opening, ""},
			{presses(keyFinder), opening, ""},
			{serverAnswers, "[minutes]", ""},
			{enters("#tea"), "#tea", ""},
			{enters("m1."), "#tea", ""},
		}, map[string]place{"m1.": "#tea"}},

		{"a question about the recipient is answered", []transition{
			{linkStalls, "#general", ""},
			{enters("/dm priya j1."), opening, ""},
			{enters("j2."), opening, ""},
			{serverAnswers, asking, ""},
			{presses(keyEnter), asking, ""},
			{chooses("ps42"), "@ps42", ""},
		}, map[string]place{"j1.": "@ps42", "j2.": "@ps42"}},

		{"a reply to a question stays in the input", []transition{
			{enters("/topic #tea"), asking, ""},
			{enters("q1."), asking, "q1."},
			{presses(keyEnter), asking, "q1."},
			{presses(keyEscape), "#general", "q1."},
			{enters("q2."), "#general", ""},
		}, map[string]place{"q1.q2.": "#general"}},

		{"a flag is no name", []transition{
			{enters("/create --private board"), failed, ""},
			{enters("r1."), failed, ""},
			{presses(keyEscape), "#general", ""},
		}, map[string]place{"r1.": nowhere}},

		{"a question about the recipient is cancelled", []transition{
			{linkStalls, "#general", ""},
			{enters("/dm priya k1."), opening, ""},
			{enters("k2."), opening, ""},
			{serverAnswers, asking, ""},
			{presses(keyEscape), failed, ""},
			{presses(keyEscape), "#general", ""},
		}, map[string]place{"k1.": nowhere, "k2.": nowhere}},

		{"a reminder's note stays private", []transition{
			{linkStalls, "#general", ""},
			{enters("/remind me to n1. in 2 days"), "#general", ""},
			{enters("n2."), "#general", ""},
			{types("n3."), "#general", "n3."},
			{serverAnswers, "#general", "n3."},
			{presses(keyEnter), "#general", ""},
			{hasReminders(1), "#general", ""},
			{enters("/remind me in 2 days to n4."), "#general", ""},
			{hasReminders(2), "#general", ""},
		}, map[string]place{"n1.": notes, "n2.": "#general", "n3.": "#general", "n4.": notes}},

		{"a reminder fails with its place", []transition{
			{enters("/join tae"), failed, ""},
			{enters("/remind me to o1. in 2 days"), failed, ""},
			{presses(keyEscape), "#general", ""},
		}, map[string]place{"o1.": nowhere}},

		{"an invitation to another room opens nothing", []transition{
			{enters("/invite @pn7 #tea"), "#general", ""},
			{enters("p1."), "#general", ""},
		}, map[string]place{"p1.": "#general"}},

		{"a ban with a draft", []transition{
			{isInvitedTo("club"), "#general", ""},
			{enters("/join club"), "[club]", ""},
			{types("l1."), "[club]", "l1."},
			{isBannedFrom("[club]"), failed, "l1."},
			{presses(keyEnter), failed, ""},
			{enters("l2."), failed, ""},
			{finds("#tea"), "#tea", ""},
		}, map[string]place{"l1.": nowhere, "l2.": nowhere}},
	}
}

// awaitReminders waits until the user's account has a number of reminders.
func (d *desk) awaitReminders(want int) {
	d.awaitNoComplaint(func(sight) string {
		facts, err := d.sessions[randomUserName].Facts(d.t.Context(), comms.PersonalRoom(randomUserName))
		d.must(err)
		got := 0
		for _, fact := range facts {
			if entry, _ := later.Parse(fact.Key, fact.Value); entry.Due != 0 && d.placeOf(entry.Room) == conversationWith() {
				got++
			}
		}
		if got == want {
			return ""
		}
		return fmt.Sprintf("got %d reminders of notes, want %d", got, want)
	})
}

func (tr transitions) run(d *desk) {
	for i, step := range tr.steps {
		step.do(d)
		if _, isLineMode := d.frontEnd.(*lineTerminal); isLineMode && d.link.released != nil {
			continue // Line mode reads and prints nothing until the server answers.
		}
		d.awaitNoComplaint(func(s sight) string {
			if s.Question != "" {
				s.Destination = asking
			}
			if s.Destination == step.destination && s.Input == step.draft {
				return ""
			}
			return fmt.Sprintf("%s, step %d: got %s with the draft %q, want %s with %q",
				tr.name, i+1, s.Destination, s.Input, step.destination, step.draft)
		})
	}
	last := tr.steps[len(tr.steps)-1]
	d.awaitNoComplaint(func(s sight) string {
		got := tr.outcomes(d.stored(), s)
		if !maps.Equal(got, tr.want) || s.Destination != last.destination {
			return fmt.Sprintf("%s: got %q in %s, want %q in %s", tr.name, got, s.Destination, tr.want, last.destination)
		}
		return ""
	})
	d.tidy()
	d.find("#general")
	d.awaitDestination("#general")
}

// outcomes returns where each of the wanted texts is. A text that is stored twice has both places in one.
func (tr transitions) outcomes(stored []storedText, s sight) map[string]place {
	got := map[string]place{}
	for text := range tr.want {
		if strings.Contains(s.Unsent, text) {
			got[text] = nowhere
		}
		for _, m := range stored {
			if strings.Contains(m.text, text) {
				got[text] += m.where
			}
		}
	}
	return got
}
