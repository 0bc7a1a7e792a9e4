package shard

import (
	"cmp"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/mail"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/room"
)

// retentionHold is how long a shorter default retention period deletes nothing, so that an operator can undo a mistake.
const retentionHold = time.Hour

// Settings holds the cluster settings that shards use. They can change while a Server runs.
type Settings struct {
	Limits    room.Limits     // limits for all rooms
	Push      push.Poster     // delivers push notifications to ntfy topics
	WebPush   *push.WebPoster // delivers push notifications to browsers; nil disables Web Push
	PushDelay time.Duration   // how long a message may stay unread before it is pushed
	Email     mail.Config     // the zero value disables email
	Rooms     []comms.Room    // from another shard's rooms file; treated like those of Options.Rooms that are not omitted
	IsStale   bool            // the settings may have changed, so the default retention periods delete nothing
}

// shortestDelay returns how long a message stays unread before any notification.
func (s Settings) shortestDelay() time.Duration {
	return min(s.PushDelay, cmp.Or(s.Email.Delay, s.PushDelay))
}

// currentSettings is an immutable snapshot of a Server's settings.
type currentSettings struct {
	Settings
	heldUntil time.Time // the end of the latest retentionHold
}

// holdsRetention reports whether the default retention periods must delete nothing now.
func (c *currentSettings) holdsRetention(now time.Time) bool {
	return c.IsStale || now.Before(c.heldUntil)
}

// SetSettings replaces the settings. Calls must not be concurrent.
func (s *Server) SetSettings(settings Settings) {
	before := s.settings.Load()
	next := &currentSettings{Settings: settings, heldUntil: before.heldUntil}
	begins := time.Now().Add(retentionHold)
	if period := settings.Limits.Retention; room.IsShorterRetention(period, before.Limits.Retention) {
		next.heldUntil = begins
		s.logger.Info("retention is on: messages older than the retention period are permanently deleted, except in "+
			"private rooms and rooms with their own retention", "keeps", period, "begins", begins.Format(time.TimeOnly))
	}
	if period := settings.Limits.PrivateRetention; room.IsShorterRetention(period, before.Limits.PrivateRetention) {
		next.heldUntil = begins
		s.logger.Info("private retention is on: it permanently deletes old messages in private rooms, groups and direct "+
			"messages without their own retention", "keeps", period, "begins", begins.Format(time.TimeOnly))
	}
	s.settings.Store(next)
	s.checker.Refresh()
	if (settings.WebPush == nil) != (before.WebPush == nil) { // Personal rooms track whether their user can be notified.
		s.notifyAccountChanges(accounts.Concerned{})
	}
}

// limits returns the current limits for all rooms.
func (s *Server) limits() room.Limits { return s.settings.Load().Limits }
