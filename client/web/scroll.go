package web

import (
	"slices"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// The page holds only a window of rows around the visible ones, and reports which of them are visible. The state's
// scroll position is the lowest visible row, as in the terminal.
const (
	marginRows     = 45  // rows that the window has above and below the screen
	maxVisibleRows = 80  // limits the window to 192 rows on the tallest screen
	windowStep     = 10  // the window's edges move by this many sequence numbers, so that most frames leave them alone
	keptLines      = 500 // lines that dropScrolledPast keeps below the screen, and at the end of the room
	searchPageRows = 15
)

// viewport is what the page displays.
type viewport struct {
	room    string   // the room whose rows were sent last
	legible []uint64 // the visible messages that are not obscured, as last reported
	atEnd   bool     // as last reported or requested
	hidden  bool     // as last reported
	silent  bool     // as last reported
	isAway  bool     // the room is hidden or covered, as last reported

	unattended bool // see activity

	// stayedIn is the room that the page kept in view while it had no connection; see chat.Controller.ContinueView.
	stayedIn    string
	stayedAtEnd bool

	onScreen    []uint64 // the messages of the room and of its open thread, as last reported
	mostVisible int      // the largest number of rows that were visible at once

	pending  *scrollRequest // for the next frame with rows
	requests int            // number of scroll requests; reports that precede the last one are obsolete
	expanded uint64         // the long message that is shown in full, if any
	shown    uint64         // the message that was last scrolled to

	// After a login, a page that was scrolled back keeps its old rows until that place is loaded, or until resumeUntil.
	resumeRoom  string
	resumeSeq   uint64
	resumeUntil time.Time
	// resumeRows are those old rows. The user can still scroll through them, so they remain the window until the page
	// reports what it displays.
	resumeRows chat.SeqRange
}

// screenRows returns how many rows the screen holds. It never decreases, because a smaller window would lose the rows
// at its top, to which the user may have scrolled since the last report.
func (v *viewport) screenRows() int { return max(v.mostVisible, maxVisibleRows/4) }

// request asks the page to scroll.
func (v *viewport) request(to string, seq uint64) {
	v.requests++
	v.pending, v.atEnd = &scrollRequest{v.requests, to, seq}, seq == 0
}

// resumeAt makes the session continue where a page was scrolled to before it lost its previous session.
func (v *viewport) resumeAt(room string, seq uint64, rows chat.SeqRange) {
	if seq == 0 {
		return
	}
	if rows.From == 0 || seq < rows.From || seq > rows.To {
		rows = chat.SeqRange{From: seq, To: seq}
	}
	const reach = comms.MaxPage/2 - 1 // both sides must fit in one page of history
	v.resumeRows = chat.SeqRange{From: seq - min(seq-rows.From, reach), To: seq + min(rows.To-seq, reach)}
	v.resumeRoom, v.resumeSeq, v.resumeUntil = room, seq, time.Now().Add(chat.PageTimeout)
}

// reconnect records what a page has kept on its screen while it had no connection.
func (v *viewport) reconnect(hello action) {
	v.hidden, v.unattended, v.stayedIn = false, hello.CanWait, ""
	if !hello.Resume || hello.Hidden {
		return
	}
	v.stayedIn, v.stayedAtEnd = hello.Room, hello.Seq == 0 && hello.Rows.To > 0
	if v.stayedAtEnd {
		v.request(scrollEnd, 0)
	}
}

// applyView records what the page displays, and reports whether that may change the page.
func (s *session) applyView(a action) (changed bool) {
	v, before := &s.viewport, s.st.Current()
	reappeared := v.hidden && !a.Hidden
	v.unattended = v.unattended && a.Hidden
	v.hidden, v.silent, s.respond = a.Hidden, a.Silent, s.respond || reappeared
	if !a.Focused && !s.st.Blurred {
		s.chat.Maintain() // Read positions cancel push notifications only while the user is present.
	}
	if !s.st.LoggedIn || a.Room != s.st.Active || a.Scroll != v.requests {
		s.chat.SetFocus(a.Focused && !s.st.Blurred)
		return reappeared
	}
	resumed := v.resumeRows != chat.SeqRange{}
	wasAway := v.isAway
	v.isAway = a.Hidden || a.Covered
	if wasAway && !v.isAway && a.AtEnd {
		s.st = s.st.Resume()
	}
	v.resumeRows = chat.SeqRange{}
	visible, obscured := lastScreenful(a.Visible), lastScreenful(a.Obscured)
	v.atEnd, v.mostVisible = a.AtEnd, max(v.mostVisible, len(visible))
	switch atEnd := a.AtEnd || len(before.Lines) == 0; {
	case atEnd && !before.AtEnd():
		s.st = s.st.Update(a.Room, (*state.Room).ToEnd)
	case !atEnd && len(visible) > 0:
		s.st = s.st.Update(a.Room, func(r *state.Room) {
			r.ScrollTo(slices.Max(visible), 0)
			r.Under = 1 // the newest row may be visible although the page does not follow it
			dropScrolledPast(r)
		})
	}
	v.onScreen = slices.Concat(visible, lastScreenful(a.InThread))
	v.legible = slices.DeleteFunc(visible, func(seq uint64) bool { return slices.Contains(obscured, seq) })
	s.reportView()
	if a.Focused == s.st.Blurred {
		s.chat.SetFocus(a.Focused)
	}
	s.st = s.st.Shown(v.legible).ShownInThread(lastScreenful(a.InThread))
	s.chat.ViewChanged()
	if !a.AtEnd && s.chat.CanQuery(a.Room) {
		s.chat.LoadAround(true)
		s.chat.LoadAround(false)
	}
	after := s.st.Current()
	mustScroll := resumed || reappeared || after.Resumes && !v.isAway || after.View != before.View
	hasSameBadges := s.badge(after) == s.badge(before) && len(after.Items()) == len(before.Items())
	page := &s.sent.page
	isPageCurrent := activityCount(s.st) == page.Activity && after.HoldsMarks() == page.Held && s.hasMissed() == page.Missed
	if !mustScroll && hasSameBadges && isPageCurrent {
		if !s.changedAt.After(s.renderedAt) {
			s.chat.FrameSent() // the usual report after a new message; the page already shows this state
		}
		return false
	}
	s.respond = true // scrolling must not wait for slowFrame
	return true
}

// lastScreenful limits a list of messages from the page.
func lastScreenful(seqs []uint64) []uint64 { return seqs[max(0, len(seqs)-maxVisibleRows):] }

// dropScrolledPast unloads the lines between the screen and the end of a room once there are many, which bounds the
// memory of a page that scrolls far back. The gap is large enough that it is only loaded again where it is viewed.
func dropScrolledPast(r *state.Room) {
	if drop := r.Scroll - 2*keptLines; drop >= 2*state.LargeHole {
		end := len(r.Lines) - keptLines
		r.Lines, r.Scroll = slices.Concat(r.Lines[:end-drop], r.Lines[end:]), r.Scroll-drop
	}
}

// show brings a loaded message into view, opening its room or its thread if necessary.
func (s *session) show(room string, seq uint64) {
	var isInThread bool
	if s.st, isInThread = s.st.OpenThreadAt(room, seq); !isInThread {
		s.scrollTo(room, seq, scrollShow)
		return
	}
	if room != s.st.Active {
		s.chat.Open(room)
	}
	s.announceThread()
}

func (s *session) scrollTo(room string, seq uint64, how string) {
	s.st = s.st.Update(room, func(r *state.Room) {
		if l, ok := r.MessageOf(r.DisplayedAt(seq)); ok {
			seq = l.Seq
		}
		r.ScrollTo(seq, 0)
		r.Under = 1 // showing the end would mark the room as read
	})
	if room != s.st.Active {
		s.chat.Open(room)
	}
	s.viewport.shown = seq
	s.viewport.request(how, seq)
}

// rowsAreReady reports whether the active room is loaded where the page will display it.
func (s *session) rowsAreReady() bool {
	v, r := &s.viewport, s.st.Current()
	if r.Joining || r.Joined && r.Oldest() == 0 && r.Last >= max(r.First, 1) {
		return false
	}
	if seq := v.resumeSeq; seq > 0 && v.resumeRoom == r.Name && seq <= r.Last {
		v.resumeSeq = 0
		s.chat.LoadRange(r.Name, v.resumeRows, func() {
			if v.resumeUntil.IsZero() {
				return // the user has opened another room, or the wait has timed out
			}
			s.chat.JumpTo(v.resumeRoom, seq, func(room string, seq uint64) { // a page of large messages may end before seq
				v.resumeUntil = time.Time{}
				s.scrollTo(room, seq, scrollResume)
			})
		})
	}
	if v.resumeSeq > 0 || v.resumeRoom != r.Name || s.st.Now.After(v.resumeUntil) {
		v.resumeSeq, v.resumeUntil = 0, time.Time{}
	}
	return v.resumeUntil.IsZero()
}

// resumeAtUnread scrolls a room that has just been opened to its first unread message, and reports whether that is
// still being loaded.
func (s *session) resumeAtUnread() (isLoading bool) {
	v := &s.viewport
	if v.stayedIn != s.st.Active || s.chat.ContinueView(v.stayedAtEnd && v.atEnd) {
		v.stayedIn = ""
	}
	if v.isAway {
		return false
	}
	seq, isLoading := s.chat.ResumePoint()
	if seq != 0 {
		s.scrollTo(s.st.Active, seq, scrollUnread)
	}
	return isLoading
}

// followState asks the page to scroll if the controller has changed the room or the scroll position.
func (s *session) followState() {
	v, r := &s.viewport, s.st.Current()
	opened := v.room != r.Name
	if opened {
		v.room, v.legible, v.expanded = r.Name, nil, 0
	}
	switch {
	case v.pending != nil:
	case opened && !r.AtEnd() && len(r.Lines) > 0:
		v.request(scrollResume, max(1, r.Lines[len(r.Lines)-1-r.Scroll].Position()))
	case opened:
		v.request(scrollOpened, 0)
	case r.AtEnd() && !v.atEnd:
		v.request(scrollEnd, 0)
	}
	s.next.Scroll, v.pending = v.pending, nil
}

// window returns the indexes of the first and last line that the page should hold, and whether more rows would fit
// above them. It stops at missing records. In an empty room, last is less than first.
func (s *session) window() (first, last int, hasSpace bool) {
	r := s.st.Current()
	lowest := len(r.Lines) - 1 - r.Scroll
	if lowest < 0 {
		return 0, -1, true
	}
	old := s.viewport.resumeRows
	isOld := func(i int) bool { return old.From <= r.Lines[i].Position() && r.Lines[i].Position() <= old.To }
	if old.To > 0 && r.Name == s.viewport.resumeRoom && !r.AtEnd() && isOld(lowest) {
		first, last = r.Stretch(lowest)
		for !isOld(first) {
			first++
		}
		for !isOld(last) {
			last--
		}
		return first, last, false
	}
	// extend returns the index at which rows rows are reached in a direction, and how many rows are lacking.
	extend := func(by, rows int) (i, lacking int) {
		for i = lowest; i+by >= 0 && i+by < len(r.Lines); i += by {
			next := r.Lines[i+by]
			if _, _, gap := r.Gap(max(i, i+by)); gap || rows <= -windowStep || rows <= 0 && next.Position()/windowStep != r.Lines[i].Position()/windowStep {
				break
			}
			if _, shown := s.st.Displayed(r, i+by); shown {
				rows--
			}
		}
		return i, rows
	}
	first, lacking := extend(-1, s.viewport.screenRows()+marginRows)
	last, _ = extend(1, marginRows)
	return first, last, lacking > 0
}

// reportView tells the controller what the page displays, so that it loads what is missing there.
func (s *session) reportView() {
	r, w := s.st.Current(), &s.sent.window
	view := chat.View{Room: r.Name, Records: s.viewport.legible, Messages: s.viewport.onScreen, Lines: w.linesAbove, Height: searchPageRows}
	if w.hasSpace {
		view.Gap, view.HasSpace = w.gapAbove, w.gapAbove == chat.SeqRange{}
	}
	s.chat.SetView(view)
	s.loadSitePreviews()
}
