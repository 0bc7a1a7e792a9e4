package tui

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

// Some bursts of input have two readings (see term/bursts.go), and the wrong one can post text in another room. The client
// then asks, and all input waits for the answer.

// readingTime is the pause in typing after which a key can be meant for the question.
const readingTime = 400 * time.Millisecond

// burstQuestion asks what the events in typeAhead mean.
type burstQuestion struct {
	readings []reading
	picked   int    // counted from 1; 0 if none
	awaited  string // see awaitedBy; the question ends by itself when this arrives
}

// reading is an answer to a burstQuestion.
type reading struct {
	label string
	apply func() // rewrites the waiting events
}

func (q burstQuestion) isOpen() bool { return q.readings != nil }

// offered returns the readings that the user can pick. Keys that were typed ahead never go on without what they await.
func (q *typeAhead) offered() []reading {
	if q.question.awaited != "" && len(q.events) > 1 {
		return nil
	}
	return q.question.readings
}

func (a *app) askTypedOrPasted() {
	a.ahead.question.readings = []reading{
		{"Typed: send or run each line", func() {}},
		{"Pasted: add all to the draft", func() {
			a.insertPaste(a.ahead.waitingText())
			a.ahead.events = nil
		}},
	}
}

// askToGoOnWithout asks whether the first waiting key may run although what it depends on has not arrived.
func (a *app) askToGoOnWithout(awaited string) {
	q := &a.ahead
	q.question.awaited = awaited
	q.question.readings = []reading{{"Go on with what the screen shows", func() { q.confirmed = q.events[0] }}}
}

// resolveEscOrAlt handles an ESC before the first waiting event. If Esc has nothing to close, it stands for Alt anyway,
// except before a slash. The usual keys for a draft or a selected message need no question either. But a character that
// may begin a word always needs one, unless it opens a list, which it also does when typed slowly after Esc.
func (a *app) resolveEscOrAlt(isInText bool) {
	q := &a.ahead
	key, isKey := q.events[0].(*tcell.EventKey)
	if !isKey {
		return
	}
	withAlt := term.ToLatinKey(tcell.NewEventKey(key.Key(), key.Rune(), key.Modifiers()|tcell.ModAlt))
	asAlt := reading{term.KeyName(withAlt), func() { q.events[0] = withAlt }}
	asEsc := reading{"Esc, then " + cmp.Or(term.KeyName(key), string(key.Rune())), func() {
		q.events = slices.Insert(q.events, 0, tcell.Event(tcell.NewEventKey(tcell.KeyEscape, 0, tcell.ModNone)))
	}}
	st := &a.st
	closes := st.Overlay != state.OverlayNone || st.Destination != nil || st.Chosen != 0 || st.Search != "" || a.inThread()
	act, isBound := a.keys.find(withAlt)
	editsDraft := (editsLine(act.name) || act.name == "newline") && !st.Draft().Empty() && st.Chosen == 0
	opensThread := act.name == "thread" && !a.inThread()
	isExpected := (editsDraft || opensThread) && st.Overlay == state.OverlayNone && st.Destination == nil
	mayBeginWord := isInText && !opensList(act.name)
	switch {
	case st.Page != state.PageChat, isExpected && !mayBeginWord:
		asAlt.apply()
	case !isBound:
		asEsc.apply()
	case closes, key.Rune() == '/', mayBeginWord:
		q.question.readings = []reading{asEsc, asAlt}
	default:
		asAlt.apply()
	}
}

// answerBurstQuestion reports whether the open question has consumed an event. Typing on never answers.
func (a *app) answerBurstQuestion(e tcell.Event) bool {
	q, waiting := &a.ahead.question, a.ahead.events
	key, isKey := e.(*tcell.EventKey)
	if !isKey || a.ahead.isInPaste || len(waiting) == 0 {
		_, isMouse := e.(*tcell.EventMouse)
		return isMouse
	}
	if key.Rune() == term.BurstRune { // One answer covers all parts of a slow paste.
		return true
	}
	hasPaused := e.When().Sub(waiting[len(waiting)-1].When()) >= readingTime
	canPick := hasPaused && key.Modifiers() == tcell.ModNone && len(a.ahead.offered()) > 0
	switch act, _ := a.keys.find(term.ToLatinKey(key)); {
	case act.name == "quit":
		a.abandonWaitingInput()
		return false
	case act.name == "interrupt", hasPaused && key.Key() == tcell.KeyEscape:
		a.abandonWaitingInput()
	case canPick && key.Key() == tcell.KeyDown:
		q.picked = min(q.picked+1, len(q.readings))
	case canPick && key.Key() == tcell.KeyUp:
		q.picked = max(q.picked-1, 1)
	case q.picked > 0 && key.Key() == tcell.KeyEnter:
		q.readings[q.picked-1].apply()
		*q = burstQuestion{}
	default:
		q.picked = 0
		return false
	}
	return true
}

// drawBurstQuestion draws the waiting text, and the readings below it.
func (a *app) drawBurstQuestion(w, h int) {
	q, readings, hint := a.ahead.question, a.ahead.offered(), "↑ ↓ select · Enter confirms · Esc cancels"
	if len(readings) == 0 {
		hint = "Esc cancels"
	}
	top := h - 1 - len(readings)
	title := "This arrived at once. Choose what you meant:"
	if q.awaited != "" {
		title = "Waiting for " + q.awaited + "…"
	}
	a.canvas.Put(1, 0, w-1, a.theme.Bold, title)
	drawFirstLines(a.view(), strings.TrimRight(a.ahead.waitingText(), "\n"), w, top-2)
	for i, one := range readings {
		style, mark := a.theme.Plain, "  "
		if i+1 == q.picked {
			style, mark = a.theme.Selected, "▸ "
		}
		a.canvas.Put(1, top+i, w-1, style, mark+one.label)
	}
	a.canvas.Put(1, h-1, w-1, a.theme.Dim, hint)
}
