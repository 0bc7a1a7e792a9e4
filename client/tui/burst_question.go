package tui

import (
	"cmp"
	"fmt"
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
	readings   []reading
	picked     int  // counted from 1; 0 if none
	isAboutEsc bool // an ESC preceded the first waiting event
	mayBeRead  bool // the user has paused for readingTime since the question appeared

	lastKeyAt time.Time // when the newest key that the question has queued arrived; zero if there is none
}

// reading is an answer to a burstQuestion.
type reading struct {
	label string
	apply func() // rewrites the waiting events
}

func (q burstQuestion) isOpen() bool { return q.readings != nil }

func (a *app) askTypedOrPasted() {
	a.ahead.question.readings = []reading{
		{"Typed: send or run each line", func() {}},
		{"Pasted: add all to the draft", a.moveWaitingTextToDraft},
	}
}

func withAlt(key *tcell.EventKey) *tcell.EventKey {
	return term.ToLatinKey(tcell.NewEventKey(key.Key(), key.Rune(), key.Modifiers()|tcell.ModAlt))
}

// resolveEscOrAlt handles an ESC before the first waiting event. It asks if that key is a shortcut with Alt, except for the
// usual keys for a draft when no text follows them.
func (a *app) resolveEscOrAlt(isInText bool) {
	q := &a.ahead
	key, isKey := q.events[0].(*tcell.EventKey)
	if !isKey {
		return
	}
	shortcut := withAlt(key)
	asAlt := reading{term.KeyName(shortcut), func() { q.events[0] = shortcut }}
	asEsc := reading{"Esc, then " + cmp.Or(term.KeyName(key), string(key.Rune())), func() {
		q.events = slices.Insert(q.events, 0, tcell.Event(tcell.NewEventKey(tcell.KeyEscape, 0, tcell.ModNone)))
	}}
	st := &a.st
	act, isBound := a.keys.find(shortcut)
	editsDraft := (editsLine(act.name) || act.name == "newline") && !st.Draft().Empty() && st.Chosen == 0
	isExpected := editsDraft && st.Overlay == state.OverlayNone && st.Pending.Destination() == nil
	switch {
	case st.Page != state.PageChat, isExpected && !isInText:
		asAlt.apply()
	case !isBound:
		asEsc.apply()
	default:
		q.question = burstQuestion{readings: []reading{asEsc, asAlt}, isAboutEsc: true}
	}
}

// answerBurstQuestion returns the event to queue, or nil if the open question has consumed it. Typing on never answers.
func (a *app) answerBurstQuestion(e tcell.Event) tcell.Event {
	q, waiting := &a.ahead.question, a.ahead.events
	if _, isMouse := e.(*tcell.EventMouse); isMouse {
		return nil
	}
	key, isKey := e.(*tcell.EventKey)
	if !isKey || a.ahead.isInPaste || len(waiting) == 0 {
		return e
	}
	if key.Rune() == term.BurstRune { // One answer covers all parts of a slow paste.
		return nil
	}
	last := cmp.Or(q.lastKeyAt, waiting[len(waiting)-1].When())
	hasPaused := e.When().Sub(last) >= readingTime
	q.mayBeRead = q.mayBeRead || hasPaused
	canPick := hasPaused && key.Modifiers() == tcell.ModNone
	switch act, _ := a.keys.find(term.ToLatinKey(key)); {
	case act.name == "quit":
		a.abandonWaitingInput()
		return e
	case act.name == "interrupt", hasPaused && key.Key() == tcell.KeyEscape:
		a.abandonWaitingInput()
	case canPick && key.Key() == tcell.KeyDown:
		q.picked = min(q.picked+1, len(q.readings))
	case canPick && key.Key() == tcell.KeyUp:
		q.picked = max(q.picked-1, 1)
	case q.picked > 0 && key.Key() == tcell.KeyEnter:
		q.readings[q.picked-1].apply()
		*q = burstQuestion{}
	case q.mayBeRead && act.name == "send": // The text may be a reply to the question, so it stays in the draft.
		q.lastKeyAt = e.When()
		return tcell.NewEventKey(tcell.KeyEnter, 0, tcell.ModAlt)
	default:
		q.picked, q.lastKeyAt = 0, e.When()
		return e
	}
	return nil
}

// typedAheadRows returns the start and the end of the waiting text.
func (a *app) typedAheadRows() (rows []pendingRow) {
	lines := strings.FieldsFunc(a.ahead.waitingText(), func(r rune) bool { return r == '\n' })
	if len(lines) > maxPendingLines+1 {
		lines = append(lines[:maxPendingLines], fmt.Sprintf("and %d more", len(lines)-maxPendingLines-1), lines[len(lines)-1])
	}
	for _, line := range lines {
		rows = append(rows, pendingRow{text: fmt.Sprintf("%c %s", state.Queued, line), style: a.theme.Dim})
	}
	return rows
}

// burstRows returns the waiting text, the question and its readings.
func (a *app) burstRows() []pendingRow {
	rows := append(a.typedAheadRows(), pendingRow{text: "This arrived at once. Choose what you meant:", style: a.theme.Bold})
	for i, one := range a.ahead.question.readings {
		rows = append(rows, a.optionRow(one.label, i+1, a.ahead.question.picked))
	}
	return rows
}
