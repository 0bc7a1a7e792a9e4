package chat

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
)

// The list of scheduled messages must show what would be posted now. The entries are in the state, but their texts are
// messages in other rooms. This file fetches those while a front end shows the list, and again when they change.

// ScheduledRow is a scheduled message in the list.
type ScheduledRow struct {
	schedule.Entry
	Status   string // the time with its zone, and the audience
	Reply    string // describes the message that it replies to, if any
	Text     string
	IsLoaded bool // Text is the note, or else explains why that is missing
	HasNote  bool // Text is the note
}

// listedMessage is a note, or a message that one replies to.
type listedMessage struct {
	record    comms.Record
	askedAt   time.Time // zero after a change
	isLoading bool
	isLoaded  bool
}

// listedMessages holds the messages that the list of scheduled messages has shown last.
type listedMessages map[state.MessageLink]*listedMessage

// DueFormat returns the function that formats the time of a reminder or a scheduled message. clock is the layout of a time
// of day.
func (c *core) DueFormat(clock string) func(time.Time) string {
	return func(due time.Time) string { return command.FormatDue(due, c.inUserZone(c.st.Now), clock) }
}

// ScheduledRows returns the list of the user's scheduled messages. Call it for every frame that shows the list.
func (c *Controller) ScheduledRows(clock string) (rows []ScheduledRow) {
	const excerptBytes = 80
	known := c.listed
	c.listed = listedMessages{}
	for _, entry := range c.st.Personal.Scheduled() {
		row := ScheduledRow{Entry: entry, Status: c.st.DescribeScheduled(entry, c.DueFormat(command.WithZone(clock)))}
		if note := c.list(known, state.MessageLink{Room: entry.Notes, Seq: entry.Seq}); note.isLoaded {
			rec := state.KeptMessage(entry.Reminder(time.Time{}), note.record)
			row.Text, row.IsLoaded = rec.Content, true
			row.HasNote = rec.User != "" && rec.Fields.Change() != comms.ChangeDeleted
		}
		if entry.ReplyTo != 0 {
			row.Reply = "Reply to " + entry.ReplyUser
			if original := c.list(known, state.MessageLink{Room: entry.Room, Seq: entry.ReplyTo}); original.record.User != "" {
				row.Reply += ": " + markup.Excerpt(original.record, excerptBytes)
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// list moves a message from known to c.listed, and fetches it if it is missing or may be outdated.
func (c *Controller) list(known listedMessages, link state.MessageLink) *listedMessage {
	m := cmp.Or(c.listed[link], known[link], &listedMessage{})
	c.listed[link] = m
	s, now := c.session, c.opts.Now()
	if s == nil || m.isLoading || now.Sub(m.askedAt) < previewRefresh || !c.CanQuery("") {
		return m
	}
	m.askedAt, m.isLoading = now, true
	c.effects.Request(func(ctx context.Context) func() {
		rec := fetchReferenced(ctx, s, link)
		return func() {
			m.record = rec
			m.isLoading, m.isLoaded = false, true
		}
	})
	return m
}

// apply marks the messages that an event has changed as outdated.
func (l listedMessages) apply(e client.Event) {
	m, isRecord := e.(client.Message)
	if !isRecord || len(l) == 0 {
		return
	}
	change, _ := m.Fields.Fact()
	seqs, _ := change.Messages()
	for _, seq := range seqs {
		if listed := l[state.MessageLink{Room: m.Room, Seq: seq}]; listed != nil {
			listed.askedAt = time.Time{}
		}
	}
}
