package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/textformat"
)

const (
	pauseThreshold = 10 * time.Minute // gap between messages from which a separator row shows the time
	sameAuthorSign = "·"              // replaces the name for consecutive messages by one author
	actionSign     = "*"              // replaces the name for a /me action
	alarmSign      = "🔴 "             // prefix of messages that are shown in red
)

// Row is one screen row of the conversation: a labelled rule, or part of a line.
type Row struct {
	rule         string      // label of a horizontal rule; empty for a text row
	style        tcell.Style // style of the rule
	name         string      // the author or a placeholder; empty unless a message starts here
	nameIsAuthor bool        // the name field holds the author's name, not a placeholder
	author       string      // the message's author; unlike name, set in every row of the message
	user         string      // the author's username, which decides the colour
	guest        bool        // the author is a guest
	Cells        []canvas.Cell
	deliveryMark string        // delivery mark in the last row of the user's own message; see state.Delivery
	reactions    []canvas.Cell // emoji reactions, drawn after the text and the delivery mark
	shownTime    string        // timestamp to draw at the right edge if it fits; may be empty
	lineTime     string        // the message's timestamp, set in its last row even if shownTime is empty
	Begins       uint64        // sequence number of the record whose text starts here; 0: none
	ends         uint64        // sequence number of the record whose text ends here; 0: none
	record       uint64        // sequence number of the record to which the row belongs
	isChosen     bool          // the row belongs to the selected message, which has no sequence number yet
}

// LineRows lays out the i-th line, preceded by a rule for any gap above it. A hidden line yields only that rule.
func (f *Frame) LineRows(r *state.Room, i int, c Columns) (rows []Row) {
	if from, to, gap := r.Gap(i); gap {
		what := "missing, loading"
		if !f.State.CanFetch(r) {
			what = "not loaded"
		} else if to-from+1 >= state.LargeHole {
			what = "more in between, loading as you scroll"
		}
		rows = append(rows, Row{rule: fmt.Sprintf("%d %s", to-from+1, what), style: f.Theme.Warn})
	}
	l, shown := f.State.Displayed(r, i)
	switch {
	case !shown:
		return rows
	case rows == nil: // the common case; avoids copying the thousands of rows of an expanded log
		return f.textRows(r, l, f.lineAbove(r, i), c)
	}
	return append(rows, f.textRows(r, l, f.lineAbove(r, i), c)...)
}

// PendingMessageRows lays out the i-th of the user's unacknowledged messages.
func (f *Frame) PendingMessageRows(r *state.Room, i int, c Columns) []Row {
	isDisplayed := func(l state.Line) bool { return r.Begins(l) && !r.IsOnlyInThread(l) }
	if !isDisplayed(r.Waiting[i]) {
		return nil
	}
	above := f.lineAbove(r, len(r.Lines))
	for j := range i {
		if isDisplayed(r.Waiting[j]) {
			above = &r.Waiting[j]
		}
	}
	return f.textRows(r, r.Beginning(r.Waiting[i]), above, c)
}

// separatorRows lays out the separators above a line: a new day, a pause, or the "new" divider. It also returns the
// time to show on the line itself, or "" if none is needed.
func (f *Frame) separatorRows(r *state.Room, l state.Line, above *state.Line, c Columns) (rows []Row, shown string) {
	when := f.Clock(l.At())
	// A LineCut line marks records that the storage has lost. Its time is when the loss was noticed, so a time
	// difference next to it is no pause in the conversation.
	cut := l.Kind == state.LineCut || above != nil && above.Kind == state.LineCut
	switch {
	case above == nil || !f.SameDay(above.At(), l.At()):
		rows = append(rows, Row{rule: f.dayText(l.At()) + " · " + when, style: f.Theme.Dim})
	case l.Kind == comms.KindMessage && !cut && l.At().Sub(above.At()) >= pauseThreshold:
		rows = append(rows, Row{Cells: canvas.PlainCells(strings.Repeat(" ", max(0, c.Text-len(when))/2)+when, f.Theme.Dim)})
	case cut || !above.At().Truncate(time.Minute).Equal(l.At().Truncate(time.Minute)):
		shown = when
	}
	if r.New > 0 && l.Seq > r.Marker && (above == nil || above.Position() <= r.Marker) {
		rows = append(rows, Row{rule: state.Count(r.New) + " new", style: f.Theme.Warn})
	}
	return rows, shown
}

