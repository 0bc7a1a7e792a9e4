package tui

import (
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/resources/contain"
)

// A link that stalls delivers keys together that were typed seconds apart. Shift-Up would then select a message before the
// one just sent is stored, and Tab complete a name before the directory has responded. So a key that depends on the screen
// waits until the earlier keys have had their effect, and later keys wait behind it.

const (
	// maxCatchUp is how long keys wait for the cluster without a question. The client must stay usable during an outage.
	maxCatchUp = 2 * time.Second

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
	confirmed tcell.Event // the key that may run without what it depends on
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
		if !a.ahead.question.isOpen() || !a.answerBurstQuestion(e) {
			a.ahead.events = append(a.ahead.events, e)
		}
	default:
		a.handleTerminalEvent(e)
	}
}

// runWaitingInput runs events until one has to wait, and reports whether it needs another frame.
func (a *app) runWaitingInput(run func(tcell.Event)) (needsFrame bool) {
	q := &a.ahead
	if q.question.awaited != "" && q.question.picked == 0 && a.awaitedBy(q.events[0]) == "" {
		q.question, q.isDrawn = burstQuestion{}, false
		q.busySince = time.Time{} // The cluster responds again, so the other responses are worth waiting for.
		return true               // The key acts on the room, which the question has covered.
	}
	for len(q.events) > 0 && !q.question.isOpen() && !a.quitting.wanted {
		e := q.events[0]
		key, isKey := e.(*tcell.EventKey)
		isKey = isKey && !a.st.Paste.Arriving
		isEscOrAlt := isKey && (key.Rune() == term.EscOrAltRune || key.Rune() == term.EscOrAltInTextRune)
		switch {
		case a.mustWait(e):
			return true
		case isKey && e != q.confirmed && a.awaitedBy(e) != "":
			a.askToGoOnWithout(a.awaitedBy(e))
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

// mustWait reports whether an event is ahead of the screen on which it depends. At a local terminal, only a burst can
// be, and the keys that depend on a message being stored, on a room being open or on the directory.
func (a *app) mustWait(e tcell.Event) bool {
	q := &a.ahead
	mayBeAhead := a.opts.Remote || len(q.events) > 1 || e.When().Sub(q.lastAt) < frameTime || a.awaitedBy(e) != ""
	if key, isKey := e.(*tcell.EventKey); isKey && !mayBeAhead {
		act, _ := a.keys.find(key)
		mayBeAhead = act.name == "choose-older" || act.name == "complete"
	}
	if !mayBeAhead || a.st.Paste.Arriving || a.st.Page != state.PageChat || len(q.events) > maxWaitingEvents {
		return false
	}
	if key, isKey := e.(*tcell.EventKey); isKey && a.dependsOnScreen(key) {
		return a.isCatchingUp() || !q.isDrawn
	}
	return a.st.Destination != nil && a.isCatchingUp() // The place that is opening may have a draft.
}

// awaitedBy names what has yet to arrive for a key that would otherwise choose another message, room or user, or returns
// "". Other commands need no such rule, because they wait for the cluster themselves.
func (a *app) awaitedBy(e tcell.Event) string {
	key, isKey := e.(*tcell.EventKey)
	if !isKey || a.st.Page != state.PageChat {
		return ""
	}
	choosesRow := slices.Contains([]tcell.Key{tcell.KeyEnter, tcell.KeyUp, tcell.KeyDown}, key.Key())
	if a.st.Overlay == state.OverlaySearch && choosesRow && a.chat.AwaitsMatch() {
		return "the search"
	}
	if a.st.Overlay != state.OverlayNone {
		return ""
	}
	act, _ := a.keys.find(key)
	line, _ := syntax.Parse(a.st.Draft().String())
	completesToStoredText := act.name == "complete" && line.Args == "" && (line.Command == "edit" || line.Command == "topic")
	usesLastChange := act.name == "choose-older" || completesToStoredText || (act.name == "send" && line.MayMeanLastMessage())
	isRelativeMove := slices.Contains([]string{"next-room", "previous-room", "next-unread", "last-room"}, act.name)
	switch {
	case usesLastChange && a.st.Chosen == 0 && a.chat.AwaitsOwnChange():
		return "your last message or edit"
	case isRelativeMove && a.chat.AwaitsPlace():
		return "the room to open"
	case !isRelativeMove && a.chat.AwaitsRoom() && a.usesRoomContent(key):
		return "the room's messages"
	case act.name == "complete" && a.chat.AwaitsNames():
		return "the list of users"
	}
	return ""
}

// usesRoomContent reports whether a key can depend on what the room has loaded. It lists the exceptions, so that a new
// action waits by default. They keep the client usable while a room does not load.
func (a *app) usesRoomContent(e *tcell.EventKey) bool {
	act, isBound := a.keys.find(e)
	draft := a.st.Draft().String()
	if a.st.Chosen != 0 && a.st.Destination == nil && !a.chat.AwaitsThread() {
		return false // The user has already chosen from the screen.
	}
	switch act.name {
	case "send":
		line, _ := syntax.Parse(draft)
		return line.UsesRoomContent() || (line.Row().Runs == syntax.InRoom && a.chat.AwaitsThread())
	case "complete", "complete-back":
		return command.NeedsDestination(draft)
	case "palette", "find", "mentions", "help", "clear", "suspend", "redraw", "editor", "rooms", "people", "numbers":
		return false
	}
	return isBound && a.dependsOnScreen(e) && !strings.HasPrefix(act.name, "room-")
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

// isCatchingUp reports whether the client has been waiting for the cluster, but for less than maxCatchUp.
func (a *app) isCatchingUp() bool {
	a.noteWaitForCluster()
	return time.Since(a.ahead.busySince) < maxCatchUp
}

func (a *app) noteWaitForCluster() {
	if !a.chat.AwaitsResponse() {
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

// abandonWaitingInput lists the text of the events that have not run as not sent.
func (a *app) abandonWaitingInput() {
	if text := a.ahead.waitingText(); strings.TrimSpace(text) != "" {
		a.chat.Withhold(strings.Split(text, "\n"))
	}
	a.ahead.events, a.ahead.question = nil, burstQuestion{}
	a.st.Paste.Arriving = a.ahead.isInPaste // Its start mark is gone.
}

// keepInputAtExit moves the text that is in no draft yet to where it is saved.
func (a *app) keepInputAtExit() {
	defer contain.Recover(func() {}) // The state may be broken by an earlier panic, and must still be saved.
	if a.st.Overlay == state.OverlayPreview {
		a.closePastePreview(true)
	}
	a.abandonWaitingInput()
}
