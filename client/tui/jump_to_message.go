package tui

import (
	"regexp"
	"slices"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// showFirstUnread shows the first new message of the active room.
func (a *app) showFirstUnread() {
	var seq uint64
	if a.st, seq = a.st.FirstNew(); seq == 0 {
		a.Say("no new messages here")
		return
	}
	a.chat.OpenAt(a.st.Active, seq, a.scrollToRecord)
}

// resumeAtUnread scrolls a room that has just been opened, so that its first unread message is at the top of the screen.
func (a *app) resumeAtUnread() {
	seq, _ := a.chat.ResumePoint()
	if seq == 0 {
		return
	}
	a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.ScrollTo(seq, 0) })
	r := a.st.Current()
	a.scrollRoom(a.lineHeight(r, len(r.Lines)-1-r.Scroll) - a.drawn.height)
}

// permalinkPattern matches a permalink, which has no URL if the server has no web client.
var permalinkPattern = regexp.MustCompile(`(https?://[^\s#]+)?#[^\s#/]+/\d+`)

// permalinkIn returns the first permalink in a message, or "".
func permalinkIn(l state.Line) string {
	for _, link := range permalinkPattern.FindAllString(l.Text(), -1) {
		if room, _, ok := linktext.ParsePermalink(link); ok && comms.CheckRoomName(room) == nil {
			return link
		}
	}
	return ""
}

// Show scrolls to a loaded record, and selects it if it is a message.
func (a *app) Show(room string, seq uint64) {
	a.scrollToRecord(room, seq)
	a.chat.Selection().Select(0)
	if l, ok := a.st.Current().MessageOf(a.st.Current().DisplayedAt(seq)); ok && a.st.Active == room && a.view().IsSelectable(l) {
		a.chat.Selection().Select(l.Seq)
	}
}

// scrollToRecord centres a loaded record on the screen: its first row, or the row with the search match. Another room
// opens directly at that position, because showing its end would mark it as read. A reply that stays in its thread is
// shown there.
func (a *app) scrollToRecord(name string, seq uint64) {
	var isInThread bool
	if a.st, isInThread = a.st.OpenThreadAt(name, seq); !isInThread {
		a.st = a.st.Update(name, func(r *state.Room) {
			if l, ok := r.MessageOf(r.DisplayedAt(seq)); ok {
				seq = l.Seq
			}
			r.ScrollTo(seq, 0)
		})
	}
	if search := a.st.Search; name != a.st.Active {
		a.chat.Open(name)
		a.st.Search = search
	}
	if isInThread {
		return
	}
	a.st = a.st.CloseThread().Update(name, func(r *state.Room) { r.Resumes = false })
	if r := a.st.Current(); r.Name == name {
		i := len(r.Lines) - 1 - r.Scroll
		rows := a.view().LineRows(r, i, a.drawn.columns)
		at := max(0, slices.IndexFunc(rows, func(one view.Row) bool { return slices.ContainsFunc(one.Cells, isSearchHighlight) }))
		a.scrollRows(a.lineHeight(r, i) - 1 - at - a.drawn.height/2)
	}
	a.chat.ViewChanged()
}
