package chat

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/resources/ctxtime"
)

// This file has the requests of /schedule, for all clients. The client only stores the text as a note, and an entry that
// refers to it; see package schedule. It never posts in the target room itself.

var errUnanswered = errors.New("the server did not respond; check your scheduled messages before you try again")

// Scheduler holds what /schedule requires from a client.
type Scheduler struct {
	State   state.State // its active room and open thread are the target of a new message
	Zone    *time.Location
	Clock   string // the layout of a time of day
	Effects *Effects
	Join    func(notes string) // joins the user's notes without opening them; it runs on the event loop

	// These are optional.
	ID      string                              // the note's message ID, so that a retry creates no second note
	IsNew   bool                                // ID has never been sent
	Address func(client.Pending) client.Pending // makes a new message a reply, in place of the open thread
}

// now returns the server's time, so that a wrong clock on the device does not change a delay.
func (sc Scheduler) now() time.Time { return sc.State.Now.Add(sc.State.ClockOffset).In(sc.Zone) }

func (sc Scheduler) formatDue(due time.Time) string {
	return command.FormatDue(due, sc.now(), sc.Clock)
}

// Request returns the request that runs a line.
func (sc Scheduler) Request(line command.ScheduleLine) command.Request {
	return func(ctx context.Context, s *client.Session) (command.Lines, error) {
		if !s.Own() {
			return nil, errors.New("scheduled messages require an account")
		}
		run := sc.change
		switch line.Action {
		case command.ScheduleList:
			return sc.list(ctx, s)
		case command.ScheduleNew:
			run = sc.add
		}
		notice, err := run(ctx, s, line)
		return func(state.State) []string { return []string{notice} }, err
	}
}

// Parse parses the arguments of /schedule.
func (sc Scheduler) Parse(args string) (command.ScheduleLine, error) {
	return command.ParseSchedule(args, sc.now())
}

// add schedules a new message.
func (sc Scheduler) add(ctx context.Context, s *client.Session, line command.ScheduleLine) (notice string, err error) {
	message := client.Pending{Room: sc.State.Active, Kind: comms.KindMessage, Content: line.Text}
	thread, isKnown := sc.State.ThreadAddress(sc.State.Current())
	switch {
	case sc.Address != nil:
		message = sc.Address(message)
	case !isKnown && sc.State.Current().Thread.Root != 0:
		return "", errors.New("not scheduled: the thread's first message is not loaded")
	default:
		message = sc.State.AsThreadReply(message, thread)
	}
	to, text, _ := comms.Record{Content: message.Content, Fields: comms.Answer{Seq: message.Answers}.Fields()}.Answer()
	note, err := sc.postNote(ctx, s, text)
	if err != nil {
		return "", err
	}
	entry := schedule.Entry{
		Seq: note.Seq, Notes: note.Room, NoteTime: note.Time, Due: line.Due.UnixMilli(), Stage: schedule.Waiting,
		Room: message.Room, ReplyTo: to.Seq, ReplyUser: to.User, InThread: message.InThread,
	}
	err = storeScheduled(ctx, s, entry)
	if refusal.Code(err) == comms.CodeConflict { // This may be a retry after a lost response.
		_, stage := loadChangeable(ctx, s, entry.Seq)
		if errors.Is(stage, schedule.ErrSending) || errors.Is(stage, schedule.ErrSent) {
			return "sent to " + sc.State.Label(entry.Room), nil
		}
	}
	switch {
	case refusal.Is(err) && refusal.Code(err) != comms.CodeUnknownFate:
		return "", fmt.Errorf("not scheduled, but saved in Notes: %s", ErrorText(err))
	case err != nil:
		return "", errUnanswered
	}
	return sc.State.DescribeScheduled(entry, sc.formatDue) + sc.State.Advice("; /schedule lists all", ""), nil
}

// postNote posts a text in the user's notes.
func (sc Scheduler) postNote(ctx context.Context, s *client.Session, text string) (note client.Message, err error) {
	members := []string{s.User()}
	room := sc.State.GroupOf(members)
	if room == "" {
		if room, err = StartGroup(ctx, s, members); err != nil {
			return note, err
		}
	}
	sc.Effects.Deliver(func() { sc.Join(room) })
	for {
		note, err = s.SendRecord(ctx, client.Pending{Room: room, ID: sc.ID, IsNew: sc.IsNew, Content: text})
		// The event loop joins the room, and the session accepts messages once that join has begun.
		if !errors.Is(err, client.ErrNotJoined) || ctxtime.Sleep(ctx, 10*time.Millisecond) != nil {
			return note, err
		}
	}
}

// change edits, moves, sends or cancels a scheduled message.
func (sc Scheduler) change(ctx context.Context, s *client.Session, line command.ScheduleLine) (notice string, err error) {
	entry, err := loadChangeable(ctx, s, line.Seq)
	if err != nil {
		return "", err
	}
	entry.Stage, entry.Reason = schedule.Waiting, ""
	switch line.Action {
	case command.ScheduleEdit:
		if err := s.Edit(ctx, entry.Notes, entry.Seq, line.Text); err != nil {
			return "", err
		}
		if _, err := loadChangeable(ctx, s, line.Seq); err != nil {
			return "", fmt.Errorf("%s; if it was sent, it may have the old text", ErrorText(err))
		}
		return "changed the scheduled message", nil
	case command.ScheduleMove:
		entry.Due = line.Due.UnixMilli()
		notice = sc.State.DescribeScheduled(entry, sc.formatDue)
	case command.ScheduleSend:
		entry.Due, notice = 0, "sending it to "+sc.State.Label(entry.Room)
	default:
		entry.Stage, notice = schedule.Absent, "cancelled; the text stays in Notes"
	}
	return notice, storeScheduled(ctx, s, entry)
}

