package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
)

// handleSearchKey handles a key in the search overlay: it moves the selection, opens it, or edits the query.
func (a *app) handleSearchKey(e *tcell.EventKey) {
	search := a.chat.Search()
	switch act, _ := a.keys.find(e); {
	case e.Key() == tcell.KeyEscape, e.Key() == tcell.KeyCtrlC, e.Key() == tcell.KeyCtrlG:
		search.End()
	case e.Key() == tcell.KeyEnter:
		search.Confirm(a.ShowMatch)
	case e.Key() == tcell.KeyTab && search.Results().Scope == chat.InRoom, act.name == "find":
		search.Open(chat.Everywhere)
	case e.Key() == tcell.KeyTab && search.Results().Scope == chat.Everywhere:
		search.Open(chat.Public)
	case e.Key() == tcell.KeyTab:
		search.Open(chat.InRoom)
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
func (a *app) searchList() searchList { return searchList{a.chat.Search().Results(), a.view()} }
