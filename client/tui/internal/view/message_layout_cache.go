package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/resources/contain"
)

// partsTimeout is how long a multipart message may be incomplete before the screen shows that parts are missing.
const partsTimeout = 5 * time.Second

// layoutOptions holds everything except the text that determines a message's rows.
type layoutOptions struct {
	width, foldedRows int
	style             tcell.Style
	search            string // text to highlight
	note, failure     string // see LineNote and Frame.failureText
	expanded          bool
	marksReply        bool   // the message is a reply without a quote of its own
	incomplete        bool   // the message's last parts have not arrived
	number            uint64 // sequence number shown before the text; 0: none
	profiles          uint64 // version of State.Profiles, which decides what is a mention
}

// cachedLayout holds the rows of a long message. Layout is slow, and each key press needs the rows several times.
type cachedLayout struct {
	layoutOptions
	seq     uint64   // sequence number of the message's first record
	text    string   // displayed text of the message's first record
	parts   []string // the text of each part of a multipart message
	rows    [][]canvas.Cell
	isDrawn bool // used since the last PruneLayoutCache
}

// layOutMessageCached returns the rows of a message. For a multipart message, text is that of the first part.
func (f *Frame) layOutMessageCached(r *state.Room, l state.Line, text string, opts layoutOptions) [][]canvas.Cell {
	opts.incomplete = f.State.Age(l.Record) >= partsTimeout && r.IsIncomplete(l)
	opts.note, opts.failure = LineNote(l)+f.State.ChangeNote(r, l), f.failureText(l)
	opts.profiles = f.State.Profiles.Version()
	if mark := f.State.ScheduledMark(r.Name, l.Record, f.FormatDue); mark != "" {
		opts.note += " (" + mark + ")"
	} else if f.State.Personal.Keeps(r.Name, l) {
		opts.note += " (kept for later)"
	}
	if !f.inThread {
		opts.note += f.threadNote(r, l)
	}
	var parts []string
	for _, part := range r.Parts(l) {
		parts = append(parts, part.Content)
	}
	if len(parts) < 2 && !opts.incomplete {
		return f.layOutText(l, text, opts)
	}
	if !r.IsDirect() && slices.ContainsFunc(r.ForYou, func(m state.Line) bool { return m.Seq == l.Seq }) {
		opts.style = f.Theme.Mention // highlight the whole multipart message if any part mentions the user
	}
	for i := range f.Cache.longRows {
		if known := &f.Cache.longRows[i]; known.layoutOptions == opts && known.seq == l.Seq && known.text == text && slices.Equal(known.parts, parts) {
			known.isDrawn = true
			return known.rows
		}
	}
	_, whole, _ := f.LineText(r.Whole(l))
	rows := f.layOutText(l, whole, opts)
	f.Cache.longRows = append(f.Cache.longRows, cachedLayout{opts, l.Seq, text, parts, rows, true})
	return rows
}

// PruneLayoutCache drops the cached layouts that were not used since the previous call.
func (f *Frame) PruneLayoutCache() {
	f.Cache.longRows = slices.DeleteFunc(f.Cache.longRows, func(one cachedLayout) bool { return !one.isDrawn })
	for i := range f.Cache.longRows {
		f.Cache.longRows[i].isDrawn = false
	}
}

// itemRows lays out an item of a printed list. Further rows are indented more, so that each item stands out.
func (f *Frame) itemRows(text string, width int) (rows [][]canvas.Cell) {
	item := strings.TrimLeft(text, " ")
	indent := text[:len(text)-len(item)]
	for i, row := range canvas.Wrap(item, max(1, width-len(indent+state.ItemIndent))) {
		if i == 1 {
			indent += state.ItemIndent
		}
		rows = append(rows, canvas.PlainCells(indent+row, f.Theme.Plain))
	}
	return rows
}

// layOutText returns the rows of a line with the given text.
func (f *Frame) layOutText(l state.Line, text string, opts layoutOptions) (rows [][]canvas.Cell) {
	whole, hiddenLabel := text, ""
	defer contain.Recover(func() { rows = canvas.WrapCells(canvas.PlainCells(whole, opts.style), opts.width) })
	contain.Inject("layout", text)
	if l.Kind == state.LineNotice && strings.HasPrefix(text, state.ItemIndent) {
		return f.itemRows(text, opts.width)
	}
	if !opts.expanded && !l.StaysUnfolded() && !f.matchesSearch(text) {
		text, hiddenLabel = foldText(l, text, opts.width, opts.foldedRows)
	}
	cells := f.LineCells(l, text, opts.style, opts.search)
	if hiddenLabel == "" {
		cells = canvas.AppendNote(cells, opts.note, opts.style)
	}
	if opts.marksReply {
		cells = slices.Concat(canvas.PlainCells("↳ ", f.Theme.Dim), cells)
	}
	if opts.number != 0 {
		cells = slices.Concat(canvas.PlainCells(fmt.Sprintf("%d ", opts.number), f.Theme.Dim), cells)
	}
	rows = canvas.WrapCells(cells, opts.width)
	if hiddenLabel != "" {
		if mention := f.State.FoldedMention(l, whole, text); mention != "" {
			rows = append(rows, canvas.WrapCells(canvas.PlainCells("… "+mention, opts.style), opts.width)...)
		}
		rows = append(rows, canvas.PlainCells(hiddenLabel+opts.note, f.Theme.Dim))
	}
	if opts.incomplete {
		rows = append(rows, canvas.PlainCells("… the rest has not arrived", f.Theme.Dim))
	}
	if opts.failure != "" {
		rows = append(rows, canvas.WrapCells(canvas.PlainCells(opts.failure, opts.style), opts.width)...)
	}
	return rows
}
