package bot

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// ErrNoMessage means that a message does not exist, is deleted or has expired.
var ErrNoMessage = query.ErrNoMessage

// Message is a chat message.
type Message struct {
	Room      string              `json:"room"`
	Seq       uint64              `json:"seq"`              // the message's number in its room
	Thread    uint64              `json:"thread,omitempty"` // for a reply: the number of its thread's first message
	User      string              `json:"user"`
	Own       bool                `json:"own,omitempty"` // the author was logged in to an account, so User is verified
	Bot       bool                `json:"bot,omitempty"` // the author is a bot
	Time      int64               `json:"time"`          // Unix milliseconds
	Text      string              `json:"text"`
	Edited    bool                `json:"edited,omitempty"`
	File      comms.File          `json:"file,omitzero"`       // see client.Session.Download
	Reactions map[string][]string `json:"reactions,omitempty"` // usernames by emoji

	// Files has the messages of the earlier files that were sent with this one, usually as its comment.
	Files      []Message `json:"files,omitempty"`
	ThreadTime int64     `json:"-"` // the Time of message Thread, or 0 if that has expired
}

// isMessage reports whether a record is a whole message or its first part, and is not deleted.
func isMessage(rec comms.Record) bool {
	part, _ := comms.FindPart(rec.ID)
	return part.Number <= 1 && hasText(rec)
}

// hasText reports whether a record is any part of a message, and is not deleted.
func hasText(rec comms.Record) bool {
	_, isChange := rec.Fields.Fact()
	return rec.Kind == comms.KindMessage && !isChange && rec.Fields.Change() != comms.ChangeDeleted
}

// converter turns the records of one room into messages.
type converter struct {
	session *client.Session
	room    string
	roots   map[uint64]uint64 // the thread of each message that a reply has referred to
	times   map[uint64]int64  // the results of timeOf
	thread  uint64            // if it is not 0, a message of the thread that all replies belong to
}

func newConverter(s *client.Session, room string) converter {
	return converter{session: s, room: room, roots: map[uint64]uint64{}, times: map[uint64]int64{}}
}

// timeOf returns when a message was posted, even if it is deleted, or 0 if it has expired.
func (c converter) timeOf(ctx context.Context, seq uint64) (int64, error) {
	if at, isKnown := c.times[seq]; isKnown || seq == 0 {
		return at, nil
	}
	rec, err := query.Record(ctx, c.session, c.room, seq)
	if err != nil && !errors.Is(err, ErrNoMessage) {
		return 0, err
	}
	c.times[seq] = rec.Time
	c.note(rec)
	return rec.Time, nil
}

// note remembers a record that begins a thread, which saves two requests for its replies.
func (c converter) note(rec comms.Record) {
	if _, _, isReply := rec.Answer(); isMessage(rec) && !isReply {
		c.roots[rec.Seq], c.times[rec.Seq] = rec.Seq, rec.Time
	}
}

// rootOf returns the first message of the thread that contains a message.
func (c converter) rootOf(ctx context.Context, seq uint64) (uint64, error) {
	if seq == 0 || c.roots[seq] != 0 {
		return c.roots[seq], nil
	}
	// Most replies answer the first message, whose time is needed anyway.
	if _, err := c.timeOf(ctx, seq); err != nil || c.roots[seq] != 0 {
		return c.roots[seq], err
	}
	page, err := c.session.Search(ctx, threadQuery(c.room, seq, 1))
	if err != nil && refusal.Code(err) == "" {
		return 0, err
	}
	c.roots[seq] = cmp.Or(page.Root, seq) // The server rejects a reference to a message that is gone.
	return c.roots[seq], nil
}

// whole returns the message that rec is a part of, with the text of all parts.
func (c converter) whole(ctx context.Context, rec comms.Record) (comms.Record, error) {
	if _, isPart := comms.FindPart(rec.ID); !isPart {
		return rec, nil
	}
	history := func(q comms.History) (comms.HistoryPage, error) { return c.session.History(ctx, q) }
	parts, err := client.PartsOf(c.room, rec.Seq, history)
	var joiner client.Joiner
	for _, part := range parts {
		if m, isWhole := joiner.Add(client.Message{Record: part}); isWhole {
			return m.Record, err
		}
	}
	if unfinished := joiner.Unfinished(); len(unfinished) > 0 {
		rec = unfinished[0].Record
	}
	return rec, err
}

