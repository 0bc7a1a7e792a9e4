package view

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// maxReactors is the number of users above which a reaction shows a count instead of names.
const maxReactors = 3

// withReactions adds a message's reactions to its rows, which are width columns wide. They follow the last row's
// text, with names or else with counts, and get their own row if neither fits.
func (f *Frame) withReactions(rows []Row, l state.Line, width int) []Row {
	all := f.State.ReactionsExceptVotes(l)
	if len(all) == 0 {
		return rows
	}
	last := &rows[len(rows)-1]
	room := width - canvas.CellsWidth(last.Cells) - len("  ")
	if last.deliveryMark != "" {
		room -= len(" ") + canvas.TextWidth(last.deliveryMark)
	}
	named := canvas.PlainCells(f.reactionText(all, maxReactors), f.Theme.Dim)
	if last.reactions = named; canvas.CellsWidth(named) <= room {
		return rows
	}
	counted := f.reactionText(all, 0)
	if last.reactions = canvas.PlainCells(counted, f.Theme.Dim); canvas.CellsWidth(last.reactions) <= room {
		return rows
	}
	if last.reactions = nil; canvas.CellsWidth(named) > width {
		named = canvas.PlainCells(canvas.Shorten(counted, width), f.Theme.Dim)
	}
	extraRow := Row{
		author: last.author, user: last.user, guest: last.guest, record: last.record, Cells: named,
		shownTime: last.shownTime, lineTime: last.lineTime,
	}
	last.shownTime, last.lineTime = "", ""
	return append(rows, extraRow)
}

// reactionText formats reactions. Each emoji is followed by the names of the users who chose it, or by their count if
// that exceeds the parameter named.
func (f *Frame) reactionText(all []comms.Reactions, named int) string {
	var said []string
	for _, one := range all {
		people := fmt.Sprint(len(one.Users))
		if len(one.Users) <= named {
			people = f.State.Reactors(one, f.State.Profiles.ShortName)
		}
		said = append(said, f.EmojiText(one.Emoji)+" "+textio.OneLine(people))
	}
	return strings.Join(said, "  ")
}

// EmojiText returns an emoji, or its name on the Linux console, which cannot show emoji.
func (f *Frame) EmojiText(emoji string) string {
	if f.Console {
		return state.EmojiName(emoji)
	}
	return textio.OneLine(emoji)
}

// pollRows lays out a poll's answers, followed by how to vote. It writes their numbers as digits, because terminals
// disagree about the width of keycap emoji.
func (f *Frame) pollRows(l state.Line, answers []state.PollAnswer, width int) (rows [][]canvas.Cell) {
	for i, a := range answers {
		box, style := "[ ]", f.Theme.Plain
		if a.Mine {
			box, style = "[x]", f.Theme.Bold
		}
		label := fmt.Sprintf("%s %d. ", box, i+1)
		space := max(1, width-len(label))
		text := f.Theme.Phrase(a.Text, style, l.Seq, f.State.Search)
		votes := canvas.PlainCells(textio.JoinParts(state.Plural(a.Votes, "vote"), a.Names), f.Theme.Dim)
		wrapped := canvas.WrapCells(slices.Concat(text, canvas.PlainCells("  ", style), votes), space)
		if len(wrapped) > 1 {
			wrapped = append(canvas.WrapCells(text, space), canvas.ShortenCells(votes, space))
		}
		for _, cells := range wrapped {
			rows = append(rows, slices.Concat(canvas.PlainCells(label, style), cells))
			label = strings.Repeat(" ", len(label))
		}
	}
	if answers != nil && l.Seq != 0 && !f.State.Current().Archived {
		hint := fmt.Sprintf("vote or withdraw: /vote #%d NUMBER", l.Seq)
		rows = append(rows, canvas.PlainCells(canvas.Shorten(hint, width), f.Theme.Dim))
	}
	return rows
}
