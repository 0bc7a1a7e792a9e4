package tui

import (
	"fmt"
	"strings"

	"positivity-exchange/client/state"
)

// This file handles the keys that react to the selected message with an emoji.

// handleReactionKey handles the reaction shortcuts, and reports whether it consumed the character. With a selected
// message and an empty line, '+' starts a /react command. A digit after that picks a common emoji and sends it
// immediately.
func (a *app) handleReactionKey(character rune) bool {
	_, actionable := a.actionableSelection()
	switch {
	case actionable && character == '+':
		a.prefillCommand("react", " ")
	case a.chat.Selection().DraftReacts() && character > '0' && int(character-'0') <= len([]rune(state.QuickEmoji)):
		a.insert(string(character))
		a.submitInput()
	default:
		return false
	}
	return true
}

// quickEmojiHint lists the emoji that the digits select.
func (a *app) quickEmojiHint() string {
	var b strings.Builder
	for i, emoji := range []rune(state.QuickEmoji) {
		fmt.Fprintf(&b, "%d %s  ", i+1, a.view().EmojiText(string(emoji)))
	}
	return b.String() + "or :name"
}
