package state

import (
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// Pages of the client.
const (
	PageConnect = iota
	PageChat
)

// Overlays cover the chat page.
const (
	OverlayNone = iota
	OverlayHelp
	OverlayPalette
	OverlayBare    // messages only, for selecting text in the terminal
	OverlayPreview // a multiline paste awaiting confirmation
	OverlaySearch  // search results
	OverlayQRCode  // a link that adds a device
	OverlayList    // the List has the keys
)

// State is the client's entire model. It is a value: methods return modified copies that share unchanged data with
// the original. Derive only one new state from each state, because adding a line may write to a shared backing array.
type State struct {
	Page    int       // PageConnect or PageChat
	Overlay int       // one of the Overlay constants
	Now     time.Time // set by the front end before each change
	User    string    // user name
	Notice  string    // transient one-line notice, cleared by the next key or a timeout

	Owned     Names    // names known to be registered accounts
	Highlight []string // additional words that count as mentions
	Search    string   // text that is highlighted in the conversation
	Chosen    uint64   // sequence number of the selected message in the active room; 0 if none
	ChosenID  string   // its ID, if it was Unstored when the user selected it
	Blurred   bool     // the user is not looking at the terminal, as far as is known
	Shares    bool     // the process hosts many users; to save memory, the active room keeps no more lines than others
	Browser   bool     // the user has a web browser and no terminal
	LineMode  bool     // every message is printed as it arrives, including the replies that stay in their threads
	OmitJoins bool     // joins and leaves add no line to the conversation

	ThreadIsBeside bool // the terminal is wide enough to display a room beside its open thread
	OpensAtUnread  bool // the front end displays a room at its first unread message; see Reading.Resumes

	Asked      bool // the user has been asked whether to register the name
	HideRooms  bool // the room list is hidden
	HidePeople bool // the pane to the right of the conversation is hidden

	Connect Connect
	Palette Palette
	List    List
	Paste   Paste
	RoomList
	Personal Personal
	Peer     PeerStatus
	Statuses map[string]MentionedStatus // by username
	Typists  []Typist
	Profiles *people.Cache                   // display names and pictures; shared, and changed in place
	Found    Names                           // the users that the last search of the directory has found
	Lookups  map[pending.Lookup]LookupResult // by Intent.Lookup
	Members  map[MembersQuery]Members        // never changed in place
	Previews *LinkPreviews                   // of the messages to which others link; nil if there are none
	Web      string                          // URL of the web client; empty if there is none, or until a link requires it
	Login
	Typed
}

// Login is the state of the session and its router connection.
type Login struct {
	LoggedIn bool              // there is a session
	HasNames bool              // the cluster supports accounts
	Server   comms.ServerInfo  // the team's name, and whether the server is private
	Since    time.Time         // when the session started
	Router   client.RouterLink // router connection state as last reported by the session
	RouterAt time.Time         // when Router.Up last changed
	Foreign  string            // address at which a different cluster responded; cleared once a router of the session's cluster connects
	HowIn    string            // a sentence that explains how others can connect to the cluster
	Offline  string            // why there is no session yet; empty during the first attempt

	ClockOffset time.Duration // see client.Session.ClockOffset; as of the last event

	signOnErr error // see SignOnExpired; it outlasts other failures of a router
}

// Paste is a multiline paste, which is previewed before it is added to a draft.
type Paste struct {
	Text     string         // the pasted text, not sanitized
	Later    lineedit.Input // what the user has typed during the preview
	Arriving bool           // the terminal is still sending the paste
}

// LookupResult is the result of command.LookUp.
type LookupResult struct {
	Users Names
	More  bool // too many users match

	HasRoom bool // a public room has the name
}

// Age returns how long ago a record was stored, by the servers' clock.
func (s State) Age(rec comms.Record) time.Duration {
	return s.Now.Add(s.ClockOffset).Sub(time.UnixMilli(rec.Time))
}

// Online returns the formatted time since login.
func (s State) Online() string {
	return s.Now.Sub(s.Since).Truncate(time.Second).String()
}

// Edit changes the draft of the destination, or else of the active room. All drafts share one kill buffer.
func (s State) Edit(change func(lineedit.Input) lineedit.Input) State {
	killed := s.Killed
	if d := s.Pending.Destination(); d != nil {
		d.Draft, d.Picked = change(d.Draft.WithKilled(killed)), 0 // Typing never answers a question.
		s.Killed = d.Draft.Killed()
		return s
	}
	s = s.Update(s.Active, func(r *Room) {
		if !strings.HasPrefix(r.Draft.String(), "/") {
			r.CommandAt = r.Last
		}
		before := editedMessage(r.Draft.String())
		r.Draft = change(r.Draft.WithKilled(killed))
		if seq := editedMessage(r.Draft.String()); seq != before {
			r.Editing = pending.Editing{Seq: seq, Seen: s.SeenTexts(r.Name, seq)}
		}
		killed = r.Draft.Killed()
	})
	s.Killed = killed
	return s
}

// Tell adds a local line to a room, such as a command's output.
func (s State) Tell(room, text string) State {
	return s.Update(room, (*Room).ToEnd).AddNotice(room, text)
}

// AddNotice is like Tell, but keeps the scroll position.
func (s State) AddNotice(room, text string) State {
	return s.Update(room, func(r *Room) { r.add(localLine(LineNotice, text, r.Last, s.Now), maxLines) })
}
