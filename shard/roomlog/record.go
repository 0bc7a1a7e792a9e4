package roomlog

import "positivity-exchange/comms"

// Kind is the type of a record. Code that reads records must preserve those of unknown kinds, and otherwise ignore
// them.
type Kind uint8

// Record kinds. The numbers are stored, so never change or reuse one.
const (
	KindCreated Kind = 0 // room creation, sequence 0; Content is the initial topic
	KindMessage Kind = 1
	KindTopic   Kind = 2 // Content is the new topic
	KindSet     Kind = 3 // changes a room setting (fact); see SetContent
	KindName    Kind = 4 // changes an account; only in accounts.Room
	KindChanged Kind = 5 // edited or deleted message, or one with reactions; see Record.WithText
	KindAnswer  Kind = 6 // reply; Content is comms.JoinContent of the text and comms.Answer.Fields
)

// Record is one entry of a room.
type Record struct {
	Room    string
	Seq     uint64 // 1, 2, 3 ... within the room, across all kinds; creation is 0
	Epoch   uint64 // ownership epoch of the writer; set by Append
	Kind    Kind
	Own     bool   `json:",omitempty"` // the author was authenticated
	User    string // author
	ID      string // client message id
	Time    int64  // partition owner's clock, Unix milliseconds
	Content string

	// Remains is set only in the stand-in for a damaged row. It has the row's fields except Kind and Content, or is the
	// zero Record if those are damaged too.
	Remains *Record `json:"-"`
}

// IsStateOnly reports whether Append applies the record's room setting or topic without storing the record.
func (r *Record) IsStateOnly() bool { return r.Seq == 0 && (r.Kind == KindSet || r.Kind == KindTopic) }

// Words returns the human-readable text of a record. For kinds with a higher number than KindTopic, Content holds
// encoded fields as well as this text: see comms.JoinContent.
func (r *Record) Words() string {
	if r.Kind > KindTopic {
		description, _, _ := comms.SplitContent(r.Content)
		return description
	}
	return r.Content
}

// NeedsSync reports whether the record's transaction must be synced to disk even with SyncNormal. Rooms, permissions,
// accounts and deletions must survive a power failure.
func (r *Record) NeedsSync() bool {
	return r.Kind == KindCreated || r.Kind == KindSet || r.Kind == KindName || r.Kind == KindChanged
}

// RoomInfo is the state of a room, derived from its records.
type RoomInfo struct {
	Name        string
	Description string            // the current topic
	Facts       map[string]string // current room settings by key; nil if none; the caller may modify the map
	First       uint64            // sequence of the oldest remaining record; 0 if never truncated
}

// Position identifies the newest record of a room.
type Position struct {
	Seq   uint64
	Epoch uint64
}

// RoomCreatedText is the text of the record with sequence 1 that grants a room's creator the role of room owner.
const RoomCreatedText = "made the room"
