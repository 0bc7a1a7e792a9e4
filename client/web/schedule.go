package web

import (
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
)

// The dialog "schedule" offers times for the draft, and lists the scheduled messages. Its controls run /schedule.

// schedulePanel is the data of the dialog.
type schedulePanel struct {
	Room, Zone string // Zone is empty if it is unknown
	Presets    []schedulePreset
	Default    time.Time // the form's initial value
	Rows       []scheduledRow
}

// schedulePreset is a button that schedules the draft.
type schedulePreset struct {
	Label, Date string
	When        string // as /schedule requires it
}

// scheduledRow is a scheduled message in the dialog.
type scheduledRow struct {
	chat.ScheduledRow
	Day, Time  string // as the form's fields require them
	IsReturned bool
	IsSending  bool // it is too late to change the message
}

func (s *session) schedulePanel() schedulePanel {
	now := s.st.Now.Add(s.st.ClockOffset).In(s.chat.Location())
	panel := schedulePanel{
		Room:    s.st.MarkedLabel(s.st.Active),
		Zone:    s.chat.ZoneName(),
		Presets: s.schedulePresets(now),
		Default: time.Date(now.Year(), now.Month(), now.Day(), now.Hour()+1, 0, 0, 0, now.Location()),
	}
	for _, row := range s.chat.ScheduledRows(s.clockLayout()) {
		due := time.UnixMilli(row.Due).In(now.Location())
		row.Status = access.ForBrowser(row.Status)
		panel.Rows = append(panel.Rows, scheduledRow{
			ScheduledRow: row, Day: due.Format(time.DateOnly), Time: due.Format("15:04"),
			IsReturned: s.st.ReturnReason(row.Entry) != "", IsSending: row.Stage == schedule.Sending,
		})
	}
	return panel
}

// schedulePresets returns the buttons. The mornings name their dates, so that midnight does not change what they do.
func (s *session) schedulePresets(now time.Time) []schedulePreset {
	morning := func(label string, day time.Time) schedulePreset {
		return schedulePreset{Label: label, Date: day.Format("Mon 2 Jan"), When: day.Format(time.DateOnly) + " 09:00"}
	}
	tomorrow := now.AddDate(0, 0, 1)
	monday := tomorrow.AddDate(0, 0, 1)
	for monday.Weekday() != time.Monday {
		monday = monday.AddDate(0, 0, 1)
	}
	return []schedulePreset{
		{Label: "In 1 hour", Date: s.formatDue(now.Add(time.Hour)), When: "1h"},
		morning("Tomorrow at 9:00", tomorrow),
		morning("Monday at 9:00", monday),
	}
}

func (s *session) formatDue(due time.Time) string { return s.chat.DueFormat(s.clockLayout())(due) }

// scheduledMark returns the mark of a note in the active room that is the text of a scheduled message, or "".
func (s *session) scheduledMark(note comms.Record) string {
	if mark := s.st.ScheduledMark(s.st.Active, note, s.formatDue); mark != "" {
		return access.ForBrowser(mark)
	}
	return ""
}
