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
	tellReadEvery  = 500 * time.Millisecond // minimum interval between sending read marks
	readPause      = 30 * time.Second       // idle time after which read marks are stored
	keepReadEvery  = 5 * time.Minute        // minimum interval between such stores
	keepReadWithin = 10 * time.Minute       // store after this long even if the user never pauses
	keepReadTime   = time.Second            // timeout for storing at exit
)

// readMarks tracks the read positions that are shared with the user's other clients.
type readMarks struct {
	told   comms.Marks // marks sent to or received from connected clients
	toldAt time.Time   // when this client last sent marks
	keptAt time.Time   // when this client last stored marks for future clients
	alone  bool        // the cluster is too old to share unread marks
	unkept time.Time   // when the oldest possibly unstored mark was shared; zero: all are stored

	phone    bool      // the user gets push notifications for messages that no watched client showed
	calledAt time.Time // when the last message arrived that may trigger a push notification
	lookedAt time.Time // when the user was last present at this client

	receipts receipts // what a remote terminal has confirmed
}

// record merges read marks that this or another client has sent or stored.
func (r *readMarks) note(marks comms.Marks, now time.Time) {
	if r.told == nil {
		r.told = comms.Marks{}
	}
	if r.unkept.IsZero() {
		r.unkept = now // also for another client's marks, since it may exit before storing them
	}
	for room, mark := range marks {
		r.told[room] = r.told[room].With(mark)
	}
}

// cut clamps a room's mark after its storage has lost the records after end. Their sequence numbers will be reused.
func (r *readMarks) cut(room string, end uint64) {
	if told := r.told[room]; told.Read > end {
		r.told[room] = comms.Mark{Read: end, Unseen: told.Unseen.Remove(end+1, comms.MaxSeq)}
	}
}

// handleReadFact applies read marks from the user's other clients.
func (a *app) takeRead(fact comms.Fact, mark func(state.State, comms.Marks) state.State) {
	marks, err := comms.ParseMarks(fact.Value)
	if !fact.TellsRead() || err != nil {
		return
	}
	a.reads.note(marks, a.opts.Now())
	a.st = mark(a.st, marks)
}

// shareRead sends new read marks to the user's other clients. It stores them once the user pauses, or after
// storeReadMaxDelay at the latest.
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
	} else if r.phone { // send only right after the user leaves; later marks would cancel push notifications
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
	case len(news) > 0 && r.receipts.isSilent(now): // storing does not cancel push notifications
		a.storeRead()
	case r.unkept.IsZero():
	case paused && now.Sub(r.keptAt) >= keepReadEvery, now.Sub(r.unkept) >= keepReadWithin:
		a.storeRead()
	}
}

// storeRead stores the read marks in the background.
func (a *app) storeRead() {
	now, keep := a.opts.Now(), a.keepRead()
	a.reads.keptAt, a.reads.unkept = now, time.Time{}
	a.effects.ask(func(ctx context.Context) func() {
		err := keep(ctx)
		return func() {
			if err != nil { // retry later
				a.reads.unkept = now
			}
		}
	})
}

// sendRead sends the read marks of some rooms to the user's other clients.
func (a *app) tellRead(news comms.Marks) {
	s := a.session
	a.reads.toldAt = a.opts.Now()
	a.reads.note(news, a.reads.toldAt)
	a.effects.ask(func(ctx context.Context) func() {
		err := s.TellRead(ctx, news)
		return func() {
			for room := range news {
				if err != nil { // send it again
					delete(a.reads.told, room)
				}
			}
		}
	})
}

// prepareStoreRead snapshots the read marks and returns a function that stores them. The function may run after the
// state has changed.
func (a *app) keepRead() func(ctx context.Context) error {
	a.reads.note(a.received().Marks(), a.opts.Now()) // include marks that have not been sent yet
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
