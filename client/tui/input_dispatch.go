package tui

import (
	"slices"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

// handleTerminalEvent handles one event of the terminal.
func (a *app) handleTerminalEvent(e tcell.Event) {
	defer a.handleControllerEvents()
	if key, ok := e.(*tcell.EventKey); ok {
		if key.Rune() == term.RetractionRune && !a.st.Paste.Arriving {
			a.undoEscKey()
			return
		}
		e, a.overlayAtLastKey = term.ToLatinKey(key), a.st.Overlay
	}
	if a.chat.InputIsStale() && a.dropStaleInput(e) {
		return
	}
	switch e := e.(type) {
	case *tcell.EventResize:
		if w, h := e.Size(); w != a.canvas.Width || h != a.canvas.Height {
			a.canvas.Invalidate()
			a.screen.Sync()
		}
	case *tcell.EventFocus:
		a.chat.SetFocus(e.Focused)
	case *tcell.EventInterrupt:
		if colour, ok := e.Data().(tcell.Color); ok {
			a.setBackgroundColour(colour)
		}
	case *tcell.EventPaste:
		a.chat.RecordActivity()
		a.enter = closingEnter{}
		if e.Start() {
			a.pasteStarts()
		} else {
			a.pasteEnds()
		}
	case *tcell.EventMouse:
		if e.Buttons() != tcell.ButtonNone { // moving the mouse without a button does not count as user activity
			a.chat.RecordActivity()
		}
		a.handleMouse(e)
	case *tcell.EventKey:
		a.chat.RecordActivity()
		a.dispatchUnlessRepeated(e)
	}
}

// dropStaleInput discards input up to the next Enter, because it was meant for a screen that is gone, and reports
// whether it discarded e. The quit and interrupt keys pass through, except on the connect page, where they would quit
// without confirmation.
func (a *app) dropStaleInput(e tcell.Event) bool {
	switch e := e.(type) {
	case *tcell.EventPaste:
		a.st.Paste.Arriving = e.Start()
		return true
	case *tcell.EventKey:
		act, ok := a.keys.find(e)
		switch {
		case a.st.Paste.Arriving:
		case e.Key() == tcell.KeyEnter:
			a.chat.ResumeInput()
		case ok && (act.name == "quit" || act.name == "interrupt") && a.st.Page == state.PageChat:
			return false
		}
		return true
	}
	return false
}

const (
	// repeatTime is for how long an Enter counts as a repetition of the one that has closed an overlay. It exceeds the
	// usual delay after which a held key repeats.
	repeatTime = 750 * time.Millisecond
	// heldInterval is the longest pause between the repetitions of a held key.
	heldInterval = 200 * time.Millisecond
)

// closingEnter is an Enter that has closed an overlay or answered a question, if no other key has followed it.
type closingEnter struct {
	repeatsUntil time.Time // A terminal does not report that a key is held down, so the keys' times decide.
	written      string    // the draft, if that Enter has written it, as for a command in the palette
}

// dispatchUnlessRepeated keeps the repetitions of a closingEnter from sending the draft that it has uncovered.
func (a *app) dispatchUnlessRepeated(e *tcell.EventKey) {
	isEnter := term.KeyName(e) == "Enter" && !a.st.Paste.Arriving
	room, draft, wasChoosing := a.st.Active, a.st.Draft().String(), a.isChoosing()
	if !isEnter || !e.When().Before(a.enter.repeatsUntil) {
		a.enter = closingEnter{}
	} else {
		if held := e.When().Add(heldInterval); held.After(a.enter.repeatsUntil) {
			a.enter.repeatsUntil = held
		}
		if draft != "" && draft != a.enter.written {
			return
		}
	}
	a.dispatchKey(e)
	if isEnter && wasChoosing && !a.isChoosing() {
		a.enter = closingEnter{repeatsUntil: e.When().Add(repeatTime)}
		if now := a.st.Draft().String(); a.st.Active == room && now != draft {
			a.enter.written = now
		}
	}
}

// isChoosing reports whether Enter belongs to an overlay, or to the selected answer of a question.
func (a *app) isChoosing() bool {
	d := a.st.Pending.Destination()
	return a.st.Overlay != state.OverlayNone || (d != nil && d.Picked != 0)
}

// dispatchKey dispatches a key to the current page or overlay.
func (a *app) dispatchKey(e *tcell.EventKey) {
	switch act, _ := a.keys.find(e); {
	case a.st.Paste.Arriving:
		a.paste.add(e)
	case a.st.Page == state.PageConnect:
		a.handleConnectPageKey(e)
	case a.st.Overlay == state.OverlayNone:
		a.handleChatKey(e)
	case act.name == "quit" && a.st.Overlay != state.OverlayPreview: // The preview first adds its text to the draft.
		a.st.Overlay = state.OverlayNone // It could cover the request for confirmation.
		a.Quit()
	case a.st.Overlay == state.OverlayQRCode:
		a.closeQRCode(e)
	case a.st.Overlay == state.OverlayPalette:
		a.handlePaletteKey(e)
	case a.st.Overlay == state.OverlaySearch:
		a.handleSearchKey(e)
	case a.st.Overlay == state.OverlayList:
		a.handleListKey(e)
	case a.st.Overlay == state.OverlayPreview:
		a.handlePastePreviewKey(e)
	case a.st.Overlay == state.OverlayHelp:
		closes, isInput := a.help.handleKey(e, a.canvas.Height)
		if closes {
			a.st.Overlay = state.OverlayNone
		}
		if isInput {
			a.handleFieldKey(e)
		}
	default:
		a.handleCopyModeKey(e)
	}
}

// handleCopyModeKey handles a key in copy mode: it scrolls or leaves the mode.
func (a *app) handleCopyModeKey(e *tcell.EventKey) {
	switch e.Key() {
	case tcell.KeyUp, tcell.KeyPgUp:
		a.scrollPages(1)
	case tcell.KeyDown, tcell.KeyPgDn:
		a.scrollPages(-1)
	default:
		a.st.Overlay = state.OverlayNone
	}
}

// handleChatKey handles a key on the chat page: it inserts a character or runs the key's action.
func (a *app) handleChatKey(e *tcell.EventKey) {
	a.chat.ExpireUndo()
	a.st.Notice, a.drawn.noticeSince = "", time.Time{}
	name := term.KeyName(e)
	switch {
	case name == "" && e.Rune() == '?' && a.st.Draft().Empty():
		a.Help("")
	case name == "" && a.handleReactionKey(e.Rune()):
	case name == "":
		a.insert(string(e.Rune()))
	case a.enterListByArrow(e):
	default:
		if act, ok := a.keys.find(e); ok {
			act.run(a)
		}
	}
}

// handleEscKey cancels a question or a destination, or else closes the list, or else ends the search and clears the
// selection, or else closes the thread.
func (a *app) handleEscKey() {
	if a.chat.Input().Cancel() {
		return
	}
	if a.showsList() && a.st.Chosen == 0 {
		a.chat.CloseList()
		return
	}
	closes := a.st.Chosen != 0 || a.st.Search != "" || a.chat.Search().Active()
	a.chat.Selection().Clear()
	a.chat.Search().End()
	if (!closes && a.inThread()) || a.chat.Input().IsOpeningThread() {
		a.chat.Input().CloseThread()
	}
}

// handleFieldKey handles a key in a single-line field: on the connect page, or in the palette, search or help. The
// draft's line-editing keys apply.
func (a *app) handleFieldKey(e *tcell.EventKey) {
	if term.KeyName(e) == "" {
		a.insert(string(e.Rune()))
	} else if act, ok := a.keys.find(e); ok && editsLine(act.name) {
		act.run(a)
	}
}

// insert inserts text at the cursor.
func (a *app) insert(text string) {
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Insert(text) })
}

