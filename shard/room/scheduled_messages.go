package room

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/shard/roomlog"
)

// A scheduled message involves two rooms. The author's personal room decides the order of the changes to its entry, so
// a cancellation and the start of sending cannot both succeed. The target room decides whether the message is posted.

var errTooManyScheduled = &comms.Error{
	Code:    comms.CodeTooMany,
	Message: fmt.Sprintf("you can have at most %d scheduled messages; cancel some first", schedule.Max),
}

// ScheduledChanges returns the changes that replace an entry of this personal room with the result of decide. The caller
// queues them together. answer receives the outcome.
func (r *Room) ScheduledChanges(
	seq uint64, now time.Time, decide func(stored schedule.Entry) (schedule.Entry, error), answer func(error),
) (changes []*Change) {
	var facts scheduledFacts
	var failure error
	for i := range facts {
		decideFact := func(record *roomlog.Record) (bool, error) {
			if i == 0 { // decide may count against a rate limit, so it runs only once.
				stored := schedule.Find(r.facts.Set, seq)
				var next schedule.Entry
				next, failure = decide(stored)
				facts = r.facts.replacingScheduled(stored, next, now)
			}
			if failure != nil || facts[i].Key == "" {
				return false, nil
			}
			record.Content = r.settingRecordContent(&Person{User: record.User}, facts[i], now)
			return record.Content != "" && !r.facts.Closed(), nil
		}
		noteOutcome := func(err error) {
			if failure = cmp.Or(failure, err); i == len(facts)-1 {
				answer(failure)
			}
		}
		changes = append(changes, &Change{Decide: decideFact, Answer: noteOutcome})
	}
	return changes
}

// scheduledFacts are the facts that replace an entry. Those without a key are skipped.
type scheduledFacts [3]comms.Fact

// replacingScheduled returns the facts that replace stored with next. If the room moves between them, the request is
// repeated only while the entry is unchanged, so what must not be lost comes before the entry.
func (f *Facts) replacingScheduled(stored, next schedule.Entry, now time.Time) scheduledFacts {
	entry := comms.Fact{Key: next.Key(), Value: next.Value()}
	kept := next.Reminder(now)
	reminder := comms.Fact{Key: kept.Key()}
	if next.IsUnsent() {
		reminder.Value = kept.Value()
	}
	switch {
	case next.Occurred != 0:
		return scheduledFacts{reminder, entry}
	case next.IsReminder() && next.Stage == schedule.Waiting && f.Set[reminder.Key] != "": // It may be an unread occurrence.
		reminder = comms.Fact{}
	}
	switch {
	case stored.IsUnsent() && next.Stage == schedule.Absent:
		newest := max(stored.NoteTime, f.newestCancelled())
		return scheduledFacts{{Key: schedule.CancelledKey, Value: fmt.Sprint(newest)}, entry, reminder}
	case stored.Key() != next.Key(): // A note must never have two entries.
		return scheduledFacts{{Key: stored.Key()}, entry, reminder}
	}
	return scheduledFacts{entry, reminder}
}

// DecideScheduled checks a user's request to schedule, change or cancel a message, and returns the new entry.
func (r *Room) DecideScheduled(person *Person, stored schedule.Entry, req schedule.Request) (schedule.Entry, error) {
	if err := r.facts.Allowed(person, ActSet); err != nil {
		return stored, err
	}
	next, err := stored.Change(req, r.facts.newestCancelled())
	isNew := stored.Stage == schedule.Absent && next.Stage != schedule.Absent
	switch {
	case err != nil:
		return stored, &comms.Error{Code: comms.CodeConflict, Message: err.Error()}
	case isNew && r.facts.countUnsent() >= schedule.Max:
		return stored, errTooManyScheduled
	case !r.allowSettingChange(person, req.Now):
		return stored, errTooManyFacts
	}
	return next, r.facts.checkSpace(comms.Fact{Key: next.Key(), Value: next.Value()})
}

// rejectScheduledReminder returns an error if fact changes the reminder of a message that will still be posted. The user
// would expect that change to postpone or cancel the message.
func (f *Facts) rejectScheduledReminder(fact comms.Fact) error {
	if !strings.HasPrefix(fact.Key, later.Prefix) {
		return nil
	}
	seq, _ := strconv.ParseUint(fact.Key[strings.LastIndex(fact.Key, ".")+1:], 10, 64)
	entry := schedule.Find(f.Set, seq)
	if !entry.WillPost() || entry.Reminder(time.Time{}).Key() != fact.Key {
		return nil
	}
	return NotAllowed("this message is scheduled; move or cancel it with /schedule or Send later")
}

func (f *Facts) newestCancelled() int64 {
	return schedule.NewestCancelled(f.Set[schedule.CancelledKey])
}

// countUnsent returns the number of scheduled messages in a personal room.
func (f *Facts) countUnsent() (n int) {
	for key, value := range f.Set {
		if entry, _ := schedule.Parse(key, value); entry.IsUnsent() {
			n++
		}
	}
	return n
}

// QueueForScheduler queues changes of a personal room that the shard makes in its owner's name.
func (r *Room) QueueForScheduler(owner string, changes []*Change) {
	for _, change := range changes {
		rec := roomlog.Record{Kind: roomlog.KindSet, User: owner, ID: schedule.IDPrefix + comms.NewSessionID()}
		r.queue = append(r.queue, queued{from: &Person{User: owner}, message: r.trackPending(rec), change: change})
	}
}

var errOtherAttempt = &comms.Error{Code: comms.CodeNotReady, Message: "another attempt may have posted the message", Retry: 200}

// PostScheduled queues a message whose author need not be in the room, unless the room has a message with its ID. The
// caller has searched the log for that ID up to the sequence searched. check runs when the message is numbered, and can
// reject it. answer receives nil once the message is stored, and an error with CodeTooMany while a rate limit delays it.
func (r *Room) PostScheduled(
	person *Person, rec roomlog.Record, searched uint64, now time.Time, check func() error, answer func(error),
) {
	known := r.dedup.byID[messageID{rec.User, rec.ID}]
	switch {
	case known != nil && known.Record.Seq != 0:
		answer(nil)
		return
	case known != nil, searched < r.dedup.completeAfter:
		answer(errOtherAttempt)
		return
	}
	q := queued{from: person, message: r.trackPending(rec)}
	decide := func(*roomlog.Record) (bool, error) {
		err := cmp.Or(check(), r.facts.AllowedToSend(person), r.checkHere(&q, now.UnixMilli()))
		if err != nil {
			return false, err
		}
		isWaiting := len(r.limiter.heldOf(rec.User)) > 0
		if isWaiting || !r.allowMessage(r.limiter.senderOf(rec.User), q.message, clocks.Monotonic(now)) {
			return false, &comms.Error{Code: comms.CodeTooMany, Message: "slow mode or the rate limit delays the message"}
		}
		return true, nil
	}
	q.change = &Change{Decide: decide, Answer: answer}
	r.queue = append(r.queue, q)
}
