package bot

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// duplicateRange is how many of a room's newest records are searched for an earlier post with the same Draft.ID.
const duplicateRange = 10_000

// Draft is a message to post.
type Draft struct {
	Room   string
	Text   string // up to 256 KiB
	Thread uint64 // any message of the thread to post in, or 0
	// ID makes the post idempotent, also across restarts: if one of the room's last 10,000 records was posted with the
	// same ID, Post returns that message. Any text will do, such as the Cursor of the event that is being answered.
	ID string
	// Upload is the result of Bot.UploadFile, and replaces Text and ID.
	Upload client.Pending
}

// Post stores a message, and adds its room to the bot's rooms.
func (b *Bot) Post(ctx context.Context, d Draft) (Message, error) {
	if err := b.prepareRoom(ctx, d.Room); err != nil {
		return Message{}, err
	}
	p, err := b.pending(ctx, d)
	if err != nil {
		return Message{}, err
	}
	parts, err := p.Parts()
	if err != nil {
		return Message{}, err
	}
	var first comms.Record
	for i, part := range parts {
		stored, err := b.store(ctx, part)
		if err != nil {
			return Message{}, err
		}
		if i == 0 {
			first = stored
		}
	}
	if len(comms.RoomPeople(d.Room)) == 2 { // The other user's clients do not list the conversation otherwise.
		if err := b.Invite(ctx, comms.RoomTitle(d.Room, b.User()), d.Room); err != nil {
			return Message{}, err
		}
	}
	c := newConverter(b.Session, d.Room)
	if first, err = c.whole(ctx, first); err != nil {
		return Message{}, err
	}
	return c.message(ctx, first)
}

// prepareRoom joins and lists a room.
func (b *Bot) prepareRoom(ctx context.Context, room string) error {
	if comms.IsPersonal(room) {
		return client.ErrNoRoom
	}
	stored, _ := b.joining.LoadOrStore(room, new(sync.Mutex))
	joining := stored.(*sync.Mutex)
	joining.Lock()
	err := b.Join(ctx, room, nil)
	joining.Unlock()
	if err != nil && refusal.Code(err) != comms.CodeJoined {
		return err
	}
	if _, isListed := b.listed.Load(room); isListed {
		return nil
	}
	if err = b.Enter(ctx, room); err == nil {
		b.listed.Store(room, true)
	}
	return err
}

// recordID returns the ID of the record for a Draft.ID, and the number after which an earlier attempt may be stored.
func (b *Bot) recordID(ctx context.Context, room, draftID string) (id string, seen uint64, err error) {
	head, err := b.head(ctx, room)
	if draftID == "" {
		return rand.Text(), head, err
	}
	sum := sha256.Sum256([]byte(draftID))
	return base64.RawURLEncoding.EncodeToString(sum[:18]), head - min(head, duplicateRange), err
}

// UploadFile stores a file for Draft.Upload. If u.ID is set, it acts like Draft.ID among the files, so a text and
// its file can have the same ID.
func (b *Bot) UploadFile(ctx context.Context, u client.Upload) (p client.Pending, err error) {
	if u.ID != "" {
		u.ID = "\x00file " + u.ID
	}
	var seen uint64
	if u.ID, seen, err = b.recordID(ctx, u.Room, u.ID); err == nil {
		p, err = b.Upload(ctx, u)
	}
	p.Seen = seen
	return p, err
}

// pending returns the record for a draft.
func (b *Bot) pending(ctx context.Context, d Draft) (p client.Pending, err error) {
	p = d.Upload
	if p.ID == "" {
		if p.ID, p.Seen, err = b.recordID(ctx, d.Room, d.ID); err != nil {
			return p, err
		}
		p.Content = d.Text
	}
	p.Room, p.Seen = d.Room, max(p.Seen, d.Thread)
	if d.Thread == 0 {
		return p, nil
	}
	if comms.IsBlank(p.Content) { // The server would complain about the reply's prefix.
		return p, comms.CheckContent(p.Content)
	}
	to, err := query.Record(ctx, b.Session, d.Room, d.Thread)
	p.Answers, p.InThread = to.Seq, true
	p.Content = comms.Answer{User: to.User, Seq: to.Seq}.Content(p.Content)
	return p, err
}

// store posts one record, and returns the record that is stored under its ID.
func (b *Bot) store(ctx context.Context, p client.Pending) (comms.Record, error) {
	m, err := b.SendRecord(ctx, p)
	for refusal.Code(err) == comms.CodePending && ctxtime.Sleep(ctx, 100*time.Millisecond) == nil { // an earlier attempt
		m, err = b.SendRecord(ctx, p)
	}
	if refusal.Code(err) != comms.CodeConflict {
		return m.Record, err
	}
	for rec, err := range query.Records(ctx, b.Session, comms.History{Room: p.Room, From: p.Seen + 1}) {
		if err != nil || rec.ID == p.ID && rec.User == b.User() {
			return rec, err
		}
	}
	return m.Record, err
}

// SetReaction adds or removes a reaction, which is an emoji or its name, such as "thumbsup".
func (b *Bot) SetReaction(ctx context.Context, room string, seq uint64, reaction string, on bool) error {
	emoji, isEmoji := comms.ParseEmoji(reaction)
	if !isEmoji {
		emoji = markup.Emoji(":" + strings.Trim(reaction, ":") + ":")
	}
	if on {
		return b.React(ctx, room, seq, emoji)
	}
	return b.TakeBack(ctx, room, seq, emoji)
}
