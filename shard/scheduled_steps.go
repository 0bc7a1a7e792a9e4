package shard

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// This file acts for the absent author of a scheduled message, on the shard of the target room or of the note. A request
// only names the entry. The shard reads it from storage, so that an outdated request cannot post a returned message.

var (
	errNotSending  = &comms.Error{Code: comms.CodeNotReady, Message: "the scheduled message is not being sent", Retry: 200}
	errNoteDeleted = &comms.Error{Code: comms.CodeNotAllowed, Message: "you have deleted its text"}
	errNoTrace     = room.NotAllowed("the server cannot check whether it was already posted, because the room's messages have expired")
)

// runScheduledStep handles another shard's request for a schedule.Step. It waits for storage.
func (req request) runScheduledStep(c comms.SetFact) {
	s, user := req.session.server, strings.TrimPrefix(c.Key, schedule.StepPrefix)
	step, number, _ := strings.Cut(c.Value, " ")
	seq, _ := strconv.ParseUint(number, 10, 64)
	personal, err := s.storedFacts(s.ctx, comms.PersonalRoom(user))
	entry := schedule.Find(personal.Set, seq)
	req.actor = newActor(req.session, comms.Person{User: user, Key: entry.Device})
	switch {
	case err != nil, entry.Stage != schedule.Sending, s.doubtsClock():
		err = errNotSending
	case schedule.Step(step) == schedule.Post:
		err = req.actor.postScheduled(s.ctx, entry)
	case schedule.Step(step) == schedule.DeleteNote:
		var isPosted bool
		if isPosted, err = s.isNotePosted(s.ctx, user, entry); isPosted {
			deletion := comms.DeletionOf(entry.Seq)
			req.changeMessages(comms.SetFact{Room: entry.Notes, Key: deletion.Key})
			return
		}
	default:
		err = &comms.Error{Code: comms.CodeBadField, Message: "unknown step of a scheduled message"}
	}
	req.replyToChange(clientError(err, c.Room), c.Room)
}

// postScheduled posts the message of an entry with the actor's current permissions, unless it is stored already. Only
// the room's queue may reject it, because only there is it certain that no earlier attempt is still being stored.
func (a *actor) postScheduled(ctx context.Context, entry schedule.Entry) error {
	s := a.session.server
	s.refreshAccounts(ctx) // The author may just have lost access.
	p, _, _, refusal := a.enterRoom(entry.Room, room.ActJoin)
	if refusal == nil {
		p.mu.Unlock()
	} else if isTemporary(refusal) {
		return refusal
	}
	posted, searched, err := s.findPosted(ctx, a.User, entry)
	if posted != nil || err != nil {
		return err
	}
	text, noText := s.readNote(ctx, a.User, entry)
	if isTemporary(noText) {
		return noText
	}
	if p, err = s.acquirePartition(ctx, membership.Partition(entry.Room)); err != nil {
		return err
	}
	rec := scheduledRecord(a.User, text, entry)
	_, err = p.storeInRoom(ctx, entry.Room, func(r *openRoom, outcome chan<- room.Outcome) {
		check := func() error {
			if entry.After+1 < r.First() {
				return errNoTrace
			}
			if reason := entry.Obstacle(time.Now(), s.opts.Log.Identity()); reason != "" {
				return room.NotAllowed(reason)
			}
			loginErr := a.checkLogin()
			if loginErr != nil && !isTemporary(loginErr) { // A login error's wording would confuse the author.
				loginErr = room.NotAllowed(schedule.ReasonDevice)
			}
			return cmp.Or(noText, loginErr, refusal)
		}
		answer := func(err error) { outcome <- room.Outcome{Err: err} }
		r.PostScheduled(&a.Person, rec, searched, time.Now(), check, answer)
	})
	return err
}

// scheduledRecord returns the record that a client would have sent for a text.
func scheduledRecord(user, text string, entry schedule.Entry) roomlog.Record {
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

// findPosted searches the target room for the message of an entry. searched is the last sequence that it has read.
func (s *Server) findPosted(ctx context.Context, user string, entry schedule.Entry) (posted *roomlog.Record, searched uint64, err error) {
	searched = entry.After
	id := entry.MessageID()
	for rec, err := range roomlog.EachRecord(ctx, s.opts.Log, membership.Partition(entry.Room), entry.Room, entry.After+1) {
		switch {
		case errors.Is(err, roomlog.ErrNoRoom):
			return nil, searched, nil
		case err != nil:
			return nil, searched, errNotSending
		case rec.User == user && rec.ID == id:
			return rec, rec.Seq, nil
		}
		searched = rec.Seq
	}
	return nil, searched, nil
}

// readNote returns the text of an entry. It must be the user's own message in the user's notes, because a client can
// name any message.
func (s *Server) readNote(ctx context.Context, user string, entry schedule.Entry) (string, error) {
	notes, err := s.storedFacts(ctx, entry.Notes)
	if err != nil {
		return "", err
	}
	note, err := s.readRecord(ctx, entry.Notes, entry.Seq)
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

// isNotePosted reports whether the target room has the note's current text, so that deleting the note loses nothing.
func (s *Server) isNotePosted(ctx context.Context, user string, entry schedule.Entry) (bool, error) {
	text, err := s.readNote(ctx, user, entry)
	if err != nil {
		return false, err
	}
	posted, _, err := s.findPosted(ctx, user, entry)
	return posted != nil && posted.Body() == text, err
}
