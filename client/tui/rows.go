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
	pause     = 10 * time.Minute // of talk, from which on an empty row has the time
	nextSign  = "·"              // stands where the next message of the same person begins
	alarmSign = "🔴 "             // begins a message that is shown in red
)

// row is one row of the conversation: a rule with a text, or a part of a line.
type row struct {
	rule      string      // text in a horizontal line; empty: the row is a part of a line
	style     tcell.Style // of rule
	name      string      // of the author, or what stands in its place; empty in rows where no message begins
	named     bool        // name is the author's
	author    string      // of the message, also in rows where name is another
	guest     bool        // the author is a guest
	cells     []cell      // the text
	mark      string      // of an own message, in its last row: see state.Delivery
	reactions []cell      // behind the text and the mark
	time      string      // stands at the right, if there is room for it
	when      string      // of the line, in its last row, also where time is empty
	begins    uint64      // sequence of the record whose text begins here; 0: none does
	record    uint64      // sequence of the record that the text belongs to
}

// lineRows lays out the i-th line, and what is missing above it. A line that is left out has no rows but that.
func (a *app) lineRows(r *state.Room, i int, c columns) (rows []row) {
	if from, to, gap := r.Gap(i); gap {
		what := "missing, asking for them"
		if !a.st.Asks(r) {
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
	case rows == nil: // as mostly. An open log has thousands
		return a.textRows(r, l, a.lineAbove(r, i), c)
	}
	return append(rows, a.textRows(r, l, a.lineAbove(r, i), c)...)
}

// waitingRows lays out the i-th of the own messages that are not stored yet.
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

// partingRows lays out what parts a line from the one above: another day, a pause, the start of what is new. It
// also returns the time that the line itself shows, "" if it needs none.
func (a *app) partingRows(r *state.Room, l state.Line, above *state.Line, c columns) (rows []row, shown string) {
	when := a.clock(l.At())
	cut := l.Kind == state.LineCut || above != nil && above.Kind == state.LineCut // which was noticed at another time
	switch {
	case above == nil || !a.sameDay(above.At(), l.At()):
		rows = append(rows, row{rule: a.dayText(l.At()) + " · " + when, style: a.theme.dim})
	case l.Kind == comms.KindMessage && !cut && l.At().Sub(above.At()) >= pause:
		rows = append(rows, row{cells: plainCells(strings.Repeat(" ", max(0, c.text-len(when))/2)+when, a.theme.dim)})
	case cut || !above.At().Truncate(time.Minute).Equal(l.At().Truncate(time.Minute)):
		shown = when
	}
	if r.New > 0 && l.Seq > r.Marker && (above == nil || above.Position() <= r.Marker) {
		rows = append(rows, row{rule: fmt.Sprintf("%d new", r.New), style: a.theme.warn})
	}
	return rows, shown
}

// textRows lays out what a line says, below what parts it from the line above.
func (a *app) textRows(r *state.Room, l state.Line, above *state.Line, c columns) []row {
	rows, when := a.partingRows(r, l, above, c)
	if l.Kind == state.LineCut {
		return append(rows, row{rule: Clean(l.Words()), style: a.theme.warn})
	}
	name, text, style := a.lineText(l)
	one, search := row{record: l.Seq}, a.st.Search
	if name != "" {
		one.author, one.guest = oneLine(a.st.Author(l)), a.st.Guest(l)
	} else if l.Seq == 0 { // Search looks through records alone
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
	how := layout{width: c.text, foldedRows: a.foldedRows(), style: style, search: search, isOpen: a.isOpen(l)}
	if a.showNumbers {
		how.number = l.Seq
	}
	said := a.layOut(r, l, text, how)
	rows = slices.Grow(rows, len(said))
	for _, cells := range said {
		add(cells)
	}
	rows[first].name, rows[first].named = name, name != ""
	if first == 0 && name == one.author && above.IsSaid() && !isAction(*above) && a.st.Author(*above) == a.st.Author(l) {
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

// lineText returns how a line reads: the name before it, if a person speaks, and its text.
// An action, as by /me, has a star before it and the name in the text. What somebody has changed about
// the room, such as a ban, looks like no message: anybody can say the same words.
func (a *app) lineText(l state.Line) (name, text string, style tcell.Style) {
	if l.Kind != comms.KindMessage && (!l.Mine || l.Seq != 0) {
		return "", oneLine(l.Words()), a.theme.dim
	}
	name, text, style = oneLine(a.st.Author(l)), Clean(l.Text()), a.theme.plain
	what, isMe := strings.CutPrefix(text, "/me ")
	switch {
	case changesRoom(l):
		name, text, style = "", name+" "+oneLine(text), a.theme.dim
	case l.Kind != comms.KindMessage:
		name, text, style = "*", Clean(l.Words()), a.theme.plain.Italic(true)
	case isMe:
		name, text, style = "*", name+" "+what, a.theme.plain.Italic(true)
	case strings.TrimSpace(text) == "":
		text, style = "(blank)", a.theme.dim // an empty row looks like a fault
	}
	switch l.Fields.Change() {
	case comms.ChangeEdited:
		text += " (edited)"
	case comms.ChangeDeleted:
		return name, text, a.theme.dim
	}
	if !l.Mine && a.st.Mentioned(l.Content[:min(len(l.Content), comms.MaxContent)]) { // each drawing asks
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

// quote returns the beginning of the message that a line answers, with its author; "" if it answers
// none.
func (a *app) quote(r *state.Room, l state.Line) string {
	original, loaded, ok := r.AnsweredBy(l)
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

// changesRoom reports whether a line tells what its author has changed about the room, such as a ban.
func changesRoom(l state.Line) bool {
	_, sets := l.Fields.Fact()
	return sets
}

// isAction reports whether a message tells what its author does, as by /me.
func isAction(l state.Line) bool { return strings.HasPrefix(Clean(l.Text()), "/me ") }

// dayText is what the rule above the first line of a day says.
func (a *app) dayText(day time.Time) string {
	if day = a.local(day); day.Year() != a.local(a.st.Now).Year() {
		return day.Format("Monday 2 January 2006")
	}
	return day.Format("Monday 2 January")
}

// sameDay reports whether two times are on one day of the user's.
func (a *app) sameDay(one, other time.Time) bool {
	one, other = a.local(one), a.local(other)
	return one.YearDay() == other.YearDay() && one.Year() == other.Year()
}

// local returns a time in the user's time zone.
func (a *app) local(at time.Time) time.Time { return at.In(a.location()) }
