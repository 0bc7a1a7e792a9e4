// Package notify decides which notifications absent users get, and when. It derives them from storage: a user is notified
// of the messages that are unread, that package attention selects, and that an Outlet has not handled yet. Nothing waits
// in memory, so a restart, a room's move or an Outlet's outage only delays a notification. A failure between sending a
// notification and storing that repeats it.
//
// Each shard runs a Checker for the users whose personal rooms it serves.
//
//   - announcer.go tells all shards which rooms have new records. That is only a hint: Checker.Run also looks for them.
//   - checker.go schedules a check for each Outlet of a user, and watch.go tracks the rooms that the check must examine.
//   - check.go asks the shards of those rooms for the messages, which unread.go finds there. It sends one notification, and
//     then stores the Outlet's progress in the personal room (progress.go).
//   - reminders.go adds the user's due reminders.
//
// Clients store read positions up to 10 minutes late. Until then, the shard only remembers when the user was last active,
// and hands that over with the partition. After a crash, a user may therefore be notified of messages that she has read.
package notify

import (
	"context"
	"time"
)

// Outlet is one way to reach a user, such as a browser, an ntfy topic or email. Each has its own progress, so one that fails
// neither delays the others nor makes them repeat a notification.
type Outlet struct {
	ID    string        // stable, and unique among the user's outlets; it ends the key of the stored progress
	Delay time.Duration // how long the oldest message must have been unread
	// Send makes one attempt to send one notification for all the notices, which are sorted by time.
	Send func(context.Context, []Notice) Result

	Interval       time.Duration // the shortest time between two notifications; may be 0
	SkipsReminders bool
	// Turns is a semaphore for an Outlet that sends only a few notifications at a time, or nil. A check waits for its turn
	// before it reads, because the user may lose access to a room during the wait.
	Turns chan struct{}
}

// Notice is a message of which a user is notified.
type Notice struct {
	User   string // the recipient
	Room   string
	Title  string // of the room; empty for a direct conversation, and for a group without one
	Seq    uint64
	By     string // the author
	Time   int64  // when the notice arose, in Unix milliseconds
	Reason string // one of the comms.Reason constants, or later.Reason
	Text   string // the message's text, or its beginning
}

// Result is the outcome of Outlet.Send. The zero value is a success.
type Result struct {
	Failure string    // for the user's clients
	Retry   bool      // another attempt may succeed; otherwise the notices count as handled
	RetryAt time.Time // the earliest time for that attempt; may be zero
}
