package scheduler

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/stored"
)

// A request for a schedule.Step only names the entry. The shard that runs the step reads everything else from storage,
// with the functions in this file.

// ErrNotSending rejects a step whose entry is in another stage, or cannot be checked now. The sender retries.
var ErrNotSending = &comms.Error{Code: comms.CodeNotReady, Message: "the scheduled message is not being sent", Retry: 200}

var errNoteDeleted = &comms.Error{Code: comms.CodeNotAllowed, Message: "you have deleted its text"}

// Record returns the record that a client would have sent for a text.
func Record(user, text string, entry schedule.Entry) roomlog.Record {
	var fields comms.Fields
	if entry.ReplyTo != 0 {
		to := comms.Answer{User: entry.ReplyUser, Seq: entry.ReplyTo}
		text, fields = to.Content(text), to.Fields()
	}
	if comms.RoomPeople(entry.Room) == nil && comms.MentionsHere(text) {
		fields = fields.WithHere()
	}
	isDirect := comms.RoomPeople(entry.Room) != nil || group.HasName(entry.Room)
	if !isDirect && comms.MentionsEveryone(text) {
		fields = fields.WithEveryone()
	}
	if !isDirect && entry.InThread && entry.ReplyTo != 0 {
		fields = fields.WithInThread()
	}
	rec := roomlog.Record{Kind: roomlog.KindMessage, User: user, ID: entry.MessageID(), Content: text}
	if fields != "" {
		rec.Kind, rec.Content = roomlog.KindAnswer, comms.JoinContent(text, fields)
	}
	return rec
}

// FindPosted searches the target room for the message of an entry. searched is the last sequence that it has read.
func (s *Scheduler) FindPosted(ctx context.Context, user string, entry schedule.Entry) (posted *roomlog.Record, searched uint64, err error) {
	searched = entry.After
	id := entry.MessageID()
	for rec, err := range roomlog.EachRecord(ctx, s.opts.Log, membership.Partition(entry.Room), entry.Room, entry.After+1) {
		switch {
		case errors.Is(err, roomlog.ErrNoRoom):
			return nil, searched, nil
		case err != nil:
			return nil, searched, ErrNotSending
		case rec.Header().User == user && rec.Header().ID == id:
			return rec.Header(), rec.Seq, nil
		}
		searched = rec.Seq
	}
	return nil, searched, nil
}

// ReadNote returns the text of an entry. It must be the user's own message in the user's notes, because a client can
// name any message.
func (s *Scheduler) ReadNote(ctx context.Context, user string, entry schedule.Entry) (string, error) {
	notes, err := stored.Facts(ctx, s.opts.Log, entry.Notes)
	if err != nil {
		return "", err
	}
	note, err := stored.Record(roomlog.Strictly(ctx), s.opts.Log, entry.Notes, entry.Seq) // A damaged note waits for its repair.
	isOwnNote := slices.Equal(notes.GroupMembers(), []string{user}) && note.User == user && note.Time == entry.NoteTime
	switch {
	case err != nil:
		return "", err
	case !isOwnNote, !note.IsMessage(), note.HasFile():
		return "", room.NotAllowed(schedule.ReasonNoText)
	case note.IsDeleted():
		return "", errNoteDeleted
	case entry.ReplyTo != 0:
		return note.Body(), comms.CheckContent(comms.Answer{User: entry.ReplyUser, Seq: entry.ReplyTo}.Content(note.Body()))
	}
	return note.Body(), nil
}

// IsNotePosted reports whether the target room has the note's current text, so that deleting the note loses nothing.
func (s *Scheduler) IsNotePosted(ctx context.Context, user string, entry schedule.Entry) (bool, error) {
	text, err := s.ReadNote(ctx, user, entry)
	if err != nil {
		return false, err
	}
	posted, _, err := s.FindPosted(ctx, user, entry)
	return posted != nil && posted.Body() == text, err
}
