package tui

import (
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/resources/contain"
)

// A link that stalls delivers keys together that were typed seconds apart. Down would then move in a list that the keys
// before it have yet to fill. So a key that depends on the screen lets the client catch up first, briefly. What needs
// the cluster for longer waits as a line, in chat.Input.

const (
	maxCatchUp    = 2 * time.Second
	maxPlaceWait  = chat.RequestTimeout    // see needsPlace
	maxTabCatchUp = 250 * time.Millisecond // see lateCompletion

	maxWaitingEvents = 1 << 15
)

// typeAhead holds the terminal's input that has not run yet.
type typeAhead struct {
	events    []tcell.Event
	lastAt    time.Time // when the last event that has run arrived
	isDrawn   bool      // a frame has followed that event, and all responses since
	busySince time.Time // when the client began to wait for the cluster; zero if it does not
	isInPaste bool      // the newest event is part of a marked paste
	question  burstQuestion
}

// receive queues an event of the terminal for runWaitingInput, unless it answers a burstQuestion.
func (a *app) receive(e tcell.Event) {
	if mark, isMark := e.(*tcell.EventPaste); isMark {
		a.ahead.isInPaste = mark.Start()
	}
	if a.ahead.question.isOpen() && len(a.ahead.events) > maxWaitingEvents {
		a.abandonWaitingInput()
	}
	switch e.(type) {
	case *tcell.EventKey, *tcell.EventPaste, *tcell.EventMouse:
		e = a.applyPrefix(e)
		if e != nil && a.ahead.question.isOpen() {
			e = a.answerBurstQuestion(e)
		}
		if e != nil {
			a.ahead.events = append(a.ahead.events, e)
		}
	default:
		a.handleTerminalEvent(e)
	}
}

// runWaitingInput runs events until one has to wait, and reports whether it needs another frame.
func (a *app) runWaitingInput(run func(tcell.Event)) (needsFrame bool) {
	q := &a.ahead
	for len(q.events) > 0 && !q.question.isOpen() && !a.quitting.wanted {
		e := q.events[0]
		key, isKey := e.(*tcell.EventKey)
		isKey = isKey && !a.st.Paste.Arriving
		isEscOrAlt := isKey && (key.Rune() == term.EscOrAltRune || key.Rune() == term.EscOrAltInTextRune)
		switch {
		case a.mustWait(e):
			return true
		case isKey && a.needsPlace(key) && strings.TrimSpace(q.waitingText()) != "": // The user has typed it blindly.
			a.withhold("the place that you asked for did not load in time")
		case isKey && key.Rune() == term.BurstRune:
			q.events = q.events[1:]
			a.askTypedOrPasted()
		case isEscOrAlt && len(q.events) == 1:
			return needsFrame // The key that follows is on its way.
		case isEscOrAlt:
			q.events = q.events[1:]
			a.resolveEscOrAlt(key.Rune() == term.EscOrAltInTextRune)
		default:
			q.events, q.lastAt, q.isDrawn = q.events[1:], e.When(), false
			run(e)
		}
		needsFrame = true
	}
	return needsFrame
}

// mustWait reports whether an event is ahead of the screen on which it depends.
func (a *app) mustWait(e tcell.Event) bool {
	q := &a.ahead
	if a.st.Paste.Arriving || a.st.Page != state.PageChat || len(q.events) > maxWaitingEvents {
		return false
	}
	key, isKey := e.(*tcell.EventKey)
	isInBurst := len(q.events) > 1 || e.When().Sub(q.lastAt) < frameTime
	switch {
	case isKey && a.needsPlace(key):
		return time.Since(e.When()) < maxPlaceWait || a.isCatchingUp(maxCatchUp)
	case !isInBurst && !a.opts.Remote:
		return false
	case isKey && key.Key() == tcell.KeyTab:
		return a.isCatchingUp(maxTabCatchUp) || !q.isDrawn
	case isKey && a.dependsOnScreen(key):
		return a.isCatchingUp(maxCatchUp) || !q.isDrawn
	}
	return a.st.Pending.Destination() != nil && a.isCatchingUp(maxCatchUp) // The place that is opening may have a draft.
}

// needsPlace reports whether a key chooses from, or moves on from, a place that the screen does not show yet.
func (a *app) needsPlace(e *tcell.EventKey) bool {
	act, _ := a.keys.find(e)
	switch {
	case act.name == "last-room" && a.chat.Input().IsLeavingActiveRoom():
	case act.name == "choose-older" && a.st.Pending.Destination() == nil && a.st.Chosen == 0 && a.st.Current().HasPending():
	case movesOn(act.name):
		return a.st.Overlay == state.OverlayNone && a.chat.Input().Progress() == chat.OpeningPlace
	case act.name == "choose-older":
		return a.st.Overlay == state.OverlayNone && a.chat.Input().Progress() >= chat.LoadingPlace
	case e.Key() == tcell.KeyEnter, e.Key() == tcell.KeyUp, e.Key() == tcell.KeyDown:
		return a.st.Overlay == state.OverlaySearch && a.chat.Input().Progress() >= chat.LoadingPlace
	}
	return false
}