// message converts the result of whole.
func (c converter) message(ctx context.Context, rec comms.Record) (Message, error) {
	m, err := c.withoutFiles(ctx, rec)
	if err != nil {
		return m, err
	}
	for _, seq := range rec.Fields.Files() {
		var file Message
		stored, err := query.Record(ctx, c.session, c.room, seq)
		if err == nil && isMessage(stored) {
			file, err = c.withoutFiles(ctx, stored)
			m.Files = append(m.Files, file)
		}
		if err != nil && !errors.Is(err, ErrNoMessage) {
			return m, err
		}
	}
	return m, nil
}

func (c converter) withoutFiles(ctx context.Context, rec comms.Record) (m Message, err error) {
	o := rec.Object(c.room)
	m = Message{
		Room: c.room, Seq: rec.Seq, User: rec.User, Own: rec.Own, Bot: o.Bot, Time: rec.Time, Text: o.Text,
		Edited: o.Changed == comms.ChangeEdited, File: o.File, Reactions: o.Reactions,
	}
	if o.Answers != 0 {
		if m.Thread, err = c.rootOf(ctx, cmp.Or(c.thread, o.Answers)); err != nil {
			return m, err
		}
	}
	m.ThreadTime, err = c.timeOf(ctx, m.Thread)
	return m, err
}

func threadQuery(room string, seq uint64, limit int) comms.SearchRoom {
	return comms.SearchRoom{Room: room, Text: comms.Answer{Seq: seq}.Content(""), Thread: seq, Limit: limit}
}

// messages converts a sequence of records, and omits those that are not messages.
func (c converter) messages(ctx context.Context, records iter.Seq2[comms.Record, error]) iter.Seq2[Message, error] {
	return func(yield func(Message, error) bool) {
		for rec, err := range records {
			if err == nil && !isMessage(rec) {
				continue
			}
			var m Message
			if err == nil {
				m, err = c.convert(ctx, rec)
			}
			if errors.Is(err, ErrNoMessage) {
				continue
			}
			if !yield(m, err) || err != nil {
				return
			}
		}
	}
}

// convert returns the message that a record is a part of, or ErrNoMessage.
func (c converter) convert(ctx context.Context, rec comms.Record) (Message, error) {
	rec, err := c.whole(ctx, rec)
	if err == nil && !isMessage(rec) {
		err = ErrNoMessage
	}
	if err != nil {
		return Message{}, err
	}
	return c.message(ctx, rec)
}

func (c converter) get(ctx context.Context, seq uint64) (Message, error) {
	rec, err := query.Record(ctx, c.session, c.room, seq)
	if err != nil {
		return Message{}, err
	}
	return c.convert(ctx, rec)
}

// History implements query.HistoryReader. It notes the threads that begin on a page before any reply is converted.
func (c converter) History(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
	q.Brief = true
	page, err := c.session.History(ctx, q)
	for _, rec := range page.Records {
		c.note(rec)
	}
	return page, err
}

// history returns the messages among the records that q selects.
func (c converter) history(ctx context.Context, q comms.History) iter.Seq2[Message, error] {
	return c.messages(ctx, query.Records(ctx, c, q))
}

// Get returns one message, or ErrNoMessage.
func (b *Bot) Get(ctx context.Context, room string, seq uint64) (Message, error) {
	return newConverter(b.Session, room).get(ctx, seq)
}

// Before returns the messages below a number, newest first. With the number 0, it starts at the newest message.
func (b *Bot) Before(ctx context.Context, room string, seq uint64) iter.Seq2[Message, error] {
	return newConverter(b.Session, room).history(ctx, comms.History{Room: room, Before: cmp.Or(seq, comms.MaxSeq)})
}

// After returns the messages above a number, oldest first.
func (b *Bot) After(ctx context.Context, room string, seq uint64) iter.Seq2[Message, error] {
	return newConverter(b.Session, room).history(ctx, comms.History{Room: room, From: seq + 1})
}

// Root returns the number of the first message in the thread that contains a message. Either may be deleted.
func (b *Bot) Root(ctx context.Context, room string, seq uint64) (uint64, error) {
	return newConverter(b.Session, room).rootOf(ctx, seq)
}