// textRows lays out a line's separators, quote, text and reactions.
func (f *Frame) textRows(r *state.Room, l state.Line, above *state.Line, c Columns) []Row {
	rows, when := f.separatorRows(r, l, above, c)
	if l.Kind == state.LineCut {
		return append(rows, Row{rule: markup.Clean(l.DisplayText()), style: f.Theme.Warn})
	}
	name, text, style := f.LineText(l)
	heading, answers := f.State.PollResult(l)
	if answers != nil {
		text = markup.Clean(heading)
	}
	one, search := Row{record: l.Seq}, f.State.Search
	one.isChosen = f.State.Chosen == pending.Unstored && l.ID == f.State.ChosenID
	if name != "" {
		one.author, one.user, one.guest = f.AuthorIn(l, c.Names), l.User, f.State.Guest(l)
		if name != actionSign {
			name = one.author
		}
	} else if l.Seq == 0 {
		// This line is local, not a stored record. Searches do not cover it, so highlight nothing.
		search = ""
	}
	add := func(cells []canvas.Cell) {
		one.Cells = cells
		rows = append(rows, one)
	}
	first := len(rows)
	// Consecutive replies to one message share its quote.
	sharesQuote := first == 0 && l.Root() != 0 && above.Root() == l.Root()
	if quote := f.replyQuote(r, l); quote != "" && !sharesQuote && (!f.inThread || l.Seq == r.Thread.Root) {
		add(canvas.PlainCells(canvas.Shorten(quote, c.Text), f.Theme.Dim))
	}
	begin := len(rows)
	opts := layoutOptions{width: c.Text, foldedRows: f.foldedRows(), style: style, search: search, expanded: f.isExpanded(l)}
	opts.marksReply = sharesQuote && !f.inThread
	if f.ShowNumbers {
		opts.number = l.Seq
	}
	said := f.withFileRows(f.layOutMessageCached(r, l, text, opts), r, l, c.Text)
	rows = slices.Grow(rows, len(said))
	for _, cells := range said {
		add(cells)
	}
	for _, cells := range f.pollRows(l, answers, c.Text) {
		add(cells)
	}
	for i, cells := range f.previewRows(l, c.Text) {
		add(cells)
		if i == 0 {
			rows[len(rows)-1].name = previewSign
		}
	}
	rows[first].name, rows[first].nameIsAuthor = name, name != ""
	if first == 0 && name == one.author && above.IsMessage() && !isAction(*above) && f.State.Author(*above) == f.State.Author(l) {
		rows[first].name, rows[first].nameIsAuthor = sameAuthorSign, false
	}
	rows[begin].Begins = l.Seq
	last := &rows[len(rows)-1]
	last.ends, last.shownTime, last.lineTime = l.Seq, when, f.Clock(l.At())
	if mark := f.State.MarkShown(r, l); name != "" && mark != 0 {
		last.deliveryMark = string(mark)
	}
	return f.withReactions(rows, l, c.Text)
}

// LineText returns a line's name column, text and style. A /me action has a star as its name, and the author in its
// text. A change to the room, such as a ban, is styled unlike any message, so that users cannot imitate it.
func (f *Frame) LineText(l state.Line) (name, text string, style tcell.Style) {
	if l.Kind != comms.KindMessage && (!l.Mine || l.Seq != 0) {
		return "", textio.OneLine(f.State.Describe(l)), f.Theme.Dim
	}
	name, text, style = textio.OneLine(f.State.AuthorName(l)), markup.CleanTextOf(l.Record, l.Text()), f.Theme.Plain
	what, isMe := markup.ActionOf(l.Record, text)
	switch {
	case changesRoom(l):
		name, text, style = "", name+" "+textio.OneLine(f.State.DescribeChange(l)), f.Theme.Dim
	case l.Kind != comms.KindMessage:
		name, text, style = actionSign, markup.Clean(f.State.Describe(l)), f.Theme.Plain.Italic(true)
	case isMe:
		name, text, style = actionSign, name+" "+what, f.Theme.Plain.Italic(true)
	case strings.TrimSpace(text) == "":
		text, style = "(blank)", f.Theme.Dim // an empty row would look like a bug
	}
	switch {
	case l.Fields.Change() == comms.ChangeDeleted:
		style = f.Theme.Dim
	case name != "" && strings.HasPrefix(text, alarmSign):
		style = f.Theme.Bad
	case f.State.Highlights(l):
		style = f.Theme.Mention
	}
	return name, text, style
}

