package tui

import (
	"fmt"
	"strings"

	"positivity-exchange/client/state"
)

// This file displays reactions and handles the keys that react to the selected message.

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
		fmt.Fprintf(&b, "%d %s  ", i+1, a.view().EmojiText(string(emoji)))
	}
	return b.String() + "or :name"
}
