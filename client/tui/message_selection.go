package tui

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// selectNext moves the selection to the previous message (by -1) or the next (by 1). Without a selection, moving up
// starts at the lowest message on the screen.
func (a *app) selectNext(by int) {
	if a.inThread() {
		a.selectInThread(by)
		return
	}
	r := a.st.Forecast().Current()
	at := a.chat.Selection().Index(r.Lines)
	if at < 0 && by > 0 {
		return
	}
	if at < 0 {
		at = len(r.Lines) - r.Scroll
	}
	for at += by; at >= 0 && at < len(r.Lines) && !a.view().IsSelectable(*r.Lines[at]); at += by { // skip lines that cannot be selected
	}
	switch {
	case at >= len(r.Lines): // moving down past the newest message clears the selection
		a.chat.Selection().Select(0)
	case at >= 0:
		a.chat.Selection().SelectLine(*r.Lines[at])
		if a.st.Chosen != pending.Unstored {
			a.scrollToSelected(-by)
		}
	}
}

// scrollToSelected scrolls row by row (up for 1, down for -1) until the start of the selected message is visible.
func (a *app) scrollToSelected(by int) {
	for range 2 * a.drawn.height {
		before := a.st.Current()
		rows, _ := a.view().VisibleRows(before, a.drawn.columns, a.drawn.height)
		rows = rows[max(0, len(rows)-a.drawn.height):]
		if slices.ContainsFunc(rows[min(1, len(rows)):], func(one view.Row) bool { return one.Begins == a.st.Chosen }) { // avoid the top row, which a date or unread-count header may cover
			return
		}
		a.scrollRows(by)
		if r := a.st.Current(); r.Scroll == before.Scroll && r.Under == before.Under {
			return
		}
	}
}

// actionableSelection returns the selected message, and reports whether keys act on it. They do while the input line
// is blank and no overlay is open.
func (a *app) actionableSelection() (l state.Line, actionable bool) {
	l, ok := a.st.Forecast().SelectedMessage()
	hasArrived := a.st.Pending.Destination() == nil || a.chat.Input().AwaitsMessage()
	isInRoom := a.st.Page == state.PageChat && a.st.Overlay == state.OverlayNone && hasArrived
	return l, ok && isInRoom && comms.IsBlank(a.st.Draft().String())
}

// activateSelected expands the selected message if it is folded. Otherwise it fills the input line with the command
// to edit the message or, if it cannot be edited, to reply to it.
func (a *app) activateSelected() {
	switch l, actionable := a.actionableSelection(); {
	case actionable && a.isFolded(l):
		a.expandSelected()
	case actionable && l.CanChange():
		a.prefillCommand("edit", " "+a.st.Forecast().Current().Whole(l).Text())
	case actionable:
		a.prefillCommand("reply", " ")
	}
}

// isFolded reports whether the selected message can be expanded.
func (a *app) isFolded(l state.Line) bool {
	return a.st.Chosen != pending.Unstored && a.view().IsFolded(l, a.drawn.thread)
}

// deleteRight deletes the character right of the cursor. In an empty line, it inserts the command that deletes the
// selected message.
func (a *app) deleteRight() {
	if _, actionable := a.actionableSelection(); actionable {
		a.prefillCommand("delete", "")
		return
	}
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Delete(1) })
}

// prefillCommand puts a command for the selected message into the input line.
func (a *app) prefillCommand(name, rest string) {
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Command(a.chat.Selection().Command(name) + rest) })
}

