package stress

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// errTimeOver ends churn when its duration is over.
var errTimeOver = errors.New("the run's duration has elapsed")

// churn maintains the profile's number of sessions for its duration. Each session logs in, joins its rooms, sends its
// messages, leaves the rooms and disconnects, and is then replaced.
func (r *run) churn(ctx context.Context) error {
	// Use a timer rather than a deadline, because a dial that hits a deadline returns a different error.
	lives, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	timer := time.AfterFunc(r.profile.Duration, func() { stop(errTimeOver) })
	defer timer.Stop()
	var wg sync.WaitGroup
	for i := range r.profile.Sessions {
		wg.Go(func() {
			for n := i; lives.Err() == nil; n++ {
				if err := r.churnSession(lives, n); err != nil && lives.Err() == nil {
					stop(err)
				}
			}
		})
	}
	wg.Wait()
	if err := context.Cause(lives); !errors.Is(err, errTimeOver) {
		return err
	}
	return nil
}

// churnSession runs one session from login to disconnect. If ctx is done first, the session stays connected until the
// run ends.
func (r *run) churnSession(ctx context.Context, first int) error {
	s := r.newSession()
	if err := r.addSession(ctx, s, first); err != nil {
		return err
	}
	err := r.await(ctx, func() bool {
		return len(s.subscriptions) == r.profile.Joins && !slices.ContainsFunc(s.subscriptions, func(st *subscription) bool {
			return st.sender == nil || int(st.sender.acked) < r.profile.Talk
		})
	})
	if err != nil {
		return err
	}
	r.mu.Lock()
	for _, st := range s.subscriptions {
		st.leaving = true
		st.link.out = r.dialect.AppendLeave(st.link.out, &st.room.Room)
		st.link.flush()
	}
	r.mu.Unlock()
	if err := r.await(ctx, func() bool { return len(s.subscriptions) == 0 }); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.gone = true
	for _, l := range s.links {
		l.close(nil)
	}
	r.sessions = slices.DeleteFunc(r.sessions, func(other *session) bool { return other == s })
	return nil
}
