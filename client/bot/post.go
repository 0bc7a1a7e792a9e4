package bot

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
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

	// ThreadTime, if set, is the Time of message Thread. Post then fails if a restore has given that number to another message.
	ThreadTime int64
	NoWait     bool // fail with comms.CodeTooMany instead of waiting for slow mode
}

// Post stores a message, and adds its room to the bot's rooms. After a *client.RefusedError that is not comms.Retryable,
// the room does not have the message.
func (b *Bot) Post(ctx context.Context, d Draft) (Message, error) { return b.PostFiles(ctx, d, nil) }

// PostFiles is like Post for up to comms.MaxFiles results of UploadFile, with d.Text as their optional comment.
func (b *Bot) PostFiles(ctx context.Context, d Draft, uploads []client.Pending) (Message, error) {
	if err := b.prepareRoom(ctx, d.Room); err != nil {
		return Message{}, err
	}
	head, err := b.head(ctx, d.Room)
	if err != nil {
		return Message{}, err
	}
	records, err := b.recordsOf(ctx, d, uploads, head)
	if err != nil {
		return Message{}, err
	}
	var last comms.Record
	var added []uint64
	for _, p := range records {
		last, err = b.store(ctx, p)
		if err == nil && p.File.Name != "" && last.Seq <= head {
			err = b.checkRetry(ctx, last, records)
		}
		if err != nil {
			return Message{}, b.withdraw(ctx, d.Room, added, err)
		}
		if last.Seq > head {
			added = append(added, last.Seq)
		}
	}
	m, err := b.finishPost(ctx, d.Room, last)
	if refusal.Is(err) {
		err = fmt.Errorf("the message is stored, but cannot be read: %v", err)
	}
	return m, err
}

// checkRetry rejects a file that was already in the room, unless an earlier attempt to post records may have stored it.
func (b *Bot) checkRetry(ctx context.Context, file comms.Record, records []client.Pending) error {
	isTaken := !isMessage(file) || file.Object(records[0].Room).Answers != records[0].Answers
	for rec, err := range query.Records(ctx, b.Session, comms.History{Room: records[0].Room, From: file.Seq}) {
		if err != nil || rec.User == b.User() && rec.ID == records[len(records)-1].ID {
			return err
		}
		isOurs := slices.ContainsFunc(records, func(p client.Pending) bool { return p.ID == rec.ID })
		isTaken = isTaken || !isOurs && slices.Contains(rec.Fields.Files(), file.Seq)
	}
	if isTaken {
		return &client.RefusedError{Code: comms.CodeBadField, Message: "the file belongs to another post; upload it again"}
	}
	return nil
}

// withdraw deletes the first records of a message whose next record was rejected permanently. It returns the error for Post.
func (b *Bot) withdraw(ctx context.Context, room string, added []uint64, cause error) error {
	refused, isRefused := errors.AsType[*client.RefusedError](cause)
	if len(added) == 0 || !isRefused {
		return cause
	}
	if refused.Retry > 0 || comms.Retryable(refused.Code) || b.Delete(ctx, room, added...) != nil {
		return fmt.Errorf("only a part of the message is stored: %v", cause)
	}
	return cause
}

// finishPost returns the message that ends with a record.
func (b *Bot) finishPost(ctx context.Context, room string, last comms.Record) (Message, error) {
	if len(comms.RoomPeople(room)) == 2 { // The other user's clients do not list the conversation otherwise.
		if err := b.Invite(ctx, comms.RoomTitle(room, b.User()), room); err != nil && !refusal.Is(err) {
			return Message{}, err
		}
	}
	c := newConverter(b.Session, room)
	whole, err := c.whole(ctx, last)
	if err != nil {
		return Message{}, err
	}
	return c.message(ctx, whole)
}

// prepareRoom joins and lists a room.
func (b *Bot) prepareRoom(ctx context.Context, room string) error {
	if comms.IsPersonal(room) {
		return client.ErrNoRoom
	}
	err := b.joinInTurn(ctx, room)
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

// joinInTurn joins a room after the bot's other attempts to join it have returned.
func (b *Bot) joinInTurn(ctx context.Context, room string) error {
	stored, _ := b.joining.LoadOrStore(room, new(sync.Mutex))
	joining := stored.(*sync.Mutex)
	joining.Lock()
	defer joining.Unlock()
	return b.Join(ctx, room, nil)
}

// recordID returns the ID of the record for a Draft.ID, and the number after which an earlier attempt may be stored.
func recordID(draftID string, head uint64) (id string, seen uint64) {
	if draftID == "" {
		return rand.Text(), head
	}
	sum := sha256.Sum256([]byte(draftID))
	return base64.RawURLEncoding.EncodeToString(sum[:18]), head - min(head, duplicateRange)
}

// UploadFile stores a file for Draft.Upload. If u.ID is set, it acts like Draft.ID among the files, so a text and
// its file can have the same ID.
func (b *Bot) UploadFile(ctx context.Context, u client.Upload) (p client.Pending, err error) {
	if u.ID != "" {
		u.ID = "\x00file " + u.ID
	}
	seen, err := b.head(ctx, u.Room)
	if err == nil {
		u.ID, seen = recordID(u.ID, seen)
		p, err = b.Upload(ctx, u)
	}
	p.Seen = seen
	return p, err
}

// recordsOf returns the records of a message: its files, and then the parts of its text.
func (b *Bot) recordsOf(ctx context.Context, d Draft, uploads []client.Pending, head uint64) (records []client.Pending, err error) {
	items := slices.Clone(uploads)
	if d.Upload.ID != "" {
		items = append(items, d.Upload)
	} else if len(uploads) == 0 || !comms.IsBlank(d.Text) {
		id, seen := recordID(d.ID, head)
		items = append(items, client.Pending{ID: id, Seen: seen, Content: d.Text})
	}
	var to comms.Record
	if d.Thread != 0 {
		if to, err = query.Record(ctx, b.Session, d.Room, d.Thread); err != nil {
			return nil, err
		}
	}
	for i, p := range items {
		p.Room, p.Seen, p.NoWait = d.Room, max(p.Seen, d.Thread), d.NoWait
		if i > 0 {
			p.AfterFile = items[i-1].ID
		}
		if d.Thread != 0 && !comms.IsBlank(p.Content) { // Otherwise the server would complain about the reply's prefix.
			p.Answers, p.AnswersTime, p.InThread = to.Seq, cmp.Or(d.ThreadTime, to.Time), true
			p.Content = comms.Answer{User: to.User, Seq: to.Seq}.Content(p.Content)
		}
		parts, err := p.Parts()
		if err != nil {
			return nil, err
		}
		records = append(records, parts...)
	}
	return records, nil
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
