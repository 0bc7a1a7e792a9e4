package state

import (
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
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
)

// State is the client's entire model. It is a value: methods return modified copies that share unchanged data with
// the original. Derive only one new state from each state, because adding a line may write to a shared backing array.
type State struct {
	Page    int       // PageConnect or PageChat
	Overlay int       // one of the Overlay constants
	Now     time.Time // set by the front end before each change
	User    string    // user name
	Notice  string    // transient one-line notice, cleared by the next key or a timeout

	Owned     map[string]bool // names known to be registered accounts
	Highlight []string        // additional words that count as mentions
	Search    string          // text that is highlighted in the conversation
	Chosen    uint64          // sequence number of the selected message in the active room; 0 if none
	Blurred   bool            // the terminal is known not to have focus
	Shares    bool            // the process hosts many users, so the active room keeps no more lines than others

	Asked      bool // the user has been asked whether to register the name
	HideRooms  bool // the room list is hidden
	HidePeople bool // the pane to the right of the conversation is hidden

	Connect Connect
	Palette Palette
	Paste   Paste
	RoomList
	Personal Personal
	Login
	Typed
}

// Login is the state of the session and its router connection.
type Login struct {
	LoggedIn bool              // there is a session
	HasNames bool              // the cluster supports accounts
	Since    time.Time         // when the session started
	Router   client.RouterLink // as last reported
	RouterAt time.Time         // when Router.Up last changed
	Foreign  string            // address at which a different cluster responded; cleared when our own does
	HowIn    string            // a sentence that explains how others can connect to the cluster
	Offline  string            // why there is no session yet; empty during the first attempt
}

// Paste is a multiline paste, which is previewed before it is added to a draft.
type Paste struct {
	Text     string // not sanitized
	Room     string // the room that was active at the time
	Arriving bool   // the terminal is still sending it
}

// Online returns the formatted time since login.
func (s State) Online() string {
	return s.Now.Sub(s.Since).Truncate(time.Second).String()
}

// Edit changes the active room's draft. All rooms share one kill buffer.
func (s State) Edit(change func(Input) Input) State {
	killed := s.Killed
	s = s.Update(s.Active, func(r *Room) {
		if !strings.HasPrefix(r.Draft.String(), "/") {
			r.CommandAt = r.Last
		}
		r.Draft.killed = killed
		r.Draft = change(r.Draft)
		killed = r.Draft.killed
	})
	s.Killed = killed
	return s
}

// Tell adds a local line to a room, such as a command's output.
func (s State) Tell(room, text string) State {
	return s.Update(room, func(r *Room) {
		r.ToEnd()
		r.add(localLine(LineNotice, text, r.Last, s.Now), maxLines)
	})
}

// Notification levels of a room.
const (
	NotifyAll      = "all"
	NotifyMentions = "mentions"
	NotifyNone     = "none"
)

// Room is the client's state for one room. State.Update modifies a copy, never the original.
type Room struct {
	Name    string        // without the #
	Place   int           // 1-based position in the room list, persisted; 0 if not one of the user's rooms
	Level   string        // notification level; empty means NotifyAll
	Keeps   time.Duration // retention period; 0 means forever
	Draft   Input         // the line being written
	Waiting []Line        // the user's unacknowledged records, oldest first

	CommandAt uint64 // newest sequence number when the user began typing the command in Draft; 0 if unknown

	Membership
	Participants
	Topic
	Conversation
	View
	Reading
	Service
}

// Membership tracks whether the user is in a room.
type Membership struct {
	Joined  bool // the session is in the room
	Joining bool // a join is in progress
	Parted  bool // the user has left and cannot post; if Joined is also set, the shard has yet to confirm
	Visited bool // joined at least once, in this or an earlier run
	Role    Role
}

// Role is the user's role in a room, if known.
type Role struct {
	Name  string // one of the comms.Role constants, or ""
	Asked bool   // the role is known or has been requested
}

// In reports whether the user is in the room and has not left it.
func (m Membership) In() bool { return m.Joined && !m.Parted }

// Participants are the users present in a room. They are only known while it is joined.
type Participants struct {
	Users map[string]bool // by name
	Count int             // total number; Users has at most comms.MaxUsersListed
}

// People returns the participants' names, sorted.
func (p Participants) People() []string { return slices.Sorted(maps.Keys(p.Users)) }

// HasSeen reports whether user may be present in a room, or is the author of one of its loaded lines.
func (s State) HasSeen(room, user string) bool {
	r := s.Room(room)
	return r == nil || r.Users[user] || r.Count > len(r.Users) || slices.ContainsFunc(r.Lines, func(l Line) bool { return l.User == user })
}

// Topic is a room's topic.
type Topic struct {
	Description string // one line, as set by /topic
	Described   uint64 // sequence number as of which Description is current
}

// View is a room's scroll position.
type View struct {
	Scroll int // lines hidden below the screen
	Under  int // hidden rows of the lowest visible line, as wrapped by client/tui
}

// AtEnd reports whether the view is at the end of the conversation, where new lines appear.
func (v View) AtEnd() bool { return v.Scroll == 0 && v.Under == 0 }

// ToEnd scrolls to the end.
func (v *View) ToEnd() { *v = View{} }

// Service is the state of the connection to a room's shard.
type Service struct {
	Link      client.RoomLink // as last reported
	LinkSince time.Time       // when Link.State last changed
	Held      string          // why the shard is temporarily rejecting messages, if it is
}

// Out clears the state that is only valid while the room is joined or being joined.
func (r *Room) Out() {
	r.Joined, r.Participants, r.Service = false, Participants{}, Service{}
}
