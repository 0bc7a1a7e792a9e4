package tui

import (
	"context"
	"slices"
	"strconv"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

// showFirstNew shows the first new message of the active room.
func (a *app) showFirstNew() {
	var seq uint64
	if a.st, seq = a.st.FirstNew(); seq == 0 {
		a.Say("no new messages here")
		return
	}
	a.GoTo(strconv.FormatUint(seq, 10)) // GoTo loads the message if necessary
}

// GoTo jumps to a message number or to the first message of a date. If the message has to be loaded, the jump happens
// only if the user has pressed no key in the meantime.
func (a *app) GoTo(place string) bool {
	r := a.st.Current()
	seq, day, err := chat.ParseGoToTarget(place, a.location())
	switch {
	case err != nil:
		return a.refuse("%v", err)
	case day.IsZero() && r.Has(seq):
		a.show(r.Name, seq)
		return true
	case r.Last == 0:
		return a.refuse("nothing has been said in %s yet", a.st.Label(r.Name))
	case seq > r.Last:
		a.showNewest()
		a.Say("the newest message of %s is #%d", a.st.Label(r.Name), r.Last)
		return true
	case !a.canQuery(r.Name):
		return a.refuse("no connection: it cannot be loaded now")
	}
	name, last, s, keys := r.Name, r.Last, a.session, a.attention.keys
	if day.IsZero() {
		a.jumpTo(name, seq, keys, func() {})
		return true
	}
	a.effects.Start(func(ctx context.Context) func() {
		seq, err := chat.FirstSince(chat.WithPageTimeout(ctx, s.History), name, day.UnixMilli(), last)
		return a.orShowError(err, func() { a.jumpTo(name, min(seq, last), keys, func() {}) })
	})
	return true
}

// jumpTo shows a record of any room and then calls then. If the record has to be loaded, the jump happens only if the
// key count (attention.keys) still equals keys.
func (a *app) jumpTo(name string, seq uint64, keys int, then func()) {
	r, s := a.st.Room(name), a.session
	if r == nil {
		return // the user has been removed from the room
	}
	if r.Has(seq) {
		a.show(name, seq)
		then()
		return
	}
	if !a.canQuery(name) {
		a.Say("no connection: it cannot be loaded now")
		return
	}
	a.effects.Request(func(ctx context.Context) func() {
		page, err := s.History(ctx, comms.History{Room: name, From: seq - min(seq-1, historyPage/2), Limit: historyPage})
		return a.orShowError(err, func() {
			switch {
			case !a.mergePage(name, page):
			case a.attention.keys != keys:
				a.Say("it is loaded: /goto %d in %s shows it", seq, a.st.Label(name))
			default:
				a.show(name, seq)
				then()
			}
		})
	})
}

// show centres a loaded record on the screen: its first row, or the row with the search match. Another room opens
// directly at that position, because showing its end would mark it as read.
func (a *app) show(name string, seq uint64) {
	a.st = a.st.Update(name, func(r *state.Room) {
		if l, ok := r.MessageOf(seq); ok {
			seq = l.Seq
		}
		r.ScrollTo(seq, 0)
	})
	if search := a.st.Search; name != a.st.Active {
		a.Open(name)
		a.st.Search = search
	}
	if r := a.st.Current(); r.Name == name {
		i := len(r.Lines) - 1 - r.Scroll
		rows := a.view().LineRows(r, i, a.drawn.columns)
		at := max(0, slices.IndexFunc(rows, func(one view.Row) bool { return slices.ContainsFunc(one.Cells, isMatch) }))
		a.scrollRows(a.rowsOf(r, i) - 1 - at - a.drawn.height/2)
	}
	a.viewChanged()
}
