package chat

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

const (
	loadedPage     = 10                     // matches collected per step from records already in memory
	typingBudget   = 16 * time.Millisecond  // time limit for searching in-memory records after each key press
	searchDebounce = 150 * time.Millisecond // pause in typing before shards are queried

)

// Scope selects where a search looks and what it looks for.
type Scope int

const (
	InRoom     Scope = iota // text in the active room
	Everywhere              // text in all joined rooms
	ForUser                 // Activity: the unread items, and then earlier mentions of the user
	Public                  // text in all joined rooms and in the other public rooms
	Threads                 // the threads that the user follows
	Later                   // the messages that the user keeps for later
)

// IsList reports whether the scope has results without a query.
func (s Scope) IsList() bool { return s == ForUser || s == Threads || s == Later }

// Search runs the user's searches. Its results are listed while State.Overlay is OverlaySearch, or after Dock.
// The search stays active, and its results can be reopened, while State.Search holds its text. Call Open or Run
// before Edit, Move and Confirm.
type Search struct {
	core      *core
	viewports viewports

	query    lineedit.Input
	origin   Viewport     // the viewport before the search
	matches  *matches     // results for the latest query; nil before the first search
	selected int          // index into matches.Found
	drawn    state.Match  // the highlighted match in the last frame; Enter opens it even if newer ones have arrived
	docked   bool         // the results are listed beside the conversation
	public   *publicRooms // nil until a query needs them

	referenced *referenced // nil until rows are listed
}

// matches holds the results of one query. Each query gets a new value, so that late responses cannot mix with newer
// results.
type matches struct {
	*state.Search
	scope    Scope
	text     string // the text to highlight; equals State.Search while this query is active
	resolved string // the query, with a username in its from: filter

	isDebouncing bool               // the first request waits for searchDebounce
	isAmbiguous  bool               // the from: filter names several users
	since        int64              // current limit on how far back to search, in Unix milliseconds; 0: no limit
	cancel       context.CancelFunc // cancels the pending requests; nil if there are none
	delay        time.Duration      // wait before the next request
	timedOut     TimedOutShards
	outdated     state.Names // the rooms whose threads have changed since they were listed
}

// Open reopens the results of the active search, or starts a new search. Changing the scope keeps the query.
func (s *Search) Open(where Scope) {
	if !s.isListed() {
		s.referenced = nil // No events announce expiry, or changes in rooms that the user has left.
	}
	switch {
	case !s.Active() && !s.isListed():
		s.query = lineedit.Input{}
		s.startSearch(where)
	case s.matches.scope != where:
		s.startSearch(where)
	case where == Threads && !s.isListed(): // It has missed the replies since.
		s.startSearch(where)
	}
	s.core.st.Overlay = state.OverlaySearch
	s.findMore()
}

// Active reports whether a search is active.
func (s *Search) Active() bool {
	m := s.matches
	return m != nil && s.core.st.Search != "" && m.text == s.core.st.Search
}

// isListing reports whether the results m are on the screen. Further pages are requested only while they are.
func (s *Search) isListing(m *matches) bool {
	return s.matches == m && s.isListed()
}

// isListed reports whether any results are on the screen.
func (s *Search) isListed() bool { return s.docked || s.core.st.Overlay == state.OverlaySearch }

// Dock moves the listed results from the overlay to a pane beside the conversation. They stay there while the user
// reads and opens rooms, until Undock.
func (s *Search) Dock() { s.docked, s.core.st.Overlay = true, state.OverlayNone }

// Undock discards a docked search. Unlike End, it keeps the viewport.
func (s *Search) Undock() {
	if s.docked {
		s.reset()
	}
}

// Run lists the messages that contain text, in the active room or in all rooms. An empty text jumps to the next
// older match, by calling show.
func (s *Search) Run(text string, all bool, show func(state.Match)) bool {
	where := InRoom
	if all {
		where = Everywhere
	}
	switch {
	case text == "" && s.core.st.Search == "":
		return s.core.refuse("usage: /search TEXT for this room, /find TEXT for all rooms")
	case text != "" || !s.Active():
		s.query = lineedit.NewInput(cmp.Or(text, s.core.st.Search))
		s.startSearch(where)
	case s.selected+1 < len(s.matches.Found):
		s.selected++
		show(s.matches.Found[s.selected])
		return true
	case s.matches.Back() == 0:
		s.core.Say("no older match in %s for %q", s.scopeText(), s.query.String())
		return true
	}
	s.core.st.Overlay = state.OverlaySearch
	s.findMore()
	return true
}