// queryInput returns the query field of the palette, search, help or list, or nil if none of them is open.
func (a *app) queryInput() *lineedit.Input {
	switch a.st.Overlay {
	case state.OverlayPalette:
		return &a.st.Palette.Query
	case state.OverlaySearch:
		query := a.chat.Search().Query()
		return &query
	case state.OverlayHelp:
		return &a.help.query
	case state.OverlayList:
		return &a.list.filter
	}
	return nil
}

// editFocusedInput applies change to the focused input: a connect page field, an overlay's query, or the active room's
// draft.
func (a *app) editFocusedInput(change func(lineedit.Input) lineedit.Input) {
	switch p := &a.st.Palette; {
	case a.st.Page == state.PageConnect:
		a.chat.EditLoginField(change)
	case a.st.Overlay == state.OverlayPalette:
		p.Query, p.Chosen, p.IsMoved = change(p.Query), state.Choice{}, false
		a.st = command.Choose(a.st, 0)
	case a.st.Overlay == state.OverlaySearch:
		a.chat.Search().Edit(change)
	case a.st.Overlay == state.OverlayHelp:
		a.help.edit(change)
	case a.st.Overlay == state.OverlayList:
		a.editListFilter(change)
	case a.st.Overlay == state.OverlayPreview:
		a.st.Paste.Later = change(a.st.Paste.Later)
	default:
		a.st = a.st.Edit(change)
	}
}

// moveCursorOrRecallHistory moves the cursor up (by is 1) or down (by is -1) in a multi-line draft. Past the first or
// last line, it steps through history, the lines that the user has sent. While a question is open, it selects an answer.
func (a *app) moveCursorOrRecallHistory(history []string, by int) {
	if a.chat.Input().Pick(-by) {
		return
	}
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input {
		if !in.Recalling() {
			if moved, ok := in.Vertical(-by); ok {
				return moved
			}
		}
		return in.Recall(history, by)
	})
}

// editsLine reports whether an action only edits a single line or moves its cursor.
func editsLine(action string) bool {
	return slices.Contains([]string{
		"left", "right", "word-left", "word-right", "line-start", "line-end", "delete-left", "delete-right",
		"kill-left", "kill-right", "kill-word", "kill-word-left", "kill-word-right", "yank", "swap", "undo",
	}, action)
}
