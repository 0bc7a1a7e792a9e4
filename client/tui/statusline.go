package tui

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
)

const (
	statusHelp     = "? help "       // shown at the right end of the status line
	maxNotice      = 4               // maximum height of a notice, in rows
	noticeDuration = 8 * time.Second // display time per row of a notice
)

// droppingKeysHint is shown while keys are discarded because the login or the cluster changed unexpectedly; see
// chat.Controller.InputIsStale.
const droppingKeysHint = "press Enter to continue; input is ignored until then"

// statusWidth returns how many columns the status line has on a screen of w columns.
func statusWidth(w int) int { return max(1, w-len(statusHelp)-2) }

// noticeRows returns at most maxRows rows of the notice, which replaces the status line, or nil if there is none.
func (a *app) noticeRows(w, maxRows int) []string {
	isAboveInput := a.st.Pending.Destination() != nil && a.st.Pending.Destination().Failure == a.st.Notice
	if (a.st.Notice == "" || isAboveInput) && !a.chat.InputIsStale() {
		return nil
	}
	width := statusWidth(w)
	lines := canvas.Wrap(a.st.Notice, width)
	if a.chat.InputIsStale() {
		return append(canvas.FirstRows(lines, min(maxRows, maxNotice)-1), canvas.Shorten(droppingKeysHint, width))
	}
	return canvas.FirstRows(lines, max(1, min(maxRows, maxNotice)))
}

// statusRows returns at most maxRows rows of the notice, or else the single row of the status line.
func (a *app) statusRows(r *state.Room, w, maxRows int) []string {
	if a.st.Paste.Arriving {
		return []string{"pasting · Ctrl-C stops"}
	}
	width := statusWidth(w)
	if a.isPrefixed {
		return []string{a.prefixHint(width)}
	}
	if rows := a.noticeRows(w, maxRows); rows != nil {
		return rows
	}
	if a.st.Chosen != 0 && a.st.Overlay == state.OverlayNone {
		return []string{canvas.Shorten(a.selectionHint(width), width)}
	}
	if a.st.Overlay == state.OverlaySearch {
		return []string{canvas.Shorten(a.searchList().hint(width), width)}
	}
	if a.st.Overlay == state.OverlayList {
		return []string{a.listHint()}
	}
	if hint := a.substitutionHint(a.st.Draft().String()); hint != "" {
		return []string{canvas.Shorten(hint, width)}
	}
	silenced := ""
	if a.chat.IsSilenced() {
		silenced = "DND · "
	}
	text := strings.TrimSuffix(silenced+a.st.Status(r, width-canvas.TextWidth(silenced), w < view.Narrow), " · ")
	if a.showsList() {
		return []string{textio.JoinParts(a.listHint(), textio.OneLine(text))}
	}
	hint := ""
	if w < view.Narrow {
		hint = a.view().Hint(" · ", "palette", "rooms")
	} else if _, mentions, rooms := a.st.Totals(); mentions+rooms > 0 && a.hasNextUnread() {
		hint = a.view().Hint(" · ", "next-unread", "next")
	} else if a.st.Offline != "" {
		hint = " · /connect switches server"
	}
	if hinted := strings.TrimPrefix(text+hint, " · "); canvas.TextWidth(hinted) <= width {
		text = hinted
	}
	return []string{canvas.Shorten(textio.OneLine(text), width)}
}

// substitution matches the command with which sed, and some chats, correct a text.
var substitution = regexp.MustCompile(`^s/[^/\n]+/[^/\n]*(/[gi]*)?$`)

// substitutionHint returns how to edit a message if a draft tries that with s/old/new/, and otherwise "".
func (a *app) substitutionHint(draft string) string {
	if !substitution.MatchString(strings.TrimSpace(draft)) {
		return ""
	}
	selects, edits := a.view().KeyOf("choose-older"), a.view().KeyOf("send")
	if selects == "" {
		return "s/old/new/ edits nothing; /edit changes a message"
	}
	return "s/old/new/ edits nothing; " + selects + " selects a message, " + edits + " edits it"
}

// drawStatus draws the status line into the lowest rows.
func (a *app) drawStatus(lines []string, w, h int) {
	style := a.theme.Dim
	if a.st.Notice != "" {
		style = a.theme.Warn
	}
	if a.drawn.status = ""; a.st.Notice == "" && len(lines) == 1 {
		a.drawn.status = lines[0]
	}
	for i, line := range lines {
		a.canvas.Put(1, h-len(lines)+i, w-len(statusHelp)-2, style, line)
	}
	corner, style := statusHelp, a.theme.Dim
	hidesActivity := a.st.Notice != "" && w >= view.Narrow // A narrow screen has the count in its header.
	if _, forUser, _ := a.st.Totals(); hidesActivity && forUser > 0 {
		corner, style = "@"+state.Count(forUser)+" ", a.theme.Bold
	}
	a.canvas.Put(w-len(corner), h-1, len(corner), style, corner)
}

// timeDependentText returns the screen's time-dependent text: the status line and the delivery marks. While it is
// unchanged, a tick needs no new frame.
func (a *app) timeDependentText() string {
	r := a.st.Current()
	switch {
	case a.st.Page != state.PageChat:
		return ""
	case a.st.Overlay == state.OverlayHelp:
		return a.st.Online()
	}
	w, _ := a.screen.Size()
	var marks []rune
	for i := len(r.Lines) - 1 - r.Scroll; i >= 0 && i >= len(r.Lines)-r.Scroll-a.drawn.lines; i-- {
		marks = append(marks, a.st.MarkShown(r, *r.Lines[i]))
	}
	for _, l := range r.Waiting {
		marks = append(marks, a.st.MarkShown(r, l))
	}
	offset := a.view().Local(a.st.Now).Format("-0700") // A change of the time zone causes a redraw.
	return strings.Join(append(a.statusRows(r, w, maxNotice), a.waitingChanges()...), "\n") + string(marks) + offset
}

// expireNotice removes the notice, which hides the status line, once there has been time to read it. Time counts only
// while the notice is visible and the terminal has focus.
func (a *app) expireNotice() {
	a.handleControllerEvents() // a new notice restarts the timer
	if a.confirmingQuit() {
		a.quitting.askedAt = a.opts.Now()
	}
	w, _ := a.screen.Size()
	isDrawn := a.st.Page == state.PageChat && !slices.Contains([]int{state.OverlayHelp, state.OverlayBare, state.OverlayPreview}, a.st.Overlay)
	switch {
	case a.st.Notice == "", !isDrawn, a.st.Blurred, a.editor.open, a.chat.InputIsStale():
		a.drawn.noticeSince = time.Time{}
	case a.drawn.noticeSince.IsZero():
		a.drawn.noticeSince = a.opts.Now()
	case a.opts.Now().Sub(a.drawn.noticeSince) >= noticeDuration*time.Duration(len(a.noticeRows(w, maxNotice))):
		a.st.Notice, a.drawn.noticeSince = "", time.Time{}
		a.chat.ExpireUndo()
	}
}
