package push

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Options configures a Notifier.
type Options struct {
	Accounts *accounts.Directory
	Topics   func() Poster        // returns the current poster
	Browsers func() *WebPoster    // returns the current poster, or nil while Web Push is off
	Delay    func() time.Duration // returns how long a message stays unread before it is pushed
	Logger   *slog.Logger

	// Report sends a report about a test notification to the shard of the user's personal room.
	Report func(comms.Call)
	// ChangeAccount stores the result of a post for the user's device list. It may be nil.
	ChangeAccount func(context.Context, comms.ChangeName) error
}

// Notifier posts a shard's push notifications.
type Notifier struct {
	opts   Options
	outage *roomlog.Outage // logs when posts begin to fail, and when they work again

	accepted, failed atomic.Uint64
}

// NewNotifier returns a Notifier.
func NewNotifier(opts Options) *Notifier {
	return &Notifier{opts: opts, outage: roomlog.NewOutage(opts.Logger, "cannot send push notifications", "push notifications work again")}
}

// Totals returns how many posts have been accepted and have failed, for metrics.
func (n *Notifier) Totals() (accepted, failed uint64) { return n.accepted.Load(), n.failed.Load() }

// Faults returns the problems with push servers.
func (n *Notifier) Faults(now time.Time) []comms.Fault {
	return append(n.opts.Topics().Faults(now), n.opts.Browsers().Faults(now)...)
}

// MayBeNotified reports whether a registered user may read a room with these settings.
func (n *Notifier) MayBeNotified(facts *room.Facts, user string) bool {
	if !comms.IsPrivate(facts.Room) && n.opts.Accounts.IsExternal(user) {
		return false
	}
	return facts.Allowed(&room.Person{User: user, Key: "any"}, room.ActJoin) == nil
}
