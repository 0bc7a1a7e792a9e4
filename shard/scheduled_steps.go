package shard

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/scheduler"
	"positivity-exchange/shard/stored"
)

// This file acts for the absent author of a scheduled message, on the shard of the target room or of the note. A request
// only names the entry. The shard reads it from storage, so that an outdated request cannot post a returned message.

var errNoTrace = room.NotAllowed("the server cannot check whether it was already posted, because the room's messages have expired")

// runScheduledStep handles another shard's request for a schedule.Step. It waits for storage.
func (req request) runScheduledStep(c comms.SetFact) {
	s, user := req.session.server, strings.TrimPrefix(c.Key, schedule.StepPrefix)
	step, number, _ := strings.Cut(c.Value, " ")
	seq, _ := strconv.ParseUint(number, 10, 64)
	personal, err := stored.Facts(s.ctx, s.opts.Log, comms.PersonalRoom(user))
	entry := schedule.Find(personal.Set, seq)
	req.actor = newActor(req.session, comms.Person{User: user, Key: entry.Device})
	switch {
	case err != nil, entry.Stage != schedule.Sending, s.doubtsClock():
		err = scheduler.ErrNotSending
	case schedule.Step(step) == schedule.Post:
		err = req.actor.postScheduled(s.ctx, entry)
	case schedule.Step(step) == schedule.DeleteNote && !entry.IsSeries():
		var isPosted bool
		if isPosted, err = s.scheduler.IsNotePosted(s.ctx, user, entry); isPosted {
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
	} else if scheduler.IsTemporary(refusal) {
		return refusal
	}
	posted, searched, err := s.scheduler.FindPosted(ctx, a.User, entry)
	if posted != nil || err != nil {
		return err
	}
	text, noText := s.scheduler.ReadNote(ctx, a.User, entry)
	if scheduler.IsTemporary(noText) {
		return noText
	}
	if p, err = s.acquirePartition(ctx, membership.Partition(entry.Room)); err != nil {
		return err
	}
	rec := scheduler.Record(a.User, text, entry)
	if a.mayMentionTeams(entry.Room, text) {
		rec = room.WithTeams(rec, s.findTeams(ctx, text))
	}
	_, err = p.storeInRoom(ctx, entry.Room, func(r *openRoom, outcome chan<- room.Outcome) {
		check := func() error {
			if entry.After+1 < r.First() {
				return errNoTrace
			}
			if reason := entry.Obstacle(time.Now(), s.scheduler.StorageOf(a.User)); reason != "" {
				return room.NotAllowed(reason)
			}
			loginErr := a.checkLogin()
			if loginErr != nil && !scheduler.IsTemporary(loginErr) { // A login error's wording would confuse the author.
				loginErr = room.NotAllowed(schedule.ReasonDevice)
			}
			return cmp.Or(noText, loginErr, refusal)
		}
		answer := func(err error) { outcome <- room.Outcome{Err: err} }
		r.PostScheduled(&a.Person, rec, searched, time.Now(), check, answer)
	})
	return err
}
