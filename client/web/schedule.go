package web

import (
	"context"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
)

// The dialog "schedule" offers times for the draft, and lists the scheduled messages. Its controls run /schedule.

// schedulePanel is the data of the dialog.
type schedulePanel struct {
	Default time.Time // the form's initial value
	Rows    []scheduledRow
}

// scheduledRow is a scheduled message in the dialog.
type scheduledRow struct {
	Seq          uint64
	Status, Text string
	Day, Time    string // as the form's fields require them
	IsReturned   bool
	IsSending    bool // it is too late to change the message
	IsLost       bool // the note is missing or could not be loaded
}

// loadScheduledTexts requests the notes of the scheduled messages.
func (s *session) loadScheduledTexts() {
	session := s.chat.Session()
	if session == nil || !session.Own() {
		return
	}
	s.loadPanel(func(ctx context.Context) (func(), error) {
		personal, err := chat.LoadPersonal(ctx, session)
		notes := map[uint64]comms.Record{}
		for _, entry := range personal.Scheduled() {
			notes[entry.Seq] = chat.ScheduledText(ctx, session, entry)
		}
		return func() { s.panel.notes = notes }, err
	})
}

func (s *session) schedulePanel() (panel schedulePanel) {
	now := s.st.Now.In(s.chat.Location())
	panel.Default = time.Date(now.Year(), now.Month(), now.Day(), now.Hour()+1, 0, 0, 0, now.Location())
	formatDue := func(due time.Time) string { return command.FormatDue(due, now, s.clockLayout()) }
	for _, entry := range s.st.Personal.Scheduled() {
		note, isLoaded := s.panel.notes[entry.Seq]
		if !isLoaded {
			continue
		}
		due := time.UnixMilli(entry.Due).In(now.Location())
		panel.Rows = append(panel.Rows, scheduledRow{
			Seq: entry.Seq, Status: access.ForBrowser(s.st.DescribeScheduled(entry, formatDue)), Text: note.Content,
			Day: due.Format(time.DateOnly), Time: due.Format("15:04"),
			IsReturned: s.st.ReturnReason(entry) != "", IsSending: entry.Stage == schedule.Sending, IsLost: note.User == "",
		})
	}
	return panel
}