// selectionHint lists the keys that act on the selected message. It omits the least important ones to fit width
// columns.
func (a *app) selectionHint(width int) string {
	hint, ignores := "", ""
	l, actionable := a.actionableSelection()
	switch {
	case a.chat.Selection().DraftReacts():
		return a.quickEmojiHint()
	case a.chat.Selection().DraftDeletes():
		hint = a.view().Hint(" · ", "send", "deletes")
	case actionable && a.isFolded(l):
		hint = a.view().Hint(" · ", "send", "opens")
	case actionable && l.CanChange():
		hint = a.view().Hint(" · ", "send", "edits") + a.view().Hint(" · ", "delete-right", "deletes")
	case actionable:
		if a.st.Current().Posting.Refusal == "" {
			hint = a.view().Hint(" · ", "send", "replies")
		}
		if !l.Mine && a.st.Current().Role.Name == comms.RoleOwner {
			hint += a.view().Hint(" · ", "delete-right", "deletes")
		}
		if !l.Mine && a.st.Personal.Known && !a.st.Personal.Ignores(l.User) {
			ignores = " · /ignore " + l.User
		}
	}
	hint += a.openHint(l)
	reacts, thread, unread := "", "", ""
	if actionable {
		reacts = " · + reacts"
		unread = a.view().Hint(" · ", "unread", "marks unread")
		if !a.inThread() {
			thread = a.view().Hint(" · ", "thread", "thread")
		}
	}
	copies, end := a.view().Hint(" · ", "copy", "copies"), a.view().Hint(" · ", "clear", "cancels")
	for _, rest := range []string{
		thread + copies + unread + ignores + end, thread + copies + ignores + end, thread + copies + end,
		thread + end, thread, end, "",
	} {
		if text := strings.TrimPrefix(hint+reacts+rest, " · "); canvas.TextWidth(text) <= width {
			return text
		}
	}
	return strings.TrimPrefix(hint, " · ")
}

// Copy copies the source text of count messages (one by default) to the terminal's clipboard, ending at the selected
// message or else the lowest visible one.
func (a *app) Copy(count string) bool {
	n, err := strconv.Atoi(cmp.Or(count, "1"))
	if err != nil || n < 1 {
		return a.rejectWithNotice("/copy requires a message count, as in /copy 3")
	}
	r := a.st.Current()
	lines := r.Lines[:max(0, len(r.Lines)-r.Scroll)]
	if r.Scroll == 0 {
		lines = slices.Concat(lines, state.Pointers(r.Waiting))
	}
	if a.inThread() {
		lines = state.Pointers(a.st.ThreadLines(r))
	}
	if at := a.chat.Selection().Index(lines); at >= 0 {
		lines = lines[:at+1]
	}
	var texts []string
	for i := len(lines) - 1; i >= 0 && len(texts) < n; i-- {
		if l := lines[i]; a.view().IsSelectable(*l) {
			texts = append(texts, clipboardText(r.Whole(*l).Text()))
		}
	}
	if len(texts) == 0 {
		return a.rejectWithNotice("no message to copy")
	}
	slices.Reverse(texts)
	a.copyLines(texts)
	return true
}

// copyLinks copies the URLs in the selected message. A terminal may not make them clickable, or may wrap them.
func (a *app) copyLinks() {
	l, isSelected := a.st.SelectedMessage()
	if !isSelected {
		a.Say("select a message first%s", a.view().Hint("; ", "choose-older", "selects"))
		return
	}
	var links []string
	for _, link := range textformat.Parse(a.st.Current().Whole(l).Text()).Links {
		if url := clipboardText(link.URL); !slices.Contains(links, url) {
			links = append(links, url)
		}
	}
	if links == nil {
		a.Say("this message has no links")
		return
	}
	a.copyLines(links)
}

// copyLines puts texts on the clipboard, each on a new line.
func (a *app) copyLines(texts []string) {
	a.setClipboard(strings.Join(texts, "\n"))
	note := ""
	if a.opts.Terminal.Env("TMUX") != "" {
		note = ` (tmux needs "set -g set-clipboard on")`
	}
	a.Say("%d copied%s", len(texts), note)
}

// clipboardText removes the characters that could control the program into which text is pasted. It keeps tabs and
// newlines.
func clipboardText(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && r != '\t' && markup.Hidden(r) {
			return -1
		}
		return r
	}, textformat.NormalizeBreaks(text))
}

// expandSelected unfolds the selected message and scrolls to its first line.
func (a *app) expandSelected() {
	a.chat.Selection().Expand()
	if a.inThread() {
		a.selectInThread(0)
		return
	}
	a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.ScrollTo(a.st.Chosen, 0) })
	r := a.st.Current()
	a.scrollRows(max(0, a.lineHeight(r, len(r.Lines)-1-r.Scroll)-a.drawn.height+1)) // avoid the top row, which a date or unread-count header may cover
}
