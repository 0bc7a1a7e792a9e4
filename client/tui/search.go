package tui

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

const (
	loadedPage     = 10                     // matches per step through loaded records, which needs no round trip
	searchDebounce = 150 * time.Millisecond // pause in typing before shards are queried

)

// scope selects where a search looks and what it looks for.
type scope int

const (
	inRoom     scope = iota // text in the active room
	everywhere              // text in all joined rooms
	forUser                 // mentions of the user in all joined rooms
)

// search is the state of the search overlay. The search stays active, and its results can be reopened, while
// State.Search holds its text.
type search struct {
	query    lineedit.Input
	origin   viewport    // the viewport before the search
	matches  *matches    // results for the latest query; nil before the first search
	selected int         // index into matches.Found
	drawn    state.Match // the highlighted match in the last frame; Enter opens it even if newer ones have arrived
}

// matches holds the results of one query. Each query gets a new value, so that late responses cannot mix with newer
// results.
type matches struct {
	*state.Search
	scope    scope
	rooms    []string           // the rooms to search
	text     string             // the value of State.Search for this query
	since    int64              // oldest time to search for now, in Unix milliseconds; 0: no limit
	stop     context.CancelFunc // cancels the pending request; nil if there is none
	delay    time.Duration      // wait before the next request
	timedOut chat.TimedOutShards
}

// openSearch reopens the results of the active search, or starts a new search. Changing the scope keeps the query.
func (a *app) openSearch(where scope) {
	switch s := &a.search; {
	case !a.searchActive() && a.st.Overlay != state.OverlaySearch:
		s.query = lineedit.Input{}
		a.searchFor(where)
	case s.matches.scope != where:
		a.searchFor(where)
	}
	a.st.Overlay = state.OverlaySearch
	a.findMore()
}

// searchActive reports whether a search is active.
func (a *app) searchActive() bool {
	m := a.search.matches
	return m != nil && a.st.Search != "" && m.text == a.st.Search
}

// isListing reports whether m is on the screen. If it is not, a response triggers no further request.
func (a *app) isListing(m *matches) bool {
	return a.search.matches == m && a.st.Overlay == state.OverlaySearch
}

// Search lists the messages that contain text, in the active room or in all rooms. An empty text jumps to the next
// older match.
func (a *app) Search(text string, all bool) bool {
	s, where := &a.search, inRoom
	if all {
		where = everywhere
	}
	switch {
	case text == "" && a.st.Search == "":
		return a.refuse("search for what? /search TEXT, /find TEXT")
	case text != "" || !a.searchActive():
		s.query = lineedit.NewInput(cmp.Or(text, a.st.Search))
		a.searchFor(where)
	case s.selected+1 < len(s.matches.Found):
		s.selected++
		a.showMatch()
		return true
	case s.matches.Back() == 0:
		a.Say("no older message in %s is found for %q", a.searchedText(), s.query.String())
		return true
	}
	a.st.Overlay = state.OverlaySearch
	a.findMore()
	return true
}

// Mentions lists the mentions of the user in all rooms.
func (a *app) Mentions() { a.openSearch(forUser) }

// searchFor starts a search for the current query. findMore fetches its matches.
func (a *app) searchFor(where scope) {
	s := &a.search
	s.cancelRequest()
	if !a.searchActive() && a.st.Overlay != state.OverlaySearch { // otherwise only the query is changing
		s.origin = a.currentViewport()
	}
	m := &matches{scope: where, rooms: []string{a.st.Active}, timedOut: chat.TimedOutShards{}}
	if where != inRoom {
		m.rooms = a.st.InRooms()
	}
	q := state.ParseQuery(s.query.String())
	if q.ForUser = where == forUser; q.ForUser {
		m.text, m.since = a.st.User, a.st.Now.Add(-chat.RecentMentions).UnixMilli()
	}
	m.text, m.Search = cmp.Or(q.Text, m.text), a.st.Find(q, m.rooms)
	s.matches, s.selected, s.drawn, a.st.Search = m, 0, state.Match{}, m.text
}

// applyChange updates the matches after a message is edited or deleted.
func (s *search) applyChange(m client.Message) {
	if s.matches != nil {
		s.matches.Change(m.Room, m.Record)
	}
}

