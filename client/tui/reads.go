package tui

import (
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	tellReadEvery  = 500 * time.Millisecond // at most
	readPause      = 30 * time.Second       // without reading, after which it is stored how far the user has read
	keepReadEvery  = 5 * time.Minute        // at most
	keepReadWithin = 10 * time.Minute       // also if the user reads without a pause
	keepReadTime   = time.Second            // for that at the end of the program
)

// readMarks is what the user's other clients know of how far the user has read.
type readMarks struct {
	told   comms.Marks // told to those that are there, or by them
	toldAt time.Time   // when this client told them last
	keptAt time.Time   // when this client had it stored last, for those to come
	alone  bool        // the cluster is too old to tell the others what counts as unread
	unkept time.Time   // when the oldest of what may not be stored yet was told; zero: all is stored

	phone    bool      // the user has a phone, which hears of what came while no client was looked at
	calledAt time.Time // when the last message came that the phone may hear of
	lookedAt time.Time // when somebody was last seen to sit here

	receipts receipts // what a remote terminal has confirmed
}

// note notes how far the user has read, as this client or another one has told or stored it.
func (r *readMarks) note(marks comms.Marks, now time.Time) {
	if r.told == nil {
		r.told = comms.Marks{}
	}
	if r.unkept.IsZero() {
		r.unkept = now // also if another client has told it: that may end before it is stored
	}
	for room, mark := range marks {
		r.told[room] = r.told[room].With(mark)
	}
}

// cut notes that the store of a room ends at a sequence: what was read after it is lost, and the
// numbers are given out again.
func (r *readMarks) cut(room string, end uint64) {
	if told := r.told[room]; told.Read > end {
		r.told[room] = comms.Mark{Read: end, Unseen: told.Unseen.Remove(end+1, comms.MaxSeq)}
	}
}

// takeRead marks as read what the user has read with other clients.
func (a *app) takeRead(fact comms.Fact, mark func(state.State, comms.Marks) state.State) {
	marks, err := comms.ParseMarks(fact.Value)
	if !fact.TellsRead() || err != nil {
		return
	}
	a.reads.note(marks, a.opts.Now())
	a.st = mark(a.st, marks)
}

// shareRead tells the user's other clients how far the user has read, and has it stored: once the user
// pauses, or after a while in any case.
func (a *app) shareRead() {
	if !a.needsReceipts() {
		a.endUnread()
	} else if endsUnread(a.st) {
		a.reads.receipts.stale = true
	}
	if !a.st.Personal.Known {
		return
	}
	r, now, news := &a.reads, a.opts.Now(), comms.Marks{}
	tells := now.Sub(r.toldAt) >= tellReadEvery
	if !a.isAway() {
		r.lookedAt = now
	} else if r.phone { // it is to hear of what comes next, so what was seen before is told at once
		tells = now.Sub(r.lookedAt) < tellReadEvery
	}
	sawCall := r.phone && r.calledAt.After(r.toldAt) && !r.calledAt.After(r.lookedAt)
	if tells {
		for room, mark := range a.received().Marks() {
			if !r.told[room].Covers(mark) {
				news[room] = mark
			}
		}
	}
	paused := len(news) == 0 && r.toldAt.After(r.keptAt) && now.Sub(r.toldAt) >= readPause
	switch tell := len(news) > 0 || tells && sawCall; {
	case tell && (!r.phone || a.mayCancelPush()):
		a.tellRead(news)
	case len(news) > 0 && r.receipts.isSilent(now): // storing cancels no push notification
		a.storeRead()
	case r.unkept.IsZero():
	case paused && now.Sub(r.keptAt) >= keepReadEvery, now.Sub(r.unkept) >= keepReadWithin:
		a.storeRead()
	}
}

// storeRead has it stored how far the user has read.
func (a *app) storeRead() {
	now, keep := a.opts.Now(), a.keepRead()
	a.reads.keptAt, a.reads.unkept = now, time.Time{}
	a.effects.ask(func(ctx context.Context) func() {
		err := keep(ctx)
		return func() {
			if err != nil { // it is tried again, after a while
				a.reads.unkept = now
			}
		}
	})
}

// tellRead tells the user's other clients how far the user has read in some rooms.
func (a *app) tellRead(news comms.Marks) {
	s := a.session
	a.reads.toldAt = a.opts.Now()
	a.reads.note(news, a.reads.toldAt)
	a.effects.ask(func(ctx context.Context) func() {
		err := s.TellRead(ctx, news)
		return func() {
			for room := range news {
				if err != nil { // it is told again
					delete(a.reads.told, room)
				}
			}
		}
	})
}

// keepRead returns the function that stores how far the user has read. It may run after the state has
// gone on.
func (a *app) keepRead() func(ctx context.Context) error {
	a.reads.note(a.received().Marks(), a.opts.Now()) // the newest may not be told yet
	if !a.st.Personal.Known {
		return func(context.Context) error { return nil }
	}
	s, changed := a.session, slices.DeleteFunc(a.reads.told.Facts(), a.st.Personal.Has)
	return func(ctx context.Context) (err error) {
		for _, fact := range changed {
			err = errors.Join(err, s.SetFact(ctx, comms.PersonalRoom(s.User()), fact))
		}
		return err
	}
}
