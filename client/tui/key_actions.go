package tui

import (
	"fmt"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
)

// action is an operation that can be bound to a key on the chat page.
type action struct {
	name        string   // identifier in the configuration file
	keys        []string // default bindings
	description string   // help text; empty: not listed in the help
	run         func(*app)
}

// forEditing is the help group of the standard line-editing keys. The help lists them only in search results.
const forEditing = "Line editing"

// actionGroup holds the actions of one help group. Its heading is forEditing or a syntax.For* constant.
type actionGroup struct {
	heading string
	actions []action
}

// actionGroups returns the actions in help order. It is the single source for the help, the bindings and the sample
// configuration.
func actionGroups() []actionGroup {
	edits := func(change func(lineedit.Input) lineedit.Input) func(*app) {
		return func(a *app) { a.editFocusedInput(change) }
	}
	moves := func(by int) func(*app) {
		return edits(func(in lineedit.Input) lineedit.Input { return in.Move(by) })
	}
	return []actionGroup{
		{syntax.ForTalk, []action{
			{"send", []string{"Enter"}, "send, or reply to selection", (*app).submitInput},
			{"newline", []string{"Alt-Enter", "Shift-Enter", "Ctrl-J"}, "new line", func(a *app) { a.insert("\n") }},
			{"complete", []string{"Tab"}, "complete a name or /command", completeAction(1)},
			{"editor", []string{"Alt-E"}, "compose in $EDITOR", (*app).openEditor},
			{"history-older", []string{"Up"}, "previous input in this room", func(a *app) { a.moveCursorOrRecallHistory(a.st.InputsIn(a.st.Active), 1) }},
			{"choose-older", []string{"Shift-Up"}, "select a message", func(a *app) { a.selectNext(-1) }},
			{"copy", []string{"Alt-C"}, "copy the selected message", func(a *app) { a.Copy("") }},
			{"copy-links", []string{"Alt-W"}, "copy its links", (*app).copyLinks},
			{"open-link", []string{"Alt-J"}, "open its link or file", (*app).openSelected},
			{"retry", []string{"Alt-Y"}, "resend failed messages", func(a *app) { a.chat.Retry() }},
		}},
		{syntax.ForRooms, []action{
			{"palette", []string{"Alt-K", "Alt-G"}, "find a room or user", (*app).openPalette},
			{"next-room", []string{"Ctrl-N", "Alt-Down", "Alt-Right"}, "next room", func(a *app) { a.openAdjacentRoom(1) }},
			{"previous-room", []string{"Ctrl-P", "Alt-Up", "Alt-Left"}, "previous room", func(a *app) { a.openAdjacentRoom(-1) }},
			{"next-unread", []string{"Alt-A"}, "next unread item or room", (*app).openNextUnread},
			{"last-room", []string{"Alt-/"}, "last visited room", func(a *app) { a.chat.Input().OpenPrevious() }},
			{"read", []string{"Alt-X"}, "mark this room as read", func(a *app) { a.chat.ReadRoom(a.st.Current().Last) }},
			{"read-all", []string{"Alt-H"}, "mark all rooms as read", func(a *app) { a.chat.ReadAll() }},
			{"room-up", []string{"Alt-Shift-Up"}, "move the room in the list", moveRoomAction(-1)},
			{"room-down", []string{"Alt-Shift-Down"}, "move the room in the list", moveRoomAction(1)},
			{"rooms", []string{"F7"}, "toggle the room list", func(a *app) { a.togglePane(&a.st.HideRooms, func(c view.Columns) int { return c.Rooms }) }},
			{"people", []string{"F8"}, "toggle the user list", func(a *app) { a.togglePane(&a.st.HidePeople, func(c view.Columns) int { return c.Side }) }},
		}},
		{syntax.ForReading, []action{
			{"scroll-up", []string{"PgUp"}, "older messages", func(a *app) { a.scrollPages(1) }},
			{"scroll-down", []string{"PgDn"}, "newer messages", func(a *app) { a.scrollPages(-1) }},
			{"newest", []string{"Alt-End", "Alt->"}, "newest message", func(a *app) { a.chat.ShowNewest() }},
			{"first-unread", []string{"Alt-U"}, "first new message", (*app).showFirstUnread},
			{"unread", []string{"Alt-N"}, "mark as unread", func(a *app) { a.chat.Run("/unread", a) }},
			{"thread", []string{"Alt-T"}, "open or close a thread", (*app).toggleThread},
			{"search", []string{"Ctrl-R"}, "search this room", func(a *app) { a.chat.Search().Open(chat.InRoom) }},
			{"find", []string{"Ctrl-S", "F3"}, "search all rooms", func(a *app) { a.chat.Search().Open(chat.Everywhere) }},
			{"mentions", []string{"Alt-M"}, "Activity: messages for you", func(a *app) { a.chat.Search().Open(chat.ForUser) }},
			{"search-again", []string{"Alt-R"}, "previous search match", func(a *app) { a.chat.Search().Run("", false, a.ShowMatch) }},
			{"numbers", []string{"Alt-S"}, "show message numbers", func(a *app) { a.showNumbers = !a.showNumbers }},
			{"bare", []string{"Alt-L"}, "plain view for copying", func(a *app) { a.st.Overlay = state.OverlayBare }},
		}},
		{syntax.ForYou, []action{
			{"help", []string{"F1"}, "help (also ?); ?? types a ?", func(a *app) { a.Help("") }},
			{"clear", []string{"Esc"}, "cancel or close", (*app).handleEscKey},
			{prefixAction, []string{"Ctrl-O"}, "add Alt to the next key", func(a *app) { a.isPrefixed = true }},
			{"interrupt", []string{"Ctrl-C"}, "clear the line; twice: quit", (*app).clearLineOrQuit},
			{"suspend", []string{"Ctrl-Z"}, "suspend; fg resumes", (*app).suspend},
			{"quit", []string{"Ctrl-Q"}, "quit; drafts are saved", (*app).Quit},
		}},
		{forEditing, []action{
			{"complete-back", []string{"Shift-Tab"}, "previous completion", completeAction(-1)},
			{"choose-newer", []string{"Shift-Down"}, "select a newer message", func(a *app) { a.selectNext(1) }},
			{"history-newer", []string{"Down"}, "next input in this room", func(a *app) { a.moveCursorOrRecallHistory(a.st.InputsIn(a.st.Active), -1) }},
			{"all-older", []string{"Ctrl-Up"}, "previous input in any room", func(a *app) { a.moveCursorOrRecallHistory(a.st.Inputs(), 1) }},
			{"all-newer", []string{"Ctrl-Down"}, "next input in any room", func(a *app) { a.moveCursorOrRecallHistory(a.st.Inputs(), -1) }},
			{"left", []string{"Left", "Ctrl-B"}, "left", moves(-1)},
			{"right", []string{"Right", "Ctrl-F"}, "right", moves(1)},
			{"word-left", []string{"Alt-B", "Ctrl-Left"}, "one word left", edits(lineedit.Input.WordLeft)},
			{"word-right", []string{"Alt-F", "Ctrl-Right"}, "one word right", edits(lineedit.Input.WordRight)},
			{"line-start", []string{"Home", "Ctrl-A"}, "start of the line", edits(lineedit.Input.Home)},
			{"line-end", []string{"End", "Ctrl-E"}, "end of the line", edits(lineedit.Input.End)},
			{"delete-left", []string{"Backspace"}, "delete to the left", edits(func(in lineedit.Input) lineedit.Input { return in.Delete(-1) })},
			{"delete-right", []string{"Delete", "Ctrl-D"}, "delete the next character or the selected message", (*app).deleteRight},
			{"kill-left", []string{"Ctrl-U"}, "cut to the start of the line", edits(lineedit.Input.KillLeft)},
			{"kill-right", []string{"Ctrl-K"}, "cut to the end of the line", edits(lineedit.Input.KillRight)},
			{"kill-word", []string{"Ctrl-W"}, "cut the previous word", edits(lineedit.Input.KillWord)},
			{"kill-word-left", []string{"Alt-Backspace"}, "cut to the start of the word", edits(lineedit.Input.KillWordLeft)},
			{"kill-word-right", []string{"Alt-D"}, "cut to the end of the word", edits(lineedit.Input.KillWordRight)},
			{"yank", []string{"Ctrl-Y"}, "paste the cut text", edits(lineedit.Input.Yank)},
			{"swap", []string{"Ctrl-T"}, "swap two characters", edits(lineedit.Input.Swap)},
			{"undo", []string{"Ctrl-_", "Alt-Z"}, "undo the last change", edits(lineedit.Input.Undo)},
			{"redraw", []string{"Ctrl-L"}, "redraw the screen", func(a *app) { a.screen.Sync() }},
		}},
	}
}

// actions returns all actions, including those that open a room by its position in the list.
func actions() (all []action) {
	for _, group := range actionGroups() {
		all = append(all, group.actions...)
	}
	for i := 1; i <= 9; i++ {
		none := fmt.Sprintf("you are in fewer than %d rooms; Alt-K finds more rooms", i)
		all = append(all, action{fmt.Sprintf("room-%d", i), []string{fmt.Sprintf("Alt-%d", i)}, "", func(a *app) { a.openRoomOrNotify(a.st.At(i-1), none) }})
	}
	return all
}

// togglePane hides or shows a pane. If the screen is too narrow for the pane, it shows a notice instead.
func (a *app) togglePane(hidden *bool, pane func(view.Columns) int) {
	was, needed := *hidden, a.canvas.Width
	for *hidden = false; pane(a.view().LayoutColumns(needed)) == 0; needed++ {
	}
	if *hidden = !was; needed > a.canvas.Width {
		*hidden = was
		a.Say("this pane requires a window of at least %d columns", needed)
	}
}
