package chat

import (
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
)

// This file implements "/remind me to TEXT TIME". A reminder refers to a stored message, so the text is first posted in
// the user's notes, the group of only the user.

// waitingNote is a note whose reminder is set once the note is stored. It is recognized by its text, because /retry may
// change its ID.
type waitingNote struct {
	record client.Pending
	when   command.When
	end    func(error) // see keepUntilConfirmed
}

// Now returns the current time in the user's time zone.
func (c *commands) Now() time.Time { return c.inUserZone(c.opts.Now()) }

// Remind posts a note and sets its reminder. The line is kept until both are stored.
func (c *commands) Remind(note command.Note) bool {
	if !c.canChangeLater() {
		return false
	}
	end := c.keepUntilConfirmed(c.State().Active, note.Line)
	post := func(room string, err error) {
		if err != nil {
			c.showError(err)
			end(err)
		} else if !c.postNote(c, room, note, end) {
			end(errors.New(c.st.Notice))
		}
	}
	members := []string{c.st.User}
	if room := c.st.GroupOf(members); room != "" {
		post(room, nil)
		return true
	}
	return c.startGroup(members, post)
}

// Remind posts the note under the ID of the device's line.
func (s *outgoingRunner) Remind(note command.Note) bool {
	if !s.canChangeLater() {
		return false
	}
	members := []string{s.st.User}
	if room := s.st.GroupOf(members); room != "" {
		return s.postNote(s, room, note, func(error) {})
	}
	return s.StartGroup(members, client.Pending{})
}

func (c *Controller) postNote(program command.Program, room string, note command.Note, end func(error)) bool {
	var err error
	if note.Repeat, err = inZone(note.Repeat, c.ZoneName()); err != nil {
		program.Say("%v", err)
		return false
	}
	record := client.Pending{Room: room, Kind: comms.KindMessage, Content: note.Text}
	if !program.Share(record) {
		return false
	}
	c.notes = append(c.notes, waitingNote{record, note.When, end})
	return true
}

// remindOfNote sets the reminder that waits for a message, if there is one.
func (c *Controller) remindOfNote(m client.Message) {
	i := slices.IndexFunc(c.notes, func(n waitingNote) bool { return n.record.Room == m.Room && n.record.Content == m.Content })
	if i < 0 || !m.Mine {
		return
	}
	note, s := c.notes[i], c.session
	c.notes = slices.Delete(c.notes, i, i+1)
	entry := later.Entry{Room: m.Room, Seq: m.Seq, Sent: m.Time, Due: note.when.Due.UnixMilli()}
	fact, notice := comms.Fact{Key: entry.Key(), Value: entry.Value()}, c.reminderNotice(note.when.Due)
	series := schedule.Entry{
		Seq: m.Seq, Notes: m.Room, NoteTime: m.Time, Due: entry.Due, Repeat: note.when.Repeat, Stage: schedule.Waiting, If: schedule.IfNew,
	}
	if series.IsSeries() {
		fact = comms.Fact{Key: series.Key(), Value: series.Value()}
		notice += ", repeats " + series.Repeat.String() + c.st.Advice("; /schedule lists and cancels it", "; cancel it in Send later")
	}
	c.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		err := s.SetFact(ctx, comms.PersonalRoom(s.User()), fact)
		return func() {
			note.end(err)
			if err != nil {
				c.Fail("the note is saved, but has no reminder: %s", c.errorText(err))
			} else {
				c.Say("%s", notice)
			}
		}
	})
}