// startSearch starts a search for the current query. findMore fetches its matches.
func (s *Search) startSearch(where Scope) {
	s.cancelRequest()
	// A new search is beginning, not just a new query, so remember the viewport to return to.
	if !s.Active() && !s.isListed() {
		s.origin, s.public = s.viewports.Viewport(), nil
	}
	m, rooms := &matches{scope: where, timedOut: TimedOutShards{}}, []string{s.core.st.Active}
	if where.IsList() {
		rooms = s.core.st.InRooms()
	} else if where != InRoom {
		rooms = s.core.st.OwnRooms()
	}
	q := state.Query{Text: strings.TrimSpace(s.query.String()), Zone: s.core.Location(), ForUser: where == ForUser}
	q.Public, q.Threads, q.Later = where == Public, where == Threads, where == Later
	if where.IsList() {
		m.text = s.core.st.User
	}
	if q.ForUser || (q.Threads && q.Text == "") {
		m.since = s.core.st.Now.Add(s.core.st.ClockOffset - RecentMentions).UnixMilli()
	}
	typed := q.Text
	resolved, err := s.core.st.ResolveAuthor(strings.TrimSpace(s.query.String())) // State.Find reports the error.
	q.Text, m.resolved, m.isAmbiguous = resolved, resolved, err != nil
	if m.Search = s.core.st.Find(q, rooms); !m.Query.IsEmpty() {
		m.text = typed
	}
	s.matches, s.selected, s.drawn, s.core.st.Search = m, 0, state.Match{}, m.text
	s.addPublicRooms()
	s.refresh()
}

// resolveAuthor searches again if the directory has changed which user the from: filter names.
func (s *Search) resolveAuthor() {
	query, err := s.core.st.ResolveAuthor(strings.TrimSpace(s.query.String()))
	if s.matches != nil && (s.matches.resolved != query || s.matches.isAmbiguous != (err != nil)) {
		s.startSearch(s.matches.scope)
		s.findMore()
	}
}

// resolveRooms starts the search again if its in: filter names other rooms now that the room list has arrived.
func (s *Search) resolveRooms() {
	if s.matches == nil || s.matches.Query.Rooms == nil {
		return
	}
	now := s.core.st.Find(state.Query{Text: s.matches.resolved}, nil)
	if !slices.Equal(now.Rooms, s.matches.Rooms) {
		s.startSearch(s.matches.scope)
		s.findMore()
	}
}

// forgetRoom removes the matches of a room that the user is no longer in.
func (s *Search) forgetRoom(room string) {
	if s.matches != nil {
		s.keepingSelection(func() { s.matches.Forget(room) })
		s.referenced = nil
		s.refresh()
	}
}

// cancelRequest cancels the pending search request, if any.
func (s *Search) cancelRequest() {
	if s.matches != nil && s.matches.cancel != nil {
		s.matches.cancel()
	}
}

// End ends the search and restores the previous viewport.
func (s *Search) End() {
	listed := s.core.st.Overlay == state.OverlaySearch
	if listed {
		s.core.st.Overlay = state.OverlayNone
	}
	if listed || s.Active() {
		s.cancelRequest()
		s.viewports.ReturnTo(s.origin)
	}
	s.core.st.Search = ""
}

// reset discards the search and its results.
func (s *Search) reset() {
	s.cancelRequest()
	*s = Search{core: s.core, viewports: s.viewports}
	if s.core.st.Search = ""; s.core.st.Overlay == state.OverlaySearch {
		s.core.st.Overlay = state.OverlayNone
	}
}

// Move moves the selection by some matches; positive is towards older ones.
func (s *Search) Move(by int) {
	if last := len(s.matches.Found) - 1; s.selected+by > last {
		s.matches.since = 0
	}
	s.selected, s.drawn = max(0, min(s.selected+by, len(s.matches.Found)-1)), state.Match{}
	s.findMore()
}