// AuthorIn returns the name of a line's author for a column of the given width, which the name may still exceed.
// LineCells has the author's mark.
func (f *Frame) AuthorIn(l state.Line, width int) string {
	name, _ := people.CutMark(f.State.AuthorName(l))
	if name != f.State.Author(l) && canvas.TextWidth(name) > width {
		name, _ = people.CutMark(f.State.Profiles.ShortName(l.User))
	}
	return textio.OneLine(name)
}

// LineCells converts the text that LineText returns for a line to cells. The mark of a bot or an external user precedes
// the text, because the name column would cut it off.
func (f *Frame) LineCells(l state.Line, text string, style tcell.Style, search string) (cells []canvas.Cell) {
	if markup.IsLiteral(l.Record) {
		cells = f.Theme.Literal(text, style, l.Seq, search)
	} else {
		cells = f.Theme.Styled(text, style, l.Seq, search)
	}
	if markup.IsUserText(l.Record) {
		cells = canvas.MarkMentions(cells, f.State.Mentioned(l, textformat.AtNames(text)))
	}
	withMark := func(mark string, style tcell.Style) []canvas.Cell {
		if markup.IsOutput(l.Record) && strings.Contains(text, "\n") { // The mark must not shift the first line's columns.
			return slices.Concat(f.Theme.Literal(mark+"\n", style, l.Seq, ""), cells)
		}
		return append(canvas.PlainCells(mark+" ", style), cells...)
	}
	if l.Fields.Bot() {
		return withMark(people.BotMark, f.Theme.Dim)
	}
	// The texts of other lines begin with the marked name.
	hasNameColumn := l.Kind == comms.KindMessage && !changesRoom(l)
	if _, mark := people.CutMark(f.State.AuthorName(l)); mark != "" && hasNameColumn && !isAction(l) {
		return withMark(displayname.ExternalMark, f.Theme.Warn)
	}
	return cells
}

// LineNote returns what the client adds after the text of a line, such as " (edited)".
func LineNote(l state.Line) (note string) {
	if _, hasFile := l.Fields.File(); hasFile && l.Seq > 0 {
		note = fmt.Sprintf(" /save %d", l.Seq)
	}
	if l.Fields.Change() == comms.ChangeEdited {
		note += " (edited)"
	}
	return note
}

// failureText returns why the user's message was not stored and what the user can do, or "" if it has not failed.
func (f *Frame) failureText(l state.Line) string {
	if l.Reason == "" {
		return ""
	}
	again := cmp.Or(f.KeyOf("retry"), "/retry")
	return "(" + textio.OneLine(l.Reason) + "; " + again + " resends, /discard removes it)"
}

// replyQuote returns the author and start of the message to which a line replies, or "" if it is not a reply.
func (f *Frame) replyQuote(r *state.Room, l state.Line) string {
	original, loaded, ok := r.RepliedTo(l)
	switch {
	case !ok:
		return ""
	case !loaded:
		return fmt.Sprintf("↳ %s #%d", original.User+f.State.Profiles.Get(original.User).ExternalMark(), original.Seq)
	case f.State.Personal.Ignores(original.User):
		return "↳ " + textio.OneLine(f.State.AuthorName(original)) + ": (ignored)"
	}
	return "↳ " + textio.OneLine(f.State.MarkedAuthor(original)) + ": " + markup.Excerpt(original.Record, maxExcerpt)
}

// maxExcerpt limits how many bytes of a message are parsed for an excerpt, because that happens on every frame.
const maxExcerpt = 2048

// changesRoom reports whether a line records a change to the room, such as a ban.
func changesRoom(l state.Line) bool {
	_, sets := l.Fields.Fact()
	return sets
}

// isAction reports whether a message is a /me action.
func isAction(l state.Line) bool {
	_, is := markup.ActionOf(l.Record, markup.Clean(l.Text()))
	return is
}

// dayText returns the label of the rule above a day's first line.
func (f *Frame) dayText(day time.Time) string {
	if day = f.Local(day); day.Year() != f.Local(f.State.Now).Year() {
		return day.Format("Monday 2 January 2006")
	}
	return day.Format("Monday 2 January")
}
