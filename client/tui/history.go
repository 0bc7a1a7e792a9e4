package tui

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

// This file loads history: records missed while offline, holes between loaded records, and pages that the user
// scrolls to.

const (
	historyPage = 100 // records per page

	// holeRetryDelay separates two requests for the same hole, since a server may return an empty page.
	holeRetryDelay = 200 * time.Millisecond

	// refusedRetryDelay replaces holeRetryDelay after an error, since the store may hold an unreadable record.
	refusedRetryDelay = 30 * time.Second
)

// loadPage fetches a page of history and merges it into the state. It calls then on both success and failure.
func (a *app) loadPage(q comms.History, timeout time.Duration, then func(err error)) {
	s := a.session
	q.Brief = true
	a.effects.Start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		p, err := s.History(ctx, q)
		return func() {
			if err != nil {
				a.showError(err)
			} else {
				a.mergePage(q.Room, p)
			}
			then(err)
		}
	})
}

// mergePage merges a page of history, unless the user is no longer in the room.
func (a *app) mergePage(room string, p comms.HistoryPage) (taken bool) {
	r := a.st.Room(room)
	if taken = r != nil && r.Joined; taken {
		a.st = a.st.WithHistory(room, p)
	}
	return taken
}

// loadMissed loads a room's unread records, newest first, to find mentions of the user. It also loads records that
// may have edited the mentions shown in other rooms. After a long absence it loads only the newest part.
func (a *app) loadMissed(name string, before uint64, limit int) {
	// Do not fill holes meanwhile: a page from the middle of a hole would not reveal that the store has lost its
	// newest records.
	a.fillingHole[name] = true
	a.loadPage(comms.History{Room: name, Before: before, Limit: limit}, chat.BackgroundTimeout, func(error) {
		delete(a.fillingHole, name)
		if a.session == nil {
			return // the session has ended in the meantime
		}
		if a.login.newName {
			a.readPersonal()
		}
		r := a.st.Room(name)
		if r == nil {
			return
		}
		_, missingTo, hole := r.Hole()
		if !hole {
			missingTo = max(r.Oldest(), 1) - 1
		}
		hasNews := len(r.Unseen) > 0 && missingTo >= r.Unseen.First()
		mayChange := len(r.ForYou) > 0 && r.MissesAfter(r.ForYou[0].Seq)
		if (hasNews || mayChange) && missingTo+1 < before && r.Last-missingTo < state.LargeHole {
			a.loadMissed(name, missingTo+1, comms.MaxPage)
		}
	})
}

// checkSent refetches the user's own messages before a sequence number, so that those deleted while this client was
// offline leave the input history. loadMissed does not cover them after a long absence.
func (a *app) checkSent(room string, before uint64) {
	s := a.session
	sent := slices.DeleteFunc(a.st.SentTo(room), func(seq uint64) bool { return seq >= before })
	if len(sent) == 0 {
		return
	}
	a.effects.Start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, chat.BackgroundTimeout)
		defer cancel()
		var messages []comms.Record
		for _, seq := range sent {
			page, err := s.History(ctx, comms.History{Room: room, From: seq, Limit: 1})
			if err != nil {
				break // the next login retries
			}
			messages = append(messages, page.Records...)
		}
		return func() { a.st = a.st.PruneInputs(room, messages) }
	})
}

// fillHole loads one page of the active room's missing records: from the gap on the screen if there is one, and
// otherwise from the newest hole unless it is large.
func (a *app) fillHole() {
	r := a.st.Current()
	if !r.Joined || r.Joining || r.Loading || a.session == nil || a.fillingHole[r.Name] || len(r.Lines) == 0 {
		return
	}
	gap := a.drawn.gap
	if gap == (view.SeqRange{}) || a.drawn.room != r.Name { // the active room has changed since the last frame
		from, to, ok := r.Hole()
		if !ok || to-from >= state.LargeHole {
			return
		}
		gap = view.SeqRange{From: from, To: to}
	}
	name := r.Name
	a.fillingHole[name] = true
	// Load the newest part first. Include the record before the gap, which shows whether the store still has the
	// loaded records.
	from := max(gap.From-min(gap.From-1, 1), gap.To-min(gap.To-1, historyPage-1))
	a.loadPage(comms.History{Room: name, From: from, Limit: historyPage}, chat.BackgroundTimeout, func(err error) {
		pause := holeRetryDelay
		if err != nil {
			pause = refusedRetryDelay
		}
		a.effects.After(pause, func() { delete(a.fillingHole, name) })
	})
}