// Edit edits the query. It searches loaded records immediately, and queries the shards once the user stops
// typing.
func (s *Search) Edit(change func(lineedit.Input) lineedit.Input) {
	before := s.query.String()
	if s.query = change(s.query); s.query.String() == before {
		return
	}
	s.startSearch(s.matches.scope)
	if m := s.matches; s.findLoaded(typingBudget) {
		m.isDebouncing = true
		s.core.effects.After(searchDebounce, func() {
			m.isDebouncing = false
			if s.isListing(m) {
				s.findMore()
			}
		})
	}
}

// scopeText describes the search's scope.
func (s *Search) scopeText() string {
	if named := s.core.st.NamedRooms(s.matches.Search); named != "" {
		return named
	}
	if m := s.matches; m.scope != InRoom || m.Public {
		return yourRooms(*s.core.st, m.Search)
	} else if len(m.Rooms) == 1 {
		return s.core.st.Label(m.Rooms[0])
	}
	return "the room" // the user has been removed from the room
}

// viewports saves and restores the room, scroll position and selection, so that ending a search returns to them.
type viewports interface {
	Viewport() Viewport
	ReturnTo(Viewport)
}

// SearchResults is a snapshot of a search. Its slices must not be modified.
type SearchResults struct {
	Scope     Scope
	ScopeText string        // describes Rooms for the user
	Rooms     []string      // the rooms to search
	Text      string        // the query to highlight, for wordsearch.Hits; empty while there is no query
	Found     []state.Match // newest first
	Final     int           // how many of Found no later response can precede
	Selected  int           // index into Found

	Back    int64    // the time, in Unix milliseconds, back to which the search has gone; see state.Search.Back
	Limited bool     // the search stops at RecentMentions until the selection moves past the last match
	Bounded bool     // the search omits some public rooms, because there are too many
	Pending bool     // a request is in progress
	Percent int      // of the messages that have been searched, while Pending
	Failed  []string // the rooms that could not be searched
	Reason  string   // why the rooms in Failed could not be searched
	Problem string   // what is wrong with the query, if anything
}

// Results returns the results of the latest query, or the zero value before the first search.
func (s *Search) Results() SearchResults {
	m := s.matches
	if m == nil {
		return SearchResults{}
	}
	failed, reason := m.Failed()
	pending := m.cancel != nil || m.Public && s.public != nil && s.public.pending
	lacksRooms := m.scope != InRoom && s.core.st.Owned.Has(s.core.st.User) && !s.core.st.Personal.Known
	pending = pending || lacksRooms // addJoinedRoom continues the search once the user's rooms are known.
	percent := 0
	if pending && !m.scope.IsList() {
		percent = s.core.st.Progress(m.Search)
	}
	return SearchResults{
		Scope: m.scope, ScopeText: s.scopeText(), Rooms: m.Rooms, Text: m.text, Found: m.Found, Final: m.Final(),
		Selected: s.selected, Back: m.Back(), Limited: m.since > 0, Bounded: m.Bounded, Pending: pending, Percent: percent,
		Failed: failed, Reason: s.core.forUser(reason), Problem: m.Query.Problem,
	}
}

// Query returns the query as typed.
func (s *Search) Query() lineedit.Input { return s.query }

// Highlighted records which match the front end has displayed as selected. It ignores the zero Match.
func (s *Search) Highlighted(match state.Match) {
	if match.Room != "" {
		s.drawn = match
	}
}

// Confirm calls show for the highlighted match. Without matches, it retries the rooms that failed.
func (s *Search) Confirm(show func(state.Match)) {
	if len(s.matches.Found) == 0 {
		s.Retry("")
		return
	}
	if i := s.highlighted(); i >= 0 {
		s.selected = i
	}
	show(s.matches.Found[s.selected])
}

// highlighted returns the index of the match that the user sees as selected, or -1 if it is gone.
func (s *Search) highlighted() int {
	if s.drawn.Room == "" && len(s.matches.Found) > 0 {
		return s.selected
	}
	return s.matches.Index(s.drawn)
}
