package state

import (
	"errors"
	"fmt"
	"math"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A message that a shard delays cannot be taken back. In slow mode, the client therefore sends one message at a time as
// a probe, with comms.SendMessage.NoWait, and keeps it until the time that the rejection names.

// maxSlowMessages is how many of a user's messages may wait for slow mode, as in a shard.
const maxSlowMessages = 3

// SlowMode is a room's slow mode. It is zero if that is off, or if the server is too old to report it.
type SlowMode struct {
	Every    time.Duration
	IsPaused bool      // a probe was rejected, and the time that the shard has named is not over
	Until    time.Time // that time, by the client's clock
}

func (m SlowMode) String() string {
	return fmt.Sprintf("slow mode allows one message every %.0f s", m.Every.Seconds())
}

// remaining returns how long the pause lasts, rounded up, as in "25 s" or "3 min".
func (m SlowMode) remaining(now time.Time) string {
	left := max(m.Until.Sub(now), time.Second)
	if left > 2*time.Minute {
		return fmt.Sprintf("%.0f min", math.Ceil(left.Minutes()))
	}
	return fmt.Sprintf("%.0f s", math.Ceil(left.Seconds()))
}

func (d Delivery) isProbe() bool { return d.Mark == Queued && d.Posted && d.NoWait }

// SlowModePause returns how long to wait if an event rejects a probe, and otherwise 0.
func (s State) SlowModePause(e client.SendFailed) time.Duration {
	refused, isRefused := errors.AsType[*client.RefusedError](e.Err)
	if r := s.Room(e.Room); r != nil && isRefused && refused.Code == comms.CodeTooMany {
		for _, l := range r.Waiting {
			if l.ID == e.ID && l.isProbe() {
				return refused.Retry
			}
		}
	}
	return 0
}

// PauseForSlowMode returns a room's rejected probe to the queue.
func (s State) PauseForSlowMode(room string, pause time.Duration) State {
	return s.Update(room, func(r *Room) {
		r.Slow.IsPaused = r.Slow.Every != 0
		r.Slow.Until = s.Now.Add(pause)
		r.updateWaiting(func(l *Line) {
			if l.isProbe() {
				l.Posted = false
			}
		})
	})
}

// LeavesToSlowMode reports whether a room has messages that only wait for slow mode, and that its shard gets at the exit.
func (s State) LeavesToSlowMode(r *Room) bool {
	return r.HasPending() && r.Slow.IsPaused && s.IsReachable(r.Name) && s.IsSettled(r.Name)
}

// ExcessInSlowMode returns the failures of a room's messages beyond maxSlowMessages.
func (r *Room) ExcessInSlowMode() (failures []client.SendFailed) {
	count := 0
	for _, l := range r.Unposted() {
		if !isLaterPart(l.ID) && l.AfterFile == "" {
			count++
		}
		if r.Slow.IsPaused && count > maxSlowMessages {
			err := fmt.Errorf("%s; %d of your messages are already waiting, so try again later", r.Slow, maxSlowMessages)
			failures = append(failures, client.SendFailed{Room: r.Name, ID: l.ID, Err: err})
		}
	}
	return failures
}
