package notify

import (
	"context"
	"time"

	"positivity-exchange/comms/later"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/stored"
)

// reminder is the notice for an entry that package scheduler has advanced to later.Pushed.
type reminder struct {
	Notice
	key    string // in the progress
	cursor uint64 // the due time, so that the user can set another reminder for the same message
}

// overdue notes a user's reminders that were found due long after their time, as after the server was off for days.
type overdue struct {
	from    int64 // the earliest due time
	foundAt time.Time
}

// Remind tells the Checker that a reminder has just advanced to later.Pushed.
func (c *Checker) Remind(user string, entry later.Entry) {
	c.mu.Lock()
	if time.Since(time.UnixMilli(entry.Due)) > maxAge/2 {
		c.overdue[user] = overdue{min(c.remindsFrom(user), entry.Due), time.Now()}
	}
	c.mu.Unlock()
	c.CheckNow(user)
}

// remindsFrom returns the earliest due time of the reminders that still notify a user. The caller holds mu.
func (c *Checker) remindsFrom(user string) int64 {
	if o := c.overdue[user]; time.Since(o.foundAt) < maxAge/2 {
		return o.from
	}
	delete(c.overdue, user)
	return time.Now().Add(-maxAge).UnixMilli()
}

// readReminders finds the reminders that the user has not opened, and that the Outlet has not handled. The user has asked
// for them, so they apply in muted rooms, and while the user is active.
func (k *check) readReminders(ctx context.Context) error {
	k.mu.Lock()
	since := k.remindsFrom(k.recipient.user)
	k.mu.Unlock()
	for key, value := range k.account.facts {
		entry, _ := later.Parse(key, value)
		if entry.Stage != later.Pushed || entry.Due < since || k.recipient.progress[key].seq == uint64(entry.Due) {
			continue
		}
		if err := k.claim(ctx); err != nil {
			return err
		}
		notice, mayRead, err := k.noticeIn(ctx, entry.Room)
		if err != nil {
			return err
		}
		message, err := stored.Record(ctx, k.opts.Log, entry.Room, entry.Seq)
		if err != nil {
			return err
		}
		exists := message.IsMessage() && !message.IsDeleted() && message.Time == entry.Sent
		if !mayRead || !exists || k.isWithheld(message.User, entry.Due) {
			k.advance(key, uint64(entry.Due))
			continue
		}
		notice.Seq, notice.By, notice.Time, notice.Reason = entry.Seq, message.User, entry.Due, later.Reason
		_, notice.Text, _ = room.HistoryRecord(&message, k.opts.Accounts).Answer()
		k.reminders = append(k.reminders, reminder{notice, key, uint64(entry.Due)})
	}
	return nil
}