// Replies is like Before for the replies in the thread that contains message seq.
func (b *Bot) Replies(ctx context.Context, room string, seq, before uint64) iter.Seq2[Message, error] {
	q := threadQuery(room, seq, comms.MaxPage)
	q.Before = before
	return b.inThread(ctx, q, query.Matches(ctx, b.Session, q))
}

// RepliesAfter is like After for the replies in the thread that contains message seq.
func (b *Bot) RepliesAfter(ctx context.Context, room string, seq, after uint64) iter.Seq2[Message, error] {
	const pageSize = 250
	q := threadQuery(room, seq, pageSize)
	q.After = max(after, 1) // The first record of a room is no reply.
	return b.inThread(ctx, q, query.RepliesAfter(ctx, b.Session, q))
}

// inThread converts the records that a query for a thread has returned.
func (b *Bot) inThread(ctx context.Context, q comms.SearchRoom, records iter.Seq2[comms.Record, error]) iter.Seq2[Message, error] {
	c := newConverter(b.Session, q.Room)
	c.thread = q.Thread
	return c.messages(ctx, records)
}

// Thread returns the thread that contains a message, oldest first. It has at most comms.MaxThreadReplies replies.
func (b *Bot) Thread(ctx context.Context, room string, seq uint64) ([]Message, error) {
	c := newConverter(b.Session, room)
	thread, err := Collect(b.Replies(ctx, room, seq, 0), comms.MaxThreadReplies)
	if err != nil {
		return nil, err
	}
	if len(thread) > 0 {
		seq = thread[0].Thread
	}
	root, err := c.get(ctx, seq)
	if err == nil {
		thread = append(thread, root)
	} else if len(thread) == 0 || !errors.Is(err, ErrNoMessage) {
		return nil, err
	}
	slices.Reverse(thread)
	return thread, nil
}

// Find returns the newest messages, at most limit, that match a query in the syntax of the clients' search. Its in:
// filters select among rooms. It skips rooms that the bot may not read.
func (b *Bot) Find(ctx context.Context, rooms []string, text string, limit int) (found []Message, err error) {
	return Collect(b.Matches(ctx, rooms, text, 0, limit), limit)
}

// Matches is like Find, but omits the newest skip messages, and loads only one whole message at a time.
func (b *Bot) Matches(ctx context.Context, rooms []string, text string, skip, limit int) iter.Seq2[Message, error] {
	return func(yield func(Message, error) bool) {
		found, err := b.locateMatches(ctx, rooms, text, skip+limit)
		if err != nil {
			yield(Message{}, err)
		}
		converters := map[string]converter{}
		for _, match := range found[min(max(skip, 0), len(found)):] {
			if _, isKnown := converters[match.Room]; !isKnown {
				converters[match.Room] = newConverter(b.Session, match.Room)
			}
			m, err := converters[match.Room].convert(ctx, match.Record)
			if errors.Is(err, ErrNoMessage) {
				continue
			}
			if !yield(m, err) || err != nil {
				return
			}
		}
	}
}

// locateMatches returns the matches for Find.
func (b *Bot) locateMatches(ctx context.Context, rooms []string, text string, limit int) ([]state.Match, error) {
	if limit <= 0 {
		return nil, nil
	}
	words := query.ParseSearch(ctx, b.Session, text, time.Now().UTC())
	if words.Rooms != nil {
		named, _, err := query.RoomsInFilters(ctx, b.Session, words.Rooms)
		if err != nil {
			return nil, err
		}
		rooms = slices.DeleteFunc(named, func(room string) bool { return !slices.Contains(rooms, room) })
	}
	standsFor := map[[2]string]uint64{} // the part that stands for each long message
	return query.Newest(ctx, b.Session, query.NewSearch(words, rooms...), limit, func(rec comms.Record) bool {
		part, isPart := comms.FindPart(rec.ID)
		if !isPart || !hasText(rec) {
			return hasText(rec)
		}
		message := [2]string{rec.User, part.Of}
		standsFor[message] = cmp.Or(standsFor[message], rec.Seq)
		return standsFor[message] == rec.Seq
	})
}

// Collect returns the first messages of a sequence, at most limit, which must be positive.
func Collect(messages iter.Seq2[Message, error], limit int) (list []Message, err error) {
	for m, err := range messages {
		if err != nil {
			return nil, err
		}
		if list = append(list, m); len(list) == limit {
			break
		}
	}
	return list, nil
}