// list describes the user's scheduled messages.
func (sc Scheduler) list(ctx context.Context, s *client.Session) (command.Lines, error) {
	personal, err := LoadPersonal(ctx, s)
	var lines []string
	for _, entry := range personal.Scheduled() {
		const excerptBytes = 200
		text := markup.Excerpt(ScheduledText(ctx, s, entry), excerptBytes)
		lines = append(lines, fmt.Sprintf("%d. %s — %s", entry.Seq, sc.State.DescribeScheduled(entry, sc.formatDue), text))
	}
	if lines == nil {
		lines = append(lines, "you have no scheduled messages; /schedule TIME: TEXT adds one")
	} else {
		lines = append(lines, "to change one: "+command.ScheduleHint)
	}
	return func(state.State) []string { return lines }, err
}

// ScheduledText returns the note of a scheduled message, or a placeholder without an author.
func ScheduledText(ctx context.Context, s *client.Session, entry schedule.Entry) comms.Record {
	reminder, _ := entry.Reminder(time.Time{})
	return state.KeptMessage(reminder, fetchReferenced(ctx, s, state.MessageLink{Room: entry.Notes, Seq: entry.Seq}))
}

// LoadPersonal requests the account's settings. Those in the state can be outdated, and scripts have none.
func LoadPersonal(ctx context.Context, s *client.Session) (state.Personal, error) {
	facts, err := query.PersonalFacts(ctx, s)
	return state.State{}.WithPersonal(facts).Personal, err
}

// loadChangeable requests a scheduled message, and returns an error if it can no longer be changed.
func loadChangeable(ctx context.Context, s *client.Session, seq uint64) (schedule.Entry, error) {
	personal, err := LoadPersonal(ctx, s)
	key := schedule.Entry{Seq: seq}.Key()
	entry, _ := schedule.Parse(key, personal.Value(key))
	switch {
	case err != nil:
		return entry, err
	case entry.Stage == schedule.Absent:
		return entry, fmt.Errorf("there is no scheduled message %d; it may have been sent or cancelled", seq)
	}
	return entry, entry.CheckChangeable()
}

func storeScheduled(ctx context.Context, s *client.Session, entry schedule.Entry) error {
	err := s.SetFact(ctx, comms.PersonalRoom(s.User()), comms.Fact{Key: entry.Key(), Value: entry.Value()})
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code == comms.CodeBadField {
		refused.Message = "the server runs an older version of px, which has no scheduled messages"
	}
	return err
}

// Schedule runs /schedule. A line with a text is kept until its request has succeeded.
func (c *commands) Schedule(args string) bool {
	end := func(error) {}
	sc := c.scheduler(c.State())
	kept := sc.State.NotSentHere("/schedule " + args)
	sc.ID, sc.IsNew = c.ids.Next(), true
	if earlier := c.input.recalled; earlier.Unsure && earlier.Line == kept.Line && earlier.ID != "" {
		sc.ID, sc.IsNew = earlier.ID, false
	}
	line, ok := c.runSchedule(sc, args, func(err error) { end(err) })
	if ok && line.Text != "" {
		kept.ID, c.input.recalled = sc.ID, pending.NotSent{}
		end = c.keepUnconfirmed(&kept)
	}
	return ok
}

// Schedule runs a /schedule line from a device's outbox. The line stays in the outbox until the request has succeeded.
func (s *outgoingRunner) Schedule(args string) bool {
	sc, o := s.scheduler(s.State()), s.line
	sc.ID = o.ID
	sc.Address = func(p client.Pending) client.Pending {
		switch {
		case o.ReplyTo.Seq == 0:
			return p
		case !o.InThread:
			return sc.State.InReplyTo(p, o.ReplyTo)
		case o.AlsoInRoom:
			return state.AsReply(p, o.ReplyTo)
		}
		return sc.State.AsThreadReply(p, o.ReplyTo)
	}
	var report func(room string, seq uint64, err error)
	_, ok := s.runSchedule(sc, args, func(err error) { report(o.Room, 0, err) })
	if ok {
		report = s.deviceOutbox.postpone()
	}
	return ok
}

func (c *commands) scheduler(st state.State) Scheduler {
	st.Now = c.opts.Now()
	s := c.session
	return Scheduler{State: st, Zone: c.Location(), Clock: c.ClockLayout(), Effects: c.effects, Join: func(notes string) {
		if c.session == s {
			*c.st = c.st.WithMembers(notes, []string{c.st.User})
			c.joinUnopened(notes)
		}
	}}
}

// runSchedule starts the request of a line. If it returns true, it calls done later with the outcome.
func (c *commands) runSchedule(sc Scheduler, args string, done func(error)) (command.ScheduleLine, bool) {
	line, err := sc.Parse(args)
	if err != nil {
		return line, c.refuse("%v", err)
	}
	c.queryThen(command.QueryOptions{Notice: line.Action != command.ScheduleList}, sc.Request(line), done)
	return line, true
}