// forget removes the matches of a room that the user is no longer in.
func (s *search) forget(room string) {
	if s.matches != nil {
		s.matches.Forget(room)
		s.matches.rooms = slices.DeleteFunc(s.matches.rooms, func(name string) bool { return name == room })
		s.selected = max(0, min(s.selected, len(s.matches.Found)-1))
	}
}

// cancelRequest cancels the pending search request, if any.
func (s *search) cancelRequest() {
	if s.matches != nil && s.matches.stop != nil {
		s.matches.stop()
	}
}

// endSearch ends the search and restores the previous viewport.
func (a *app) endSearch() {
	listed := a.st.Overlay == state.OverlaySearch
	if listed {
		a.st.Overlay = state.OverlayNone
	}
	if listed || a.searchActive() {
		a.search.cancelRequest()
		a.returnTo(a.search.origin)
	}
	a.st.Search = ""
}

// dropSearch discards the search and its results.
func (a *app) dropSearch() {
	a.search.cancelRequest()
	if a.search, a.st.Search = (search{}), ""; a.st.Overlay == state.OverlaySearch {
		a.st.Overlay = state.OverlayNone
	}
}

// searchKey handles a key in the search overlay: it moves the selection, opens it, or edits the query.
func (a *app) searchKey(e *tcell.EventKey) {
	switch act, _ := a.keys.find(e); {
	case e.Key() == tcell.KeyEscape, e.Key() == tcell.KeyCtrlC, e.Key() == tcell.KeyCtrlG:
		a.endSearch()
	case e.Key() == tcell.KeyEnter && len(a.search.matches.Found) > 0:
		if drawn := a.search.matches.Index(a.search.drawn); drawn >= 0 {
			a.search.selected = drawn
		}
		a.showMatch()
	case e.Key() == tcell.KeyEnter:
		a.searchAgain("")
	case e.Key() == tcell.KeyTab && a.search.matches.scope == inRoom, act.name == "find":
		a.openSearch(everywhere)
	case e.Key() == tcell.KeyTab:
		a.openSearch(inRoom)
	case act.name == "mentions":
		a.openSearch(forUser)
	case e.Key() == tcell.KeyDown, e.Key() == tcell.KeyCtrlN, act.name == "search", act.name == "search-again":
		a.selectMatch(1)
	case e.Key() == tcell.KeyUp, e.Key() == tcell.KeyCtrlP, e.Key() == tcell.KeyBacktab:
		a.selectMatch(-1)
	case e.Key() == tcell.KeyPgDn:
		a.selectMatch(a.drawn.height - 1)
	case e.Key() == tcell.KeyPgUp:
		a.selectMatch(1 - a.drawn.height)
	default:
		a.fieldKey(e)
	}
}

// selectMatch moves the selection by some matches; positive is towards older ones.
func (a *app) selectMatch(by int) {
	s := &a.search
	if last := len(s.matches.Found) - 1; s.selected+by > last {
		s.matches.since = 0
	}
	s.selected, s.drawn = max(0, min(s.selected+by, len(s.matches.Found)-1)), state.Match{}
	a.findMore()
}

// showMatch jumps to the selected match in its room. It selects the message, because nearby messages may match too.
func (a *app) showMatch() {
	match := a.search.matches.Found[a.search.selected]
	a.jumpTo(match.Room, match.Seq, a.attention.keys, func() {
		a.st.Overlay = state.OverlayNone
		a.selectMessage(0)
		if l, ok := a.st.Current().MessageOf(match.Seq); ok && a.view().IsSelectable(l) {
			a.selectMessage(l.Seq)
		}
	})
}

// editSearch edits the query. It searches loaded records immediately, and queries the shards once the user stops
// typing.
func (a *app) editSearch(change func(lineedit.Input) lineedit.Input) {
	s := &a.search
	before := s.query.String()
	if s.query = change(s.query); s.query.String() == before {
		return
	}
	a.searchFor(s.matches.scope)
	if m := s.matches; a.findLoaded(frameTime) {
		a.effects.After(searchDebounce, func() {
			if a.isListing(m) {
				a.findMore()
			}
		})
	}
}
