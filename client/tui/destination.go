package tui

import (
	"fmt"
	"slices"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/parts"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

// This file shows where the input goes: in the horizontal line above it, and in the rows between the two.

// maxPendingLines is how many waiting lines, and how many that were not sent, are listed.
const maxPendingLines = 3

// pendingRow is a row between the horizontal line and the input.
type pendingRow struct {
	text   string
	style  tcell.Style
	option int // the answer in this row, counted from 1; 0 if none

	opens state.ListKind // the list that a click opens, if any
}

// inputNote returns the text in the horizontal line of a screen with w columns.
func (a *app) inputNote(intent pending.Intent, w int) string {
	r, d := a.st.Current(), a.st.Pending.Destination()
	_, isAsking := d.Question()
	switch n := len(a.st.Draft().String()); {
	case n > parts.MaxText*9/10:
		return fmt.Sprintf("%d of %d KiB", (n+1023)>>10, parts.MaxText>>10)
	case intent.Does != "" && a.queryInput() == nil && !a.ahead.question.isOpen():
		return intent.Does
	case isAsking, a.ahead.question.isOpen():
		return a.questionHint()
	case d.Phase() == pending.PhaseFailed && a.st.IsWithoutRoom():
		return a.view().Hint("", "clear", "closes this")
	case d.Phase() == pending.PhaseFailed:
		return "choose a room" + a.view().Hint(" · ", "palette", "finds one") + a.view().Hint(" · ", "clear", "returns to "+a.st.Label(r.Name))
	case d.Phase() == pending.PhaseOpening:
		return "opening " + textio.OneLine(d.Label) + "…"
	case a.chat.Input().IsOpeningThread():
		return "opening the thread…"
	case a.st.PostingRefusal(r) != "":
		return "read-only · / starts a command"
	case a.inThread() && !r.IsDirect() && w >= view.Narrow:
		return "reply in thread · /also TEXT also sends to the room"
	case a.inThread():
		return "reply in thread"
	case r.IsGroup() && len(a.st.Recipients(r.Name)) > 0:
		return "group"
	case comms.IsPrivate(r.Name):
		return "private"
	}
	return ""
}

// followsQuestion reports whether the key that is running arrived after the open question was drawn.
func (a *app) followsQuestion() bool {
	return !a.drawn.questionSince.IsZero() && !a.ahead.lastAt.Before(a.drawn.questionSince)
}

func (a *app) questionHint() string {
	return "↑ ↓ select · Enter confirms" + a.view().Hint(" · ", "clear", "cancels")
}

// pendingRows returns at most maxRows rows of w columns: the scheduled messages, the text that was not sent, the
// destination's failure or question, the lines that wait for it, and the external users who read the room.
func (a *app) pendingRows(w, maxRows int) (rows []pendingRow) {
	add := func(style tcell.Style, text string) { rows = append(rows, pendingRow{text: text, style: style}) }
	wrap := func(style tcell.Style, text string) {
		for _, row := range canvas.Wrap(textio.OneLine(text), max(1, w-2)) {
			add(style, row)
		}
	}
	if line := a.scheduledLine(); line != "" {
		rows = append(rows, pendingRow{text: line, style: a.theme.Dim, opens: state.ListScheduled})
	}
	notSent := a.st.Pending.NotSent()
	for _, one := range notSent[max(0, len(notSent)-maxPendingLines):] {
		add(a.theme.Bad, fmt.Sprintf("%c %s", state.Failed, one))
	}
	if len(notSent) > 0 {
		outcome := "not sent"
		if slices.ContainsFunc(notSent, func(one pending.NotSent) bool { return one.Unsure }) {
			outcome = "not confirmed"
		}
		add(a.theme.Dim, fmt.Sprintf("  %d %s · /retry moves the text to the input · /discard", len(notSent), outcome))
	}
	for _, line := range a.waitingChanges() {
		add(a.theme.Dim, fmt.Sprintf("%c %s", state.Queued, line))
	}
	if d := a.st.Pending.Destination(); d != nil {
		waiting := d.Lines
		if question, isOpen := d.Question(); isOpen {
			wrap(a.theme.Bold, question.Does)
			for i, option := range question.Options {
				rows = append(rows, a.optionRow(option.Label, i+1, d.Picked))
			}
			waiting = waiting[1:]
		} else if d.Phase() == pending.PhaseFailed {
			wrap(a.theme.Warn, d.Failure)
		}
		for _, line := range waiting[max(0, len(waiting)-maxPendingLines):] {
			add(a.theme.Dim, fmt.Sprintf("%c %s", state.Queued, line.Typed))
		}
	}
	if notice := a.st.ExternalNotice(a.st.Current()); notice != "" && !a.st.Pending.Destination().IsElsewhere() {
		add(a.theme.Warn, notice)
	}
	if a.st.HasNoRooms() {
		wrap(a.theme.Plain, state.NoRoomsText)
	}
	if a.ahead.question.isOpen() {
		rows = a.burstRows()
	} else if waiting := a.ahead.events; len(waiting) > 0 && time.Since(waiting[0].When()) > maxTabCatchUp {
		rows = append(rows, a.typedAheadRows()...)
	}
	return rows[max(0, len(rows)-max(0, maxRows)):]
}

// scheduledLine returns the row that names the next scheduled message of the input's room or thread, or "".
func (a *app) scheduledLine() string {
	line := a.st.ScheduledLine(a.st.Current().Thread.Root, a.formatDue)
	isListed := a.st.List.Kind == state.ListScheduled
	if line == "" || isListed || a.st.Pending.Destination().IsElsewhere() {
		return ""
	}
	return line + " · /schedule"
}

func (a *app) formatDue(due time.Time) string { return a.chat.DueFormat(a.chat.ClockLayout())(due) }

func (a *app) optionRow(label string, number, picked int) pendingRow {
	if number == picked {
		return pendingRow{text: "▸ " + label, style: a.theme.Selected, option: number}
	}
	return pendingRow{text: "  " + label, style: a.theme.Plain, option: number}
}

// waitingChanges returns the active room's commands that wait without the input.
func (a *app) waitingChanges() (lines []string) {
	for _, one := range a.st.Pending.Unconfirmed() {
		if one.For == a.st.Label(a.st.Active) && !a.chat.CanQuery(a.st.Active) {
			lines = append(lines, one.Line)
		}
	}
	for _, action := range a.st.Pending.ActionsIn(a.st.Active) {
		if why := a.st.WaitText(action); why != "" {
			lines = append(lines, withReason(action.Input.Line, why))
		}
	}
	for _, d := range a.st.Pending.Destinations() {
		if d != a.st.Pending.Destination() && d.Room == a.st.Active && !d.IsElsewhere() {
			for _, intent := range d.Lines {
				if intent.Lookup.Kind == pending.AwaitChangeable {
					intent.Typed = withReason(intent.Typed, state.MayAppear)
				}
				lines = append(lines, intent.Typed)
			}
		}
	}
	return lines[max(0, len(lines)-maxPendingLines):]
}

// withReason shortens a waiting line, so that its row has space for the reason.
func withReason(line, why string) string {
	const width = 28
	return canvas.Shorten(textio.OneLine(truncateForField(line)), width) + " · " + why
}

// drawPending draws rows from row y on, between the columns x and end.
func (a *app) drawPending(rows []pendingRow, x, end, y int) {
	for i, row := range rows {
		text := textio.OneLine(truncateForField(row.text))
		a.canvas.Put(x+1, y+i, end-x-1, row.style, canvas.Shorten(text, max(1, end-x-2)))
	}
}

// pickAt selects the answer in one of the drawn pendingRows, or opens its list.
func (a *app) pickAt(row int) {
	_, isAsking := a.st.Pending.Destination().Question()
	switch {
	case row >= len(a.drawn.pending):
	case a.drawn.pending[row].opens != state.ListClosed:
		a.chat.OpenList(a.drawn.pending[row].opens, "")
	case isAsking:
		a.st.Pending.Destination().Picked = a.drawn.pending[row].option
	}
}
