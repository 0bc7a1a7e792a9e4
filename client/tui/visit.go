package tui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	visitPause  = 3 * time.Second  // without anything new, after which it is stored what the user would leave behind
	visitWithin = 30 * time.Second // also if the user writes on without a pause
	visitAtEnd  = time.Second      // for the last time at the end. After that it goes on without the client: see Options.Later
)

// errNoSpace reports that drafts or unsent messages do not fit into the personal room's fact.
var errNoSpace = errors.New("there is no space")

// lastVisit keeps the state in the user's personal room, where the next client finds it, wherever that runs: see
// comms.FactVisit. Of several clients, the one counts in which the user has done something last.
type lastVisit struct {
	found state.Saved // what the client before has left behind
	wrong error       // why that cannot be read; nil: it can

	seen      state.Saved // the state at the last Save, or when another client had stored its own
	text      string      // what would be stored now
	stored    string      // what this client has stored last, or is storing
	since     time.Time   // when the user did something first that is not stored; zero: nothing
	doneAt    time.Time   // when the user did something last
	elsewhere bool        // another client has stored its own, and since then the user has done nothing here
	storing   bool        // the shard has not answered yet
	failure   error       // why the shard refuses it; nil: it does not
}

// findVisit reads what the user's last client has left behind: nothing, if the name was free before this login.
func findVisit(ctx context.Context, s *client.Session, wasFree bool) *lastVisit {
	v := &lastVisit{}
	if wasFree {
		return v
	}
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	facts, err := s.Facts(ctx, comms.PersonalRoom(s.User()))
	for _, fact := range facts {
		if fact.Key == comms.FactVisit {
			err = json.Unmarshal([]byte(comms.ParseVisit(fact.Value).Text), &v.found)
		}
	}
	if err != nil {
		v.wrong = fmt.Errorf("what you have left behind cannot be read, come again in a moment: %w", err)
	}
	return v
}

// Load implements saver.
func (v *lastVisit) Load() (state.Saved, error) {
	v.seen = v.found
	return v.found, v.wrong
}

// Save implements saver. It takes the state, which storeVisit stores.
func (v *lastVisit) Save(s state.Saved) error {
	now, done := time.Now(), s.Done() != v.seen.Done()
	switch {
	case !done && v.elsewhere:
		return nil
	case done && v.since.IsZero():
		v.since = now
		fallthrough
	case done:
		v.doneAt = now
	}
	text, kept := s.Within(comms.MaxContent)
	v.text, v.seen, v.elsewhere = text, s, false
	if left := s.Written(kept); left != "" {
		return fmt.Errorf("%w for %s", errNoSpace, left)
	}
	return v.failure
}

// told notes that a client of the user's has stored something. s is the state here.
func (v *lastVisit) told(fact comms.Fact, s state.Saved) {
	if comms.ParseVisit(fact.Value).Text != v.stored && v.since.IsZero() {
		v.seen, v.text, v.elsewhere = s, v.stored, true
	}
}

// isDue reports whether it is time to store what the user has done.
func (v *lastVisit) isDue(now time.Time) bool {
	return !v.storing && !v.since.IsZero() && (now.Sub(v.doneAt) >= visitPause || now.Sub(v.since) >= visitWithin)
}

// store returns the function that stores what Save was given last. It may run after the client has gone on, or has ended.
func (v *lastVisit) store(s *client.Session) func(ctx context.Context) error {
	text := v.text
	v.stored, v.since = text, time.Time{}
	return func(ctx context.Context) error {
		err := s.SetFact(ctx, comms.PersonalRoom(s.User()), comms.Fact{Key: comms.FactVisit, Value: text})
		if refused := (*client.RefusedError)(nil); errors.As(err, &refused) && refused.Code == comms.CodeBadField {
			return errors.New("a shard is of an earlier version")
		}
		return err
	}
}

// storeVisit has it stored what the user would leave behind, once the user pauses.
func (a *app) storeVisit() {
	v := a.disk.visit
	if v == nil || a.session == nil || !v.isDue(time.Now()) {
		return
	}
	store := v.store(a.session)
	v.storing = true
	a.effects.ask(func(ctx context.Context) func() {
		err := store(ctx)
		late := ctx.Err() != nil
		return func() {
			v.storing, v.failure = false, nil
			switch {
			case late: // it is tried again
				v.since, v.doneAt = time.Now(), time.Now()
			case err != nil: // with what the user does next
				v.stored, v.failure = "", err
				a.disk.savedText = "" // so that save tells it
			}
		}
	})
}

// closeSession closes the session, before which it is stored what the user leaves behind. It returns at once; stored gets
// nil, or why that was not possible.
func (a *app) closeSession() (stored <-chan error) {
	s, v, result := a.session, a.disk.visit, make(chan error, 2)
	if v != nil {
		a.save(true) //nolint:errcheck // it says so itself
	}
	if v == nil || v.text == v.stored && !v.storing {
		a.effects.Go(func() { result <- s.Close() })
		return result
	}
	if v.since.IsZero() && !v.storing { // the user has only read on
		result <- nil
	}
	store := v.store(s)
	a.opts.Later(func(ctx context.Context) {
		err := store(ctx)
		s.Close() //nolint:errcheck // never fails
		result <- err
	})
	return result
}

// awaitVisit waits a moment until what the user leaves behind is stored.
func awaitVisit(stored <-chan error) error {
	select {
	case err := <-stored:
		return err
	case <-time.After(visitAtEnd):
		return errors.New("the chat does not answer: what you have written last is there the next time if it does so within minutes")
	}
}
