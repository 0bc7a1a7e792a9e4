package web

import (
	"slices"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// maxCompletions is how many completions the page lists.
const maxCompletions = 8

// act carries out an action of the page other than "view". The page treats a missing response as a dead connection, so
// every action except "view", "input" and "pointer" gets one.
func (s *session) act(a action) {
	switch a.Do {
	case "input":
		s.chat.RecordInput()
		return
	case "pointer":
		s.chat.RecordPresence()
		return
	}
	s.respond, s.asked = true, max(s.asked, a.Ask)
	if !s.st.LoggedIn {
		return
	}
	switch a.Do {
	case "send":
		s.send(a)
	case "disconnect":
		s.handler.disconnectPage(sessionKey{s.key, a.Page})
	case "open":
		s.open(a)
	case "go":
		s.chat.RefreshRooms()
		s.switcher.waiting = append(s.switcher.waiting[max(0, len(s.switcher.waiting)-maxWaitingQueries):], a)
	case "end":
		s.chat.ShowNewest()
		s.viewport.request(scrollEnd, 0)
	case "jump":
		if a.Room == s.st.Active {
			s.followLink(a)
		}
	case "thread":
		s.openThread(a)
	case "missed":
		var first uint64
		if s.st, first = s.st.FirstNew(); first > 0 {
			s.chat.JumpTo(s.st.Active, first, s.show)
		}
	case "read":
		if a.Room == s.st.Active {
			s.chat.ReadRoom(a.Seq)
		}
	case "next-unread":
		s.goToNextUnread(a)
	case "read-all":
		s.chat.ReadAll()
	case "expand":
		s.viewport.expanded = a.Seq
	case "complete":
		s.complete(a.Text)
	case "tab":
		s.tab = earlyTab{a.Room, a.Text}
	case "describe":
		s.describing = a.outgoing()
	case "typing":
		if a.Room == s.st.Active {
			s.chat.ReportTyping()
		}
	case "pick":
		s.pick(a.Text)
	case "unpick":
		s.unpick(a.Text)
	case "refresh":
		s.refreshProfile()
	case "panel":
		s.setPanel(panelState{a.Panel, a.Text, a.Seq})
		s.panel.ask = a.Ask
	case "more-rooms":
		s.panel.morePages++
	case "more":
		if slices.Contains(searchPanels, s.panel.Name) {
			s.chat.Search().Move(len(s.chat.Search().Results().Found) + 1)
			s.chat.Search().Retry("")
		}
	case "done", "undo":
		s.markDone(a)
	case "accept":
		s.acceptInvitation(a)
	case "setup":
		s.finishSetup(a.Text)
	case "setup-done":
		s.firstRun, s.firstRunDone = nil, true
	case "admin":
		s.administer(a.Text)
	case "subscribe":
		s.subscribe(a)
	case "passkey":
		s.savePasskey(a)
	case "bot":
		s.manageBots(a.Text)
	case "email":
		s.manageEmail(a.Text)
	case "revoke":
		s.revokeDevice(a.Text)
	}
}

// send posts a message or runs a command.
func (s *session) send(a action) {
	if s.showDialogFor(a) {
		return
	}
	if a.Room == "" && s.st.IsWithoutRoom() {
		s.runWithoutRoom(a)
		return
	}
	if a.Room == "" {
		a.Room = s.fallbackRoom(a.Text)
	}
	if !a.numberMessages(s.st) {
		s.next.setOutcome(a.ID, chat.TargetNotFound)
		return
	}
	if a.meansUnseenMessage() {
		s.next.setOutcome(a.ID, "no message is displayed yet")
		return
	}
	if a.Opens {
		s.opening[a.ID] = comms.Answer{}
	}
	before := s.st.Current().Thread
	hasRun := s.chat.Send(a.outgoing(), views{s})
	s.adoptOverlay()
	if line, _ := syntax.Parse(a.Text); line.Command == "thread" && a.Opens && hasRun {
		s.adoptThread(a, before)
	}
}

// open opens the room that the user has chosen, at message a.Seq unless that is 0.
func (s *session) open(a action) {
	// The page has emptied the conversation and replaced the header, even if the room is the active one.
	s.choice, s.sent.page.Room, s.sent.header, s.viewport.room, s.viewport.pending = a.Choice, "", roomItem{}, "", nil
	s.st, s.sent.sums, s.viewport.isAway = s.st.CloseThread(), nil, false
	s.cancelLink()
	if a.Room == "" { // An external user has closed a failed destination, and the page follows the server.
		return
	}
	if a.Seq == 0 || a.Resume {
		s.chat.Open(a.Room)
		if s.st.Current().AtEnd() { // The page may remember a place from an earlier session.
			s.viewport.resumeAt(a.Room, a.Seq, a.Rows)
		}
		return
	}
	if r := s.st.Room(a.Room); r == nil || !r.Has(a.Seq) { // Otherwise the room opens directly at the message.
		s.chat.Open(a.Room)
	}
	s.followLink(a)
}

// followLink shows message a.Seq of a.Room.
func (s *session) followLink(a action) {
	s.link = a.Seq
	s.chat.OpenAt(a.Room, a.Seq, s.show)
}

// cancelLink keeps a message that is still loading from replacing the user's later choice.
func (s *session) cancelLink() {
	if s.link != 0 {
		s.link = 0
		s.chat.Input().Return()
	}
}

// goToNextUnread tells the page where the next unread item or room is.
func (s *session) goToNextUnread(a action) {
	room, seq := s.st.NextUnread()
	if room == "" {
		s.next.setOutcome(a.ID, "no unread messages")
		return
	}
	s.next.setOpened(a.ID, openedPlace{roomLink: s.roomLink(room), Seq: seq})
	s.next.setOutcome(a.ID, "")
}

// markDone marks the row of Later that a.Text links to as done, or undoes that. It requires no open room.
func (s *session) markDone(a action) {
	room, seq, _ := linktext.ParsePermalink(a.Text)
	if a.Do == "undo" {
		s.chat.Search().Undo(room, seq)
	} else {
		s.chat.MarkDone(room, seq)
	}
}

// adoptOverlay replaces a terminal overlay that a command has opened with its counterpart in the page.
func (s *session) adoptOverlay() {
	switch s.st.Overlay {
	case state.OverlaySearch:
		search := s.chat.Search()
		s.showPanel(panelState{Name: searchPanels[search.Results().Scope], Text: search.Query().String()})
	case state.OverlayBare:
		s.st.Overlay = state.OverlayNone
		views{s}.Copy("")
	}
}

// views implements the slash commands that depend on the front end.
type views struct{ *session }

func (v views) Help(about string) { v.showPanel(panelState{Name: "help", Text: about}) }

func (v views) List(prefix string) { v.showPanel(panelState{Name: "browse", Text: prefix}) }

func (v views) Copy(string) bool {
	v.chat.Say("In a browser, choose “Copy text” in a message's menu.")
	return false
}

func (v views) Show(room string, seq uint64) { v.show(room, seq) }

func (v views) ShowMatch(match state.Match) { v.chat.OpenMatch(match, v.show) }

func (v views) Quit() {
	v.chat.Say("Close the tab to quit. To sign out, open “Account and devices” below the room list.")
}
