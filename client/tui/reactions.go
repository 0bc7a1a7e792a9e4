package tui

import (
	"fmt"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file displays reactions and handles the keys that react to the selected message.

// maxReactors is the number of users above which a reaction shows a count instead of names.
const maxReactors = 3

// withReactions adds a message's reactions to its rows, which are width columns wide. They follow the last row's
// text, with names or else with counts, and get their own row if neither fits.
func (a *app) withReactions(rows []row, l state.Line, width int) []row {
	all := a.st.Reactions(l)
	if len(all) == 0 {
		return rows
	}
	last := &rows[len(rows)-1]
	room := width - cellsWidth(last.cells) - len("  ")
	if last.mark != "" {
		room -= len(" ") + textWidth(last.mark)
	}
	named := plainCells(a.reactionText(all, maxReactors), a.theme.dim)
	if last.reactions = named; cellsWidth(named) <= room {
		return rows
	}
	counted := a.reactionText(all, 0)
	if last.reactions = plainCells(counted, a.theme.dim); cellsWidth(last.reactions) <= room {
		return rows
	}
	if last.reactions = nil; cellsWidth(named) > width {
		named = plainCells(shorten(counted, width), a.theme.dim)
	}
	own := row{author: last.author, guest: last.guest, record: last.record, cells: named, time: last.time, when: last.when}
	last.time, last.when = "", ""
	return append(rows, own)
}

// reactionText formats reactions. Each emoji lists its users if there are at most named, and otherwise their count.
func (a *app) reactionText(all []comms.Reactions, named int) string {
	var said []string
	for _, one := range all {
		people := fmt.Sprint(len(one.Users))
		if len(one.Users) <= named {
			people = strings.Join(one.Users, " ")
		}
		said = append(said, a.emojiText(one.Emoji)+" "+oneLine(people))
	}
	return strings.Join(said, "  ")
}

// emojiText returns an emoji, or its name on the Linux console, which cannot show emoji.
func (a *app) emojiText(emoji string) string {
	if a.opts.Terminal.isConsole() {
		return state.EmojiName(emoji)
	}
	return oneLine(emoji)
}

// reactKey handles the reaction shortcuts, and reports whether it consumed the character. With a selected message and
// an empty line, '+' starts a /react command. A digit after that picks a common emoji and sends it immediately.
func (a *app) reactKey(character rune) bool {
	l, actionable := a.actionableSelection()
	switch {
	case actionable && character == '+':
		a.putCommand("%s", reactCommand(l.Seq))
	case a.draftReactsToSelected() && character > '0' && int(character-'0') <= len([]rune(state.QuickEmoji)):
		a.insert(string(character))
		a.send()
	default:
		return false
	}
	return true
}

// reactCommand returns the start of the command that reacts to a message.
func reactCommand(seq uint64) string { return fmt.Sprintf("/react #%d ", seq) }

// draftReactsToSelected reports whether the input line holds exactly the reactCommand of the selected message.
func (a *app) draftReactsToSelected() bool {
	return a.st.Chosen != 0 && a.st.Current().Draft.String() == reactCommand(a.st.Chosen)
}

// quickHint lists the emoji that the digits select.
func (a *app) quickHint() string {
	var b strings.Builder
	for i, emoji := range []rune(state.QuickEmoji) {
		fmt.Fprintf(&b, "%d %s  ", i+1, a.emojiText(string(emoji)))
	}
	return b.String() + "or :name"
}
