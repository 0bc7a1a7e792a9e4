package push

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// readTimeout limits the storage reads for one decision about a notification.
const readTimeout = 10 * time.Second

// Shard is the shard for which a Notifier works.
type Shard interface {
	// SendRequest sends a push request to the shard of the user's personal room, or drops it after a failure.
	SendRequest(comms.Call)
	// InEffect returns a room's settings without the bans and mutes that have expired.
	InEffect(stored *room.Facts) *room.Facts
}

// Options configures a Notifier.
type Options struct {
	Log      roomlog.Log
	Accounts *accounts.Directory
	Topics   func() Poster     // returns the current poster
	Browsers func() *WebPoster // returns the current poster, or nil while Web Push is off
	Logger   *slog.Logger

	// ChangeAccount stores the result of a post for the user's device list. It may be nil.
	ChangeAccount func(context.Context, comms.ChangeName) error
}

// Notifier does the work of a shard's push notifications that needs no partition's lock. It finds the recipients that a
// message does not name (fanout.go), checks waiting notifications again (revalidation.go), and posts them (delivery.go).
type Notifier struct {
	shard  Shard
	opts   Options
	outage *roomlog.Outage // logs when posts begin to fail, and when they work again

	fanOuts  chan *fanOut
	requests sync.WaitGroup // the push requests that Run has started

	accepted, failed atomic.Uint64
}

// NewNotifier returns a Notifier. It starts nothing until Run is called.
func NewNotifier(shard Shard, opts Options) *Notifier {
	return &Notifier{
		shard: shard, opts: opts, fanOuts: make(chan *fanOut, maxFanOuts),
		outage: roomlog.NewOutage(opts.Logger, "cannot send push notifications", "push notifications work again"),
	}
}

// Totals returns how many posts have been accepted and have failed, for metrics.
func (n *Notifier) Totals() (accepted, failed uint64) { return n.accepted.Load(), n.failed.Load() }

// Faults returns the problems with push servers.
func (n *Notifier) Faults(now time.Time) []comms.Fault {
	return append(n.opts.Topics().Faults(now), n.opts.Browsers().Faults(now)...)
}

func (n *Notifier) reader(user string) attention.Reader {
	return attention.Reader{User: user, IsPrivateServer: n.opts.Accounts.Private()}
}

// DirectMembers returns the members of a direct conversation or a group, and nil for any other room.
func DirectMembers(facts *room.Facts) []string {
	if users := comms.RoomPeople(facts.Room); users != nil {
		return users
	}
	return facts.GroupMembers()
}

// Request returns the request to notify a user of a message.
func Request(user, name string, rec comms.Record) comms.Call {
	return comms.Call{User: user, Room: name, Seq: rec.Seq, By: rec.User, Time: rec.Time, Text: previewOf(rec)}
}

// previewOf returns the text of a notification. It omits the prefix with which a reply names its original.
func previewOf(rec comms.Record) string {
	_, text, _ := rec.Answer()
	return Preview(text)
}
