package comms

import (
	"cmp"
)

// Reasons why a message addresses a user. Package attention has the rule.
const (
	ReasonDirect   = "direct"   // it is in a direct conversation or a group
	ReasonMention  = "mention"  // it contains the user's name, one of the user's teams or a keyword
	ReasonReply    = "reply"    // it replies, in the room, to a message of the user
	ReasonThread   = "thread"   // it is a reply in a thread that the user follows
	ReasonEveryone = "everyone" // it is an @channel
	ReasonAlways   = "always"   // it is any other message, in a room whose notification level is "always"
)

// Keys in a PersonalRoom.
const (
	// FactSeen holds the messages that were displayed although they are after their room's position in FactRead, such as
	// the replies of a thread. Its value has the format of Marks.String.
	FactSeen = "seen"
	// FactThreadsSince holds the value of ListUnread.ThreadsSince. If it is missing, a client sets it.
	FactThreadsSince = "threads-since"
)

// MaxUnreadWords is the maximum number of highlight words in a ListUnread.
const MaxUnreadWords = 100

// ListUnread asks which of the given records are unread for the user, and which address the user. The rooms need not be
// joined. The response is UnreadList, Redirect or Error (CodeNotReady with a retry delay while the shard is busy).
type ListUnread struct {
	Room    string        `json:"r"`     // the first of Rooms; its shard answers
	Rooms   []UnreadQuery `json:"rooms"` // at most MaxPage
	Words   []string      `json:"words,omitempty"`
	Ignored []string      `json:"ignored,omitempty"`
	// ThreadsSince is a time in Unix milliseconds. An earlier reply that is displayed in its room does not address the
	// followers of its thread. This keeps an upgrade from turning old threads into unread items.
	ThreadsSince int64  `json:"threads_since,omitempty"`
	Tag          string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// UnreadQuery names the records of one room that the user has not seen.
type UnreadQuery struct {
	Room    string         `json:"r"`
	Ranges  Spans          `json:"ranges"` // in ascending order
	Threads []ThreadChoice `json:"threads,omitempty"`
}

// CommandType implements Command.
func (ListUnread) CommandType() string { return "unread" }

func (c ListUnread) check() error {
	if len(c.Rooms) == 0 || len(c.Rooms) > MaxPage || c.Rooms[0].Room != c.Room {
		return errorf(CodeBadField, `"rooms" must list 1 to %d rooms, beginning with the room in "r"`, MaxPage)
	}
	if len(c.Words) > MaxUnreadWords {
		return errorf(CodeTooMany, "a request can have at most %d highlight words, not %d", MaxUnreadWords, len(c.Words))
	}
	for _, q := range c.Rooms {
		if err := cmp.Or(CheckRoomName(q.Room), q.Ranges.check()); err != nil {
			return err
		}
	}
	return checkOptionalID(c.Tag)
}

// UnreadList is the response to ListUnread. It always has the first room. It omits any other room that the shard does
// not serve, that the user may not read, or that did not fit into the response.
type UnreadList struct {
	Room  string       `json:"r"`
	Rooms []RoomUnread `json:"rooms"`
	Tag   string       `json:"tag,omitempty"`
}

// EventType implements Event.
func (UnreadList) EventType() string { return "unread_list" }

// RoomUnread is the result for one UnreadQuery.
type RoomUnread struct {
	Room  string       `json:"r"`
	To    uint64       `json:"to"`             // the result covers the ranges up to this sequence number
	Head  uint64       `json:"head"`           // the room's newest sequence number; ask again if To is lower
	News  Spans        `json:"news,omitempty"` // the messages that make the room unread
	Items []UnreadItem `json:"items,omitempty"`
}

// UnreadItem is a record that addresses the user.
type UnreadItem struct {
	Seq uint64 `json:"seq"`
	// Message is the message to display. It differs from Seq for a later part of a long message, and for an edit that
	// has added a mention.
	Message uint64 `json:"message"`
	Root    uint64 `json:"root,omitempty"` // of the thread, if the message is displayed only there
	Reason  string `json:"reason"`         // one of the Reason constants
	User    string `json:"u"`
	Own     bool   `json:"own,omitempty"` // see Record
	Time    int64  `json:"t"`
	Text    string `json:"c"` // the beginning of the text

	Thread uint64 `json:"thread,omitempty"` // like Root, but for every reply

	Literal bool `json:"literal,omitempty"` // see Fields.Literal
}