// loadToFill loads the previous page if the loaded lines do not fill the screen (for example, because their authors
// are ignored), or if they visibly start in the middle of a multipart message. It requests each page only once, since
// the page may be empty.
func (a *app) loadToFill() {
	r := a.st.Current()
	q := comms.History{Room: r.Name, Before: r.Oldest(), Limit: historyPage}
	isCut := len(r.Lines)-r.Scroll <= a.drawn.lines && r.BeginsWithin()
	if (a.drawn.hasSpace || isCut) && a.drawn.room == r.Name && !r.HasOldest() && q != a.drawn.filledBy && !a.fillingHole[r.Name] && !r.Loading && a.canQuery(r.Name) {
		a.drawn.filledBy = q
		a.loadScrolled(q)
	}
}

// loadReplyTargets loads the messages to which visible messages reply, each only once.
func (a *app) loadReplyTargets() {
	r, s := a.st.Current(), a.session
	if s == nil || !r.Joined || a.drawn.room != r.Name {
		return
	}
	for _, l := range r.Lines[max(0, len(r.Lines)-r.Scroll-a.drawn.lines) : len(r.Lines)-r.Scroll] {
		seq, lacks := a.st.Current().NeedsOriginal(l)
		if !lacks {
			continue
		}
		a.st = a.st.WithOriginal(r.Name, comms.Record{Seq: seq})
		a.effects.Start(func(ctx context.Context) func() {
			page, err := s.History(ctx, comms.History{Room: r.Name, From: seq, Limit: 1})
			return func() {
				if err == nil && len(page.Records) == 1 && page.Records[0].Seq == seq && a.st.Room(r.Name) != nil {
					a.st = a.st.WithOriginal(r.Name, page.Records[0])
				}
			}
		})
	}
}

// reportCaughtUpAfter is how long records must have been missing for their arrival to be announced. Users do not
// notice shorter gaps.
const reportCaughtUpAfter = 2 * time.Second

// gapStatus records since when a room has had missing records.
type gapStatus struct {
	room  string
	since time.Time
}

// reportCaughtUp shows a notice when the active room becomes complete, if the status line has reported missing
// records for long enough.
func (a *app) reportCaughtUp() {
	r := a.st.Current()
	_, _, hole := r.Hole()
	switch was := a.gapStatus; {
	case hole && len(r.Lines) > 0 && was.room != r.Name:
		a.gapStatus = gapStatus{r.Name, a.st.Now}
	case !hole && was.room != "" && was.room == r.Name:
		if a.gapStatus = (gapStatus{}); a.st.Now.Sub(was.since) >= reportCaughtUpAfter {
			a.Say("nothing is missing any more")
		}
	}
}

// loadScrolled loads a page that the user has scrolled to, one at a time.
func (a *app) loadScrolled(q comms.History) {
	if !a.canQuery(q.Room) || a.st.Room(q.Room).Loading {
		return
	}
	a.st = a.st.Update(q.Room, func(r *state.Room) { r.Loading, r.LoadingSince = true, a.st.Now })
	a.loadPage(q, chat.PageTimeout, func(err error) {
		if a.st.Room(q.Room) == nil {
			return // the user has been removed from the room
		}
		a.st = a.st.Update(q.Room, func(r *state.Room) { r.Loading, r.LoadFailed = false, err != nil })
	})
}
