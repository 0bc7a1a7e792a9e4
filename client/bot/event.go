package bot

import (
	"context"
	"errors"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// Values of Event.Type. Later versions may add more.
const (
	TypeMessage    = "message"
	TypeEdit       = "edit"       // Message is the edited message
	TypeDelete     = "delete"     // Message has the deleted message's number, and the user who deleted it
	TypeReaction   = "reaction"   // Message has the message's number, the user who reacted, and the emoji in Text
	TypeUnreaction = "unreaction" // like TypeReaction, for a reaction that was removed
	TypeGap        = "gap"        // messages of Room were not delivered: they expired, were lost or are part of a bot loop, or Text says why
)

// Event is something that another user has done in one of the bot's rooms.
type Event struct {
	Type string `json:"type"`
	Message
	// Reason tells why a message addresses the bot, by the rule of the clients' Activity: comms.ReasonDirect,
	// ReasonMention, ReasonReply, ReasonThread or ReasonEveryone. An edit that adds a mention has ReasonMention. In a
	// room whose notification level is "always", other messages have ReasonAlways.
	Reason string `json:"reason,omitempty"`
	Cursor string `json:"cursor"` // identifies the event, for Bot.Acknowledge and Draft.ID
	// TargetTime is, for a deletion or a reaction, when its message was posted. It is 0 if that message has expired.
	TargetTime int64 `json:"-"`
}

// cursorOf returns the text that parseCursor parses.
func cursorOf(room string, at comms.Position) string { return room + ":" + at.String() }

// ErrBadCursor means that a text is not an Event.Cursor.
var ErrBadCursor = errors.New("the cursor is not that of an event")

func parseCursor(cursor string) (room string, at comms.Position, err error) {
	room, position, _ := strings.Cut(cursor, ":")
	parsed, err := comms.ParsePosition(position)
	if err != nil || parsed == nil || comms.CheckRoomName(room) != nil {
		return "", at, ErrBadCursor
	}
	return room, *parsed, nil
}

// eventsOf returns the events of a record, without their cursor.
func (in *inbox) eventsOf(ctx context.Context, m client.Message) (events []Event, err error) {
	c := newConverter(in.session, m.Room)
	fact, isChange := m.Fields.Fact()
	about := Message{Room: m.Room, User: m.User, Own: m.Own, Time: m.Time}
	changed, _ := fact.Messages()
	switch reaction, isReaction := fact.Reaction(); {
	case !isChange:
		return in.newMessage(ctx, c, m.Record)
	case isReaction && in.opts.All:
		about.Seq, about.Text = reaction.Seq, reaction.Emoji
		e := Event{Type: TypeReaction, Message: about}
		if reaction.Back {
			e.Type = TypeUnreaction
		}
		e.TargetTime, err = c.timeOf(ctx, about.Seq)
		return []Event{e}, err
	case isReaction, len(changed) == 0, fact.Value == "" && !in.opts.All:
		return nil, nil
	case fact.Value == "":
		for _, about.Seq = range changed {
			posted, err := c.timeOf(ctx, about.Seq)
			if err != nil {
				return nil, err
			}
			events = append(events, Event{Type: TypeDelete, Message: about, TargetTime: posted})
		}
		return events, nil
	}
	edit := Event{Type: TypeEdit}
	if p := in.rooms[m.Room]; in.reader.MentionedByEdit(m.Record) != 0 && !p.editedMentions[changed[0]] {
		edit.Reason = comms.ReasonMention
	} else if !in.opts.All {
		return nil, nil
	}
	edit.Message, err = c.get(ctx, changed[0])
	if errors.Is(err, ErrNoMessage) {
		return nil, nil
	}
	return []Event{edit}, err
}

// newMessage returns the event for a message. A long message has one, at its last part.
func (in *inbox) newMessage(ctx context.Context, c converter, rec comms.Record) ([]Event, error) {
	if part, _ := comms.FindPart(rec.ID); part.Number < part.Count {
		return nil, nil
	}
	rec, err := c.whole(ctx, rec)
	if err != nil || !isMessage(rec) {
		return nil, err
	}
	isDirect, err := in.isDirect(ctx, c.room)
	if err != nil {
		return nil, err
	}
	e := Event{Type: TypeMessage, Reason: in.reader.Reason(rec, isDirect)}
	if e.Reason == "" && in.reader.DependsOnThread(rec, 0) {
		if e.Reason, err = in.rooms[c.room].reasons.of(ctx, in.session.Unread, c.room, rec.Seq); err != nil {
			return nil, err
		}
	}
	if level := attention.Level(in.values, c.room); e.Reason == "" && level == attention.LevelAlways {
		e.Reason = in.reader.ReasonAt(level, rec, isDirect)
	} else if !attention.Counts(e.Reason, level) {
		e.Reason = ""
	}
	if e.Reason == "" && !in.opts.All {
		return nil, nil
	}
	if e.Reason == comms.ReasonMention && rec.Fields.Change() == comms.ChangeEdited {
		in.rooms[c.room].editedMentions[rec.Seq] = true
	}
	e.Message, err = c.message(ctx, rec)
	if e.File.Name != "" { // The earlier files have had events of their own.
		e.Files = nil
	}
	return []Event{e}, err
}

// unreadFunc is client.Session.Unread.
type unreadFunc func(context.Context, comms.ListUnread) (comms.UnreadList, error)

// storedReasons is a page of the shard's answers about which messages of a room address the account. One request covers
// thousands of records, so a backlog of replies costs about as much as one of other messages.
type storedReasons struct {
	to    uint64 // the last record that the page covers
	bySeq map[uint64]string
}

// of returns why a message addresses the account, or "". Pass the messages in ascending order.
func (r *storedReasons) of(ctx context.Context, unread unreadFunc, room string, seq uint64) (string, error) {
	asked := comms.UnreadQuery{Room: room, Ranges: comms.Spans{{seq, comms.MaxSeq}}}
	for r.to < seq { // A page ends earlier if the message was edited meanwhile.
		list, err := unread(ctx, comms.ListUnread{Room: room, Rooms: []comms.UnreadQuery{asked}})
		if err != nil || len(list.Rooms) == 0 || list.Rooms[0].Head < seq {
			return "", err
		}
		r.to, r.bySeq = list.Rooms[0].To, map[uint64]string{}
		for _, item := range list.Rooms[0].Items {
			r.bySeq[item.Seq] = item.Reason
		}
	}
	return r.bySeq[seq], nil
}

const (
	maxBotTurns = 20 // how often bots may answer each other before they no longer hear each other
	// attachedFileReplies is what a file counts after a text in a thread. Both get an answer, so such a loop has posted
	// twice as many messages as were delivered.
	attachedFileReplies = 3
	botSilence          = 10 * time.Minute // a pause that ends such an exchange
)

// loopGuard stops bots that answer each other forever in a room. Replies and other messages are counted apart, so that a
// bot that only posts jobs is not cut off by the replies to them.
type loopGuard struct {
	replies  int    // by bots, since the last message by a person
	turns    int    // how often the author has changed among the bots' other messages since then
	captions int    // the counted texts that no file has followed
	lastUser string // of those other messages
	lastTime int64
	hasGap   bool // a gap event has reported the suppression
}

// observe takes a room's next record. A webhook cannot answer, so its messages do not count.
func (g *loopGuard) observe(rec comms.Record) {
	if !isMessage(rec) || attention.IsByWebhook(rec) {
		return
	}
	if !rec.Fields.Bot() || rec.Time-g.lastTime > botSilence.Milliseconds() {
		*g = loopGuard{}
	}
	g.lastTime = rec.Time
	_, isFile := rec.Fields.File()
	isAttached := (isFile && g.captions > 0) || len(rec.Fields.Files()) > 0
	switch _, _, isReply := rec.Answer(); {
	case !rec.Fields.Bot():
		return
	case isReply && isAttached:
		g.replies += attachedFileReplies
	case isReply:
		g.replies++
	case rec.User != g.lastUser, isAttached && g.turns > 1:
		g.turns++
		g.lastUser = rec.User
	default:
		return
	}
	if isAttached {
		g.captions = max(g.captions-1, 0)
	} else if !isFile {
		g.captions++
	}
}

// withholds reports whether a bot must not get a message, or an edit of it.
func (g *loopGuard) withholds(m Message) bool {
	if m.Thread != 0 {
		return m.Bot && g.replies > maxBotTurns
	}
	return m.Bot && g.turns > maxBotTurns
}
