package state

import (
	"cmp"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

// Kinds of local lines, which this client adds and which are not records. All other lines have their record's kind. A
// record kind newer than this version arrives as a message, with a description in Content and its Fields preserved.
const (
	LineNotice   = "client notice"   // a command's output
	LinePresence = "client presence" // joins and leaves
	LineCut      = "client cut"      // storage has lost records here
)

// Line is one entry of a conversation: a stored record, one of the user's unacknowledged records, or a local line.
type Line struct {
	comms.Record        // Seq is 0 if the line is not stored
	After        uint64 // if Seq is 0, the sequence number of the preceding record
	DeletedBy    string // who deleted the message, if known
	RepliesUpTo  uint64 // in Conversation.Answered: the replies up to this sequence number are there too
	AnswersTime  int64  // for a waiting reply; see client.Pending
	AfterFile    string // for a waiting record; see client.Pending
	Mine         bool   // written by the user
	WasAttached  bool   // the line is a file that was deleted as part of a later message
	Delivery

	presence *presenceChange // for LinePresence
}

type presenceChange struct{ joined, left []string }

// Delivery marks for the user's records.
const (
	Queued = '○'
	Stored = '✓'
	Failed = '!'
)

// Delivery is the delivery status of one of the user's records.
type Delivery struct {
	Mark   rune      // Queued, Stored or Failed
	Posted bool      // the queued record has been passed to the current session
	Unsure bool      // the failed record may have been stored anyway
	IsNew  bool      // see State.QueueNew
	Reason string    // error text, if the record failed
	Since  time.Time // when Mark was set
	Seen   uint64    // the room's newest sequence number at posting; shards search for duplicates after it

	IsLocal   bool // unless Posted is set, no shard has the record, and no other session is known to have it
	NoWait    bool // the record was last posted with client.Pending.NoWait
	HasChange bool // an edit or a deletion waits for the record
}

// storedLine returns the line for a record of a room's history. It is the same for all readers except the author.
func (s State) storedLine(rec comms.Record, markedAt time.Time) *Line {
	if rec.User != s.User {
		markedAt = time.Time{}
	}
	return shared(recordLine(rec, rec.User == s.User, markedAt))
}

// recordLine returns the line for a stored record.
func recordLine(rec comms.Record, mine bool, now time.Time) Line {
	return Line{Record: rec, Mine: mine, Delivery: Delivery{Mark: Stored, Since: now}}
}

// waitingLine returns the line for an unacknowledged record.
func waitingLine(p client.Pending, user string, now time.Time) Line {
	rec := comms.Record{Kind: cmp.Or(p.Kind, comms.KindMessage), User: user, ID: p.ID, Time: now.UnixMilli(), Content: p.Content, Fields: pendingFields(p)}
	delivery := Delivery{Mark: Queued, Since: now, Seen: p.Seen}
	return Line{Record: rec, Mine: true, AnswersTime: p.AnswersTime, AfterFile: p.AfterFile, Delivery: delivery}
}

// localLine returns a local line that follows record after.
func localLine(kind, text string, after uint64, now time.Time) *Line {
	return &Line{Record: comms.Record{Kind: kind, Time: now.UnixMilli(), Content: text}, After: after}
}

// Position returns the line's sequence number, or that of the preceding record if it has none.
func (l Line) Position() uint64 {
	if l.Seq != 0 {
		return l.Seq
	}
	return l.After
}

// At returns the line's timestamp.
func (l Line) At() time.Time { return time.UnixMilli(l.Time) }

// Pending converts the line to a record that a session can post.
func (l Line) Pending(room string) client.Pending {
	to, _, _ := l.Answer()
	file, _ := l.Fields.File()
	return WithHere(client.Pending{
		Room: room, ID: l.ID, Content: l.Content, Seen: l.Seen, Kind: l.Kind,
		Answers: to.Seq, AnswersTime: l.AnswersTime, InThread: l.Fields.InThread(), File: file, AfterFile: l.AfterFile,
	})
}

// markAfter is the delay before a delivery mark is shown. Most messages are stored sooner, and the mark would
// flicker.
const markAfter = 300 * time.Millisecond

// MarkShown returns the delivery mark to draw for a line, or 0 for none. Of the stored messages, only the user's
// newest gets a mark, which implies that the earlier ones are stored too.
func (s State) MarkShown(r *Room, l Line) rune {
	switch {
	case !l.Mine, l.Mark == 0, l.Mark != Failed && s.Now.Sub(l.Since) < markAfter:
		return 0
	case l.Mark == Stored && (l.Seq != r.Own || len(r.Waiting) > 0):
		return 0
	}
	return l.Mark
}

// CheckText validates the text of a record of the given kind before it is posted.
func CheckText(kind, text string) error {
	if kind == comms.KindTopic {
		return comms.CheckDescription(text)
	}
	return parts.Check(text)
}

// DisplayText returns the line's text, with usernames. See also State.Describe.
func (l Line) DisplayText() string {
	return l.describe(l.User, func(user string) string { return user })
}

func (l Line) describe(author string, name func(user string) string) string {
	switch l.Kind {
	case comms.KindMessage, LineNotice, LineCut:
		return l.Content
	case LinePresence:
		return presenceText(l.presence.joined, l.presence.left, name)
	case comms.KindTopic:
		switch {
		case l.Content == "" && l.Seq == 0:
			return author + " removes the topic"
		case l.Content == "":
			return author + " removed the topic"
		case l.Seq == 0:
			return author + " sets the topic: " + l.Content
		}
		return author + " set the topic: " + l.Content
	}
	return "(unsupported message type; upgrade px to see it)"
}