// dependsOnScreen is true of all keys except those that write and send a message, scroll or quit.
func (a *app) dependsOnScreen(e *tcell.EventKey) bool {
	act, isBound := a.keys.find(e)
	if act.name == "send" && a.st.Overlay == state.OverlayNone {
		draft := strings.TrimSpace(a.st.Draft().String())
		return strings.HasPrefix(draft, "/") || a.st.Chosen != 0
	}
	if e.Rune() == '/' && a.st.Draft().Empty() { // A command refers to the messages that were displayed when it was begun.
		return true
	}
	isImmediate := slices.Contains([]string{"newline", "scroll-up", "scroll-down", "interrupt", "quit"}, act.name)
	return isBound && !isImmediate && !editsLine(act.name)
}

// isCatchingUp reports whether the client has been waiting for the cluster, but for less than limit.
func (a *app) isCatchingUp(limit time.Duration) bool {
	a.noteWaitForCluster()
	return time.Since(a.ahead.busySince) < limit
}

func (a *app) noteWaitForCluster() {
	if a.chat.Input().Progress() == chat.UpToDate {
		a.ahead.busySince = time.Time{}
	} else if a.ahead.busySince.IsZero() {
		a.ahead.busySince = time.Now()
	}
}

// waitingText returns the text of the events that have not run.
func (q *typeAhead) waitingText() string {
	var text []rune
	var buffer pasteBuffer
	for _, e := range q.events {
		if key, isKey := e.(*tcell.EventKey); isKey && term.KeyName(key) == "Backspace" {
			text = text[:max(0, len(text)-1)]
		} else if isKey {
			text = append(text, []rune(buffer.textOf(key))...)
		}
	}
	return string(text)
}

// abandonWaitingInput cancels the events that have not run.
func (a *app) abandonWaitingInput() {
	if a.mayLeadElsewhere() {
		a.withhold("you cancelled the question")
	} else {
		a.moveWaitingTextToDraft()
	}
}

// mayLeadElsewhere reports whether some of the waiting text may be meant for another room.
func (a *app) mayLeadElsewhere() bool {
	mayHaveAlt := a.ahead.question.isAboutEsc
	for _, e := range a.ahead.events {
		key, isKey := e.(*tcell.EventKey)
		if !isKey {
			continue
		}
		if mayHaveAlt {
			key = withAlt(key)
		}
		if act, _ := a.keys.find(key); changesPlace(act.name) {
			return true
		}
		mayHaveAlt = key.Rune() == term.EscOrAltRune || key.Rune() == term.EscOrAltInTextRune
	}
	opens := func(line string) bool { return command.Opens(line) != "" }
	text := a.ahead.waitingText()
	return text != "" && (a.queryInput() != nil || slices.ContainsFunc(strings.Split(text, "\n"), opens))
}

func changesPlace(action string) bool {
	opensList := slices.Contains([]string{"palette", "mentions", "search", "find", "bare"}, action)
	return opensList || strings.HasPrefix(action, "room-") || movesOn(action)
}

// movesOn reports whether the room that an action opens depends on the current one.
func movesOn(action string) bool {
	return slices.Contains([]string{"next-room", "previous-room", "next-unread", "last-room"}, action)
}

// withhold puts the waiting text into an input that has no room.
func (a *app) withhold(reason string) {
	if a.queryInput() != nil {
		a.st.Overlay = state.OverlayNone
	}
	a.chat.Input().Withhold(reason)
	endsLine := strings.HasSuffix(a.ahead.waitingText(), "\n")
	a.moveWaitingTextToDraft()
	if endsLine { // The user may type on without looking.
		a.insert("\n")
	}
}

func (a *app) moveWaitingTextToDraft() {
	a.insertPaste(a.ahead.waitingText())
	a.ahead.events, a.ahead.question = nil, burstQuestion{}
	a.st.Paste.Arriving = a.ahead.isInPaste // Its start mark is gone.
}

// keepInputAtExit moves the text that is in no draft yet to where it is saved.
func (a *app) keepInputAtExit() {
	defer contain.Recover(func() {}) // The state may be broken by an earlier panic, and must still be saved.
	a.abandonWaitingInput()
	if a.st.Overlay == state.OverlayPreview {
		a.closePastePreview(true)
	}
}
