package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	pauseThreshold = 10 * time.Minute // gap between messages from which a separator row shows the time
	nextSign       = "·"              // replaces the name for consecutive messages by one author
	alarmSign      = "🔴 "             // prefix of messages that are shown in red
)

// row is one screen row of the conversation: a labelled rule, or part of a line.
type row struct {
	rule      string      // label of a horizontal rule; empty for a text row
	style     tcell.Style // style of the rule
	name      string      // the author or a placeholder; empty unless a message starts here
	named     bool        // name is the author, not a placeholder
	author    string      // set in every row of a message
	guest     bool        // the author is a guest
	cells     []cell
	mark      string // delivery mark in the last row of the user's own message; see state.Delivery
	reactions []cell // drawn after the text and the mark
	time      string // drawn at the right if it fits
	when      string // the line's time, set in its last row even if time is empty
	begins    uint64 // sequence number of the record whose text starts here; 0: none
	record    uint64 // sequence number of the record to which the row belongs
}

// lineRows lays out the i-th line, preceded by a rule for any gap above it. A hidden line yields only that rule.
func (a *app) lineRows(r *state.Room, i int, c columns) (rows []row) {
	if from, to, gap := r.Gap(i); gap {
		what := "missing, asking for them"
		if !a.st.CanFetch(r) {
			what = "not loaded"
		} else if to-from+1 >= state.LargeHole {
			what = "more between, loading as you scroll"
		}
		rows = append(rows, row{rule: fmt.Sprintf("%d %s", to-from+1, what), style: a.theme.warn})
	}
	l, shown := a.shownLine(r, i)
	switch {
	case !shown:
		return rows
	case rows == nil: // the common case; avoids copying the thousands of rows of an expanded log
		return a.textRows(r, l, a.lineAbove(r, i), c)
	}
	return append(rows, a.textRows(r, l, a.lineAbove(r, i), c)...)
}

// waitingRows lays out the i-th of the user's unacknowledged messages.
func (a *app) waitingRows(r *state.Room, i int, c columns) []row {
	if !r.Begins(r.Waiting[i]) {
		return nil
	}
	above := a.lineAbove(r, len(r.Lines))
	for j := range i {
		if r.Begins(r.Waiting[j]) {
			above = &r.Waiting[j]
		}
	}
	return a.textRows(r, r.Beginning(r.Waiting[i]), above, c)
}

// separatorRows lays out the separators above a line: a new day, a pause, or the "new" divider. It also returns the
// time to show on the line itself, or "" if none is needed.
func (a *app) separatorRows(r *state.Room, l state.Line, above *state.Line, c columns) (rows []row, shown string) {
	when := a.clock(l.At())
	cut := l.Kind == state.LineCut || above != nil && above.Kind == state.LineCut // a cut's time is when it was noticed, so it indicates no pause
	switch {
	case above == nil || !a.sameDay(above.At(), l.At()):
		rows = append(rows, row{rule: a.dayText(l.At()) + " · " + when, style: a.theme.dim})
	case l.Kind == comms.KindMessage && !cut && l.At().Sub(above.At()) >= pauseThreshold:
		rows = append(rows, row{cells: plainCells(strings.Repeat(" ", max(0, c.text-len(when))/2)+when, a.theme.dim)})
	case cut || !above.At().Truncate(time.Minute).Equal(l.At().Truncate(time.Minute)):
		shown = when
	}
	if r.New > 0 && l.Seq > r.Marker && (above == nil || above.Position() <= r.Marker) {
		rows = append(rows, row{rule: fmt.Sprintf("%d new", r.New), style: a.theme.warn})
	}
	return rows, shown
}

// textRows lays out a line's separators, quote, text and reactions.
func (a *app) textRows(r *state.Room, l state.Line, above *state.Line, c columns) []row {
	rows, when := a.separatorRows(r, l, above, c)
	if l.Kind == state.LineCut {
		return append(rows, row{rule: Clean(l.DisplayText()), style: a.theme.warn})
	}
	name, text, style := a.lineText(l)
	one, search := row{record: l.Seq}, a.st.Search
	if name != "" {
		one.author, one.guest = oneLine(a.st.Author(l)), a.st.Guest(l)
	} else if l.Seq == 0 { // search covers only stored records
		search = ""
	}
	add := func(cells []cell) {
		one.cells = cells
		rows = append(rows, one)
	}
	first := len(rows)
	if quote := a.quote(r, l); quote != "" {
		add(plainCells(shorten(quote, c.text), a.theme.dim))
	}
	begin := len(rows)
	how := layout{width: c.text, foldedRows: a.foldedRows(), style: style, search: search, expanded: a.isExpanded(l)}
	if a.showNumbers {
		how.number = l.Seq
	}
	said := a.layOut(r, l, text, how)
	rows = slices.Grow(rows, len(said))
	for _, cells := range said {
		add(cells)
	}
	rows[first].name, rows[first].named = name, name != ""
	if first == 0 && name == one.author && above.IsMessage() && !isAction(*above) && a.st.Author(*above) == a.st.Author(l) {
		rows[first].name, rows[first].named = nextSign, false
	}
	rows[begin].begins = l.Seq
	last := &rows[len(rows)-1]
	last.time, last.when = when, a.clock(l.At())
	if mark := a.st.MarkShown(r, l); name != "" && mark != 0 {
		last.mark = string(mark)
	}
	return a.withReactions(rows, l, c.text)
}

