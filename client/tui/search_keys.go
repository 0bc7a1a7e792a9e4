package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
)

// scopeStep is the scope to which Tab leads, and the hint for that.
type scopeStep struct {
	scope chat.Scope
	hint  string
}

// nextScope returns the step from a scope. An external user skips the public rooms.
func nextScope(st *state.State, from chat.Scope) scopeStep {
	if from == chat.Everywhere && st.Server.External {
		from = chat.Public
	}
	return nextScopes[from]
}

var nextScopes = map[chat.Scope]scopeStep{
	chat.InRoom:     {chat.Everywhere, "Tab searches all rooms"},
	chat.Everywhere: {chat.Public, "Tab adds other public rooms"},
	chat.Public:     {chat.InRoom, "Tab searches this room"},
	chat.ForUser:    {chat.Threads, "Tab lists threads"},
	chat.Threads:    {chat.Later, "Tab lists Later"},
	chat.Later:      {chat.ForUser, "Tab lists Activity"},
}

// handleSearchKey handles a key in the search overlay: it moves the selection, opens it, or edits the query.
func (a *app) handleSearchKey(e *tcell.EventKey) {
	search := a.chat.Search()
	switch act, _ := a.keys.find(e); {
	case e.Key() == tcell.KeyEscape, e.Key() == tcell.KeyCtrlC, e.Key() == tcell.KeyCtrlG:
		search.End()
	case e.Key() == tcell.KeyEnter:
		search.Confirm(a.ShowMatch)
	case act.name == "find":
		search.Open(chat.Everywhere)
	case e.Key() == tcell.KeyTab:
		search.Open(nextScope(&a.st, search.Results().Scope).scope)
	case e.Key() == tcell.KeyCtrlX:
		search.Done()
	case act.name == "mentions":
		search.Open(chat.ForUser)
	case e.Key() == tcell.KeyDown, e.Key() == tcell.KeyCtrlN, act.name == "search", act.name == "search-again":
		search.Move(1)
	case e.Key() == tcell.KeyUp, e.Key() == tcell.KeyCtrlP, e.Key() == tcell.KeyBacktab:
		search.Move(-1)
	case e.Key() == tcell.KeyPgDn:
		search.Move(a.drawn.height - 1)
	case e.Key() == tcell.KeyPgUp:
		search.Move(1 - a.drawn.height)
	default:
		a.handleFieldKey(e)
	}
}

// ShowMatch jumps to a match in its room. It selects the message, because nearby messages may match too.
func (a *app) ShowMatch(match state.Match) {
	a.chat.OpenMatch(match, a.Show)
	a.st.Overlay = state.OverlayNone
}

// searchList returns the search results for drawing.
func (a *app) searchList() searchList {
	search := a.chat.Search()
	mark := func(m state.Match) state.Mark { return search.Mark(m, a.chat.ClockLayout()) }
	return searchList{search.Results(), a.view(), mark}
}
