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
	sendReadEvery     = 500 * time.Millisecond // minimum interval between sending read marks
	readPause         = 30 * time.Second       // idle time after which read marks are stored
	storeReadEvery    = 5 * time.Minute        // minimum interval between such stores
	storeReadMaxDelay = 10 * time.Minute       // store after this long even if the user never pauses
	exitReadTimeout   = time.Second            // timeout for storing at exit
)

// readMarks tracks the read positions that are shared with the user's other clients.
type readMarks struct {
	shared            comms.Marks // marks sent to or received from connected clients
	sentAt            time.Time   // when this client last sent marks
	storedAt          time.Time   // when this client last stored marks for future clients
	unreadUnsupported bool        // the cluster is too old to share unread marks
	unstoredSince     time.Time   // when the oldest possibly unstored mark was shared; zero: all are stored

	pushEnabled bool      // the user gets push notifications for messages that no watched client showed
	mentionedAt time.Time // when the last message arrived that may trigger a push notification
	activeAt    time.Time // when the user was last present at this client

	receipts receipts // what a remote terminal has confirmed
}

// record merges read marks that this or another client has sent or stored.
func (r *readMarks) record(marks comms.Marks, now time.Time) {
	if r.shared == nil {
		r.shared = comms.Marks{}
	}
	if r.unstoredSince.IsZero() {
		r.unstoredSince = now // also for another client's marks, since it may exit before storing them
	}
	for room, mark := range marks {
		r.shared[room] = r.shared[room].With(mark)
	}
}

// cut clamps a room's mark after its storage has lost the records after end. Their sequence numbers will be reused.
func (r *readMarks) cut(room string, end uint64) {
	if told := r.shared[room]; told.Read > end {
		r.shared[room] = comms.Mark{Read: end, Unseen: told.Unseen.Remove(end+1, comms.MaxSeq)}
	}
}

// handleReadFact applies read marks from the user's other clients.
func (a *app) handleReadFact(fact comms.Fact, mark func(state.State, comms.Marks) state.State) {
	marks, err := comms.ParseMarks(fact.Value)
	if !fact.TellsRead() || err != nil {
		return
	}
	a.reads.record(marks, a.opts.Now())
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
	tells := now.Sub(r.sentAt) >= sendReadEvery
	if !a.isAway() {
		r.activeAt = now
	} else if r.pushEnabled { // send only right after the user leaves; later marks would cancel push notifications
		tells = now.Sub(r.activeAt) < sendReadEvery
	}
	sawCall := r.pushEnabled && r.mentionedAt.After(r.sentAt) && !r.mentionedAt.After(r.activeAt)
	if tells {
		for room, mark := range a.received().Marks() {
			if !r.shared[room].Covers(mark) {
				news[room] = mark
			}
		}
	}
	paused := len(news) == 0 && r.sentAt.After(r.storedAt) && now.Sub(r.sentAt) >= readPause
	switch tell := len(news) > 0 || tells && sawCall; {
	case tell && (!r.pushEnabled || a.mayCancelPush()):
		a.sendRead(news)
	case len(news) > 0 && r.receipts.isSilent(now): // storing does not cancel push notifications
		a.storeRead()
	case r.unstoredSince.IsZero():
	case paused && now.Sub(r.storedAt) >= storeReadEvery, now.Sub(r.unstoredSince) >= storeReadMaxDelay:
		a.storeRead()
	}
}

// storeRead stores the read marks in the background.
func (a *app) storeRead() {
	now, keep := a.opts.Now(), a.prepareStoreRead()
	a.reads.storedAt, a.reads.unstoredSince = now, time.Time{}
	a.effects.Request(func(ctx context.Context) func() {
		err := keep(ctx)
		return func() {
			if err != nil { // retry later
				a.reads.unstoredSince = now
			}
		}
	})
}

// sendRead sends the read marks of some rooms to the user's other clients.
func (a *app) sendRead(news comms.Marks) {
	s := a.session
	a.reads.sentAt = a.opts.Now()
	a.reads.record(news, a.reads.sentAt)
	a.effects.Request(func(ctx context.Context) func() {
		err := s.TellRead(ctx, news)
		return func() {
			for room := range news {
				if err != nil { // send it again
					delete(a.reads.shared, room)
				}
			}
		}
	})
}

// prepareStoreRead snapshots the read marks and returns a function that stores them. The function may run after the
// state has changed.
func (a *app) prepareStoreRead() func(ctx context.Context) error {
	a.reads.record(a.received().Marks(), a.opts.Now()) // include marks that have not been sent yet
	if !a.st.Personal.Known {
		return func(context.Context) error { return nil }
	}
	s, changed := a.session, slices.DeleteFunc(a.reads.shared.Facts(), a.st.Personal.Has)
	return func(ctx context.Context) (err error) {
		for _, fact := range changed {
			err = errors.Join(err, s.SetFact(ctx, comms.PersonalRoom(s.User()), fact))
		}
		return err
	}
}