// lineText returns a line's name column, text and style. A /me action has a star as its name, and the author in its
// text. A change to the room, such as a ban, is styled unlike any message, so that users cannot imitate it.
func (a *app) lineText(l state.Line) (name, text string, style tcell.Style) {
	if l.Kind != comms.KindMessage && (!l.Mine || l.Seq != 0) {
		return "", oneLine(l.DisplayText()), a.theme.dim
	}
	name, text, style = oneLine(a.st.Author(l)), Clean(l.Text()), a.theme.plain
	what, isMe := strings.CutPrefix(text, "/me ")
	switch {
	case changesRoom(l):
		name, text, style = "", name+" "+oneLine(text), a.theme.dim
	case l.Kind != comms.KindMessage:
		name, text, style = "*", Clean(l.DisplayText()), a.theme.plain.Italic(true)
	case isMe:
		name, text, style = "*", name+" "+what, a.theme.plain.Italic(true)
	case strings.TrimSpace(text) == "":
		text, style = "(blank)", a.theme.dim // an empty row would look like a bug
	}
	switch l.Fields.Change() {
	case comms.ChangeEdited:
		text += " (edited)"
	case comms.ChangeDeleted:
		return name, text, a.theme.dim
	}
	if !l.Mine && a.st.Mentioned(l.Content[:min(len(l.Content), comms.MaxContent)]) { // limited, because this runs on every frame
		style = a.theme.mention
	}
	if name != "" && strings.HasPrefix(text, alarmSign) {
		style = a.theme.bad
	}
	if l.Reason != "" {
		again := cmp.Or(a.keyOf("retry"), "/retry")
		text += "\n(" + oneLine(l.Reason) + "; " + again + " sends it again, /discard forgets it)"
	}
	return name, text, style
}

// quote returns the author and start of the message to which a line replies, or "" if it is not a reply.
func (a *app) quote(r *state.Room, l state.Line) string {
	original, loaded, ok := r.RepliedTo(l)
	switch {
	case !ok:
		return ""
	case !loaded:
		return fmt.Sprintf("↳ %s #%d", original.User, original.Seq)
	case a.st.Personal.Ignores(original.User):
		return "↳ " + original.User + ": (ignored)"
	}
	return "↳ " + oneLine(a.st.Author(original)) + ": " + excerpt(original.Text())
}

// maxExcerpt is how many bytes of a message excerpt looks at. It runs on every draw.
const maxExcerpt = 2048

// excerpt returns the start of a message as one line, without its markup characters.
func excerpt(text string) string {
	var line strings.Builder
	for _, span := range markup.Spans(Clean(strings.ToValidUTF8(text[:min(len(text), maxExcerpt)], ""))) {
		line.WriteString(span.Text)
	}
	return oneLine(line.String())
}

// changesRoom reports whether a line records a change to the room, such as a ban.
func changesRoom(l state.Line) bool {
	_, sets := l.Fields.Fact()
	return sets
}

// isAction reports whether a message is a /me action.
func isAction(l state.Line) bool { return strings.HasPrefix(Clean(l.Text()), "/me ") }

// dayText returns the label of the rule above a day's first line.
func (a *app) dayText(day time.Time) string {
	if day = a.local(day); day.Year() != a.local(a.st.Now).Year() {
		return day.Format("Monday 2 January 2006")
	}
	return day.Format("Monday 2 January")
}

// sameDay reports whether two times fall on the same day in the user's time zone.
func (a *app) sameDay(one, other time.Time) bool {
	one, other = a.local(one), a.local(other)
	return one.YearDay() == other.YearDay() && one.Year() == other.Year()
}

// local returns a time in the user's time zone.
func (a *app) local(at time.Time) time.Time { return at.In(a.location()) }
