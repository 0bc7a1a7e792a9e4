package web

import (
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// maxCompletions is how many completions the page lists.
const maxCompletions = 8

// act carries out an action of the page, and reports whether a frame may be needed. The page treats a missing response
// as a dead connection, so every action except "view" and "input" gets one.
func (s *session) act(a action) (changed bool) {
	switch a.Do {
	case "view":
		return s.applyView(a)
	case "input":
		s.chat.RecordInput()
		return true
	}
	s.respond = true
	if !s.st.LoggedIn {
		if a.Do == "login" {
			s.logIn(a)
		}
		return true
	}
	switch a.Do {
	case "send":
		s.chat.Send(chat.Outgoing{Room: a.Room, Line: a.Text, ID: a.ID, Seen: a.Seen, ReplyTo: a.Reply, File: a.File}, views{s})
		s.adoptOverlay()
	case "open":
		s.chat.Open(a.Room)
	case "end":
		s.chat.ShowNewest()
		s.viewport.request(scrollEnd, 0)
	case "jump":
		s.chat.JumpTo(a.Room, a.Seq, s.show)
	case "missed":
		var first uint64
		if s.st, first = s.st.FirstNew(); first > 0 {
			s.chat.JumpTo(s.st.Active, first, s.show)
		}
	case "read-all":
		s.chat.ReadAll()
	case "expand":
		s.viewport.expanded = a.Seq
	case "edit":
		if l, loaded := s.st.Current().MessageOf(a.Seq); loaded && l.CanChange() {
			s.next.Edit = &messageText{l.Seq, s.st.Current().Whole(l).Text()}
		}
	case "complete":
		word, list := command.Completions(s.st, a.Text)
		s.next.Completions = &completions{a.Text, word, list[:min(len(list), maxCompletions)]}
	case "panel":
		s.setPanel(panelState{a.Panel, a.Text, a.Seq})
	case "more":
		if s.st.Overlay == state.OverlaySearch {
			s.chat.Search().Move(len(s.chat.Search().Results().Found) + 1)
			s.chat.Search().Retry("")
		}
	case "revoke":
		s.revokeDevice(a.Text)
	case "signout":
		s.signOut()
	}
	return true
}

// logIn logs in with a.Text, which is a name and optionally a code, and then opens a.Room.
func (s *session) logIn(a action) {
	if s.opts.Room = a.Room; comms.CheckRoomName(a.Room) != nil {
		s.opts.Room = ""
	}
	s.opts.RoomIsResumed = a.Resume
	s.chat.RecordInput()
	s.st.Connect.GoTo(state.FieldName)
	s.st.Connect.Taken = "" // the form has a separate field for the code
	s.chat.EditLoginField(func(lineedit.Input) lineedit.Input { return lineedit.NewInput(a.Text) })
	s.chat.LogIn()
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

func (v views) List(prefix string) {
	v.chat.ListRooms(prefix)
	v.showPanel(panelState{Name: "rooms", Text: prefix})
}

func (v views) Copy(string) bool {
	v.chat.Say("In a browser, select the text to copy it.")
	return false
}

func (v views) Show(room string, seq uint64) { v.show(room, seq) }

func (v views) ShowMatch(match state.Match) { v.chat.JumpTo(match.Room, match.Seq, v.show) }

func (v views) Quit() {
	v.chat.Say("Close the tab to quit. To sign out, open “Account and devices” below the room list.")
}
