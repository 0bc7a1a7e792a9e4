package room

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/shard/roomlog"
)

// Each user may send a burst of messages to a room, and then continues at a steady rate; see Limits.MessageRate. Records
// that arrive faster are held, and queued later in order. They are not rejected, so clients need not resend them. The
// shard keeps reading the connection, for its other rooms, until its limit on uncommitted bytes is reached.

// rateLimiter holds a room's rate limit state.
type rateLimiter struct {
	senders map[string]*senderLimit // recent senders, by username
	holding []*senderLimit          // senders with records that the rate limit is delaying
	botLoop botLoop
}

// senderLimit is one user's rate limit state in one room, across all connections.
type senderLimit struct {
	user     string
	messages ratelimit.Bucket // limits messages and topics
	facts    ratelimit.Bucket // limits changes of the room's settings
	held     []queued         // records delayed by the rate limit, oldest first; they count towards the user's uncommitted bytes
}

// botLoop detects two users who reply only to each other, as two bots may do forever. Both are then throttled until a
// third user posts, or until neither posts for botLoopTimeout.
type botLoop struct {
	last, other *senderLimit // the last two distinct senders
	at          int64        // time of the last message, in monotonic nanoseconds
	turns       int          // how many times in a row the two senders have alternated
	throttled   bool         // the two senders are being throttled
}

const (
	// botLoopTurns is how many times two users must alternate, each time within botLoopGap, before they are
	// throttled.
	botLoopTurns = 1000
	botLoopGap   = time.Second
	// botLoopTimeout is how long both users must be silent for the throttling to end.
	botLoopTimeout = 10 * time.Second
)

// botLoopRate is the rate limit for each user in a detected bot loop.
var botLoopRate = ratelimit.Limit{Burst: 1, Every: botLoopGap}

// factRate limits how fast one user may change a room's settings. Each change is a separate commit, during which the
// partition stores nothing else.
var factRate = ratelimit.Limit{Burst: 1000, Every: time.Second}

// errTooManyFacts rejects a change of settings that exceeds factRate.
var errTooManyFacts = &comms.Error{
	Code: comms.CodeTooMany, Retry: factRate.Every.Milliseconds(),
	Message: "you have reached the limit of 1000 changes to this room's settings; wait a second before each further change",
}

// throttles reports whether a sender is part of a detected bot loop.
func (d *botLoop) throttles(sender *senderLimit) bool {
	return d.throttled && (sender == d.last || sender == d.other)
}

// observe records a message from a sender. It reports whether this message completes a bot loop, so that the two
// senders are throttled from now on.
func (d *botLoop) observe(sender *senderLimit, now int64) (begins bool) {
	silence := time.Duration(now - d.at)
	d.at = now
	switch {
	case sender != d.last && sender != d.other: // A third user ends the loop.
		*d = botLoop{last: sender, other: d.last, at: now}
	case silence > botLoopTimeout:
		d.turns, d.throttled = 0, false
	case d.throttled:
	case sender == d.last || silence > botLoopGap:
		d.turns = 0
	default:
		d.turns++
		begins = d.turns == botLoopTurns
		d.throttled = begins
	}
	if sender == d.other {
		d.last, d.other = d.other, d.last
	}
	return begins
}

// delayIfThrottled delays a record if its sender has exceeded the rate limit. Otherwise the caller queues it. now is in Unix
// nanoseconds.
func (r *Room) delayIfThrottled(q *queued, seat *seat, now int64) (held bool) {
	if r.limits.MessageRate.Every == 0 && len(r.limiter.holding) == 0 && r.slowModeRate(q.from.User).Every == 0 {
		return false
	}
	sender := seat.sender
	if sender == nil {
		sender = r.limiter.senderOf(q.from.User)
		seat.sender = sender
	}
	if len(sender.held) == 0 {
		if r.allowMessage(sender, q.message, now) {
			return false
		}
		r.limiter.holding = append(r.limiter.holding, sender)
	}
	sender.held = append(sender.held, *q)
	return true
}

// Throttled returns up to limit users who are being rate limited, longest-waiting first.
func (r *Room) Throttled(limit int) (users []string) {
	for _, sender := range r.limiter.holding[:min(limit, len(r.limiter.holding))] {
		users = append(users, sender.user)
	}
	return users
}

// maxHeldInSlowMode is how many of a user's records slow mode may delay at once. Without this limit, twenty pasted
// lines could take ten minutes to be posted, and would appear when nobody expects them.
const maxHeldInSlowMode = 3

// slowModeRate returns a user's rate limit under the room's slow mode. It is zero if slow mode is off, and for owners
// and members.
func (r *Room) slowModeRate(user string) ratelimit.Limit {
	slow := r.facts.Set[comms.FactSlow]
	if role := r.facts.role(user); slow == "" || role == comms.RoleOwner || role == comms.RoleMember {
		return ratelimit.Limit{}
	}
	seconds, _ := strconv.Atoi(slow) // validated by comms.CheckFact
	return ratelimit.Limit{Burst: 1, Every: time.Duration(seconds) * time.Second}
}

// SlowModeInterval returns the time that slow mode requires between a user's messages, or 0.
func (r *Room) SlowModeInterval(user string) time.Duration { return r.slowModeRate(user).Every }

// checkSlowMode rejects a record if the room is in slow mode and is already delaying maxHeldInSlowMode records from its
// author. With noWait, it rejects any record that slow mode would delay.
func (r *Room) checkSlowMode(rec *roomlog.Record, noWait bool, now int64) error {
	held := len(r.limiter.heldOf(rec.User))
	if held < maxHeldInSlowMode && !noWait {
		return nil
	}
	slow := r.slowModeRate(rec.User)
	if slow.Every == 0 || r.isContinuation(rec) {
		return nil
	}
	if noWait {
		wait := r.limiter.senderOf(rec.User).messages.Wait(&slow, now) + time.Duration(held)*slow.Every
		if wait == 0 {
			return nil
		}
		why := "slow mode allows one message every " + r.facts.Set[comms.FactSlow] + " s in " + Label(r.Name()) + "; try again later"
		return &comms.Error{Code: comms.CodeTooMany, Message: why, Retry: wait.Milliseconds() + 1}
	}
	return NotAllowed("slow mode allows one message every " + r.facts.Set[comms.FactSlow] + " s in " + Label(r.Name()) + "; " + strconv.Itoa(maxHeldInSlowMode) + " of your messages are already waiting to be posted, so try again later")
}

// isContinuation reports whether a record is a later part of a multipart message whose previous part the room has
// seen. Slow mode counts all parts as one message.
func (r *Room) isContinuation(rec *roomlog.Record) bool {
	part, ok := comms.FindPart(rec.ID)
	part.Number--
	return ok && part.Number > 0 && r.dedup.byID[messageID{rec.User, part.ID()}] != nil
}

// senderOf returns a user's rate limit state, creating it if necessary.
func (t *rateLimiter) senderOf(user string) *senderLimit {
	sender := t.senders[user]
	if sender == nil {
		sender = &senderLimit{user: user}
		if t.senders == nil {
			t.senders = map[string]*senderLimit{}
		}
		t.senders[user] = sender
	}
	return sender
}

// allowMessage reports whether the sender's next record may be queued now, and if so counts it against the limit.
func (r *Room) allowMessage(sender *senderLimit, next *Message, now int64) bool {
	limit := &r.limits.MessageRate
	if r.limiter.botLoop.throttles(sender) {
		limit = &botLoopRate
	}
	if slow := r.slowModeRate(sender.user); slow.Every != 0 {
		if r.isContinuation(&next.Record) || next.continuesFile() {
			return true
		}
		limit = &slow
	}
	if !sender.messages.Take(limit, now) {
		return false
	}
	if r.limiter.botLoop.observe(sender, now) {
		r.reportBotLoop(now)
	}
	return true
}

// allowSettingChange reports whether a person may change another setting now, and if so counts it against the limit.
func (r *Room) allowSettingChange(person *Person, now time.Time) bool {
	if r.limits.MessageRate.Every == 0 || person.Operator {
		return true
	}
	return r.limiter.senderOf(person.User).facts.Take(&factRate, clocks.Monotonic(now))
}

// ReleaseThrottled queues the delayed records that the rate limit now allows, or all of them if all is true. It rejects
// a record if forbidden returns an error for its sender.
func (r *Room) ReleaseThrottled(effects *Effects, now time.Time, all bool, forbidden func(*Person) error) {
	if len(r.limiter.holding) == 0 {
		return
	}
	for _, sender := range r.limiter.holding {
		n := 0
		for n < len(sender.held) && (all || r.allowMessage(sender, sender.held[n].message, clocks.Monotonic(now))) {
			n++
		}
		for _, q := range sender.held[:n] {
			if err := forbidden(q.from); err != nil {
				r.reject(effects, &q, err)
				continue
			}
			q.accepted = clocks.Monotonic(now)
			r.queue = append(r.queue, q)
		}
		sender.held = slices.Delete(sender.held, 0, n)
	}
	r.limiter.pruneHolding()
}

// pruneSenders deletes the rate limit state of users who have left the room, once their limits have recovered.
func (r *Room) pruneSenders(now time.Time) {
	for user, sender := range r.limiter.senders {
		isIdle := sender.messages.Idle(clocks.Monotonic(now)) && sender.facts.Idle(clocks.Monotonic(now))
		if len(sender.held) == 0 && isIdle && r.presence.users[user].seats == 0 {
			delete(r.limiter.senders, user)
		}
	}
}

// reportBotLoop queues a message that tells the room which two users are throttled. The message mentions the room's
// owners.
func (r *Room) reportBotLoop(now int64) {
	names := []string{r.limiter.botLoop.last.user, r.limiter.botLoop.other.user}
	slices.Sort(names)
	words := strings.Join(names, " and ") + " are replying only to each other, so each is limited to one message per second until another user posts here."
	if owners := r.facts.someOwners(); len(owners) > 0 {
		words += " @" + strings.Join(owners, ", @") + ": banning " + names[0] + " would stop this loop."
	}
	notice := r.trackPending(roomlog.Record{Kind: roomlog.KindMessage, User: comms.NoticeUser, ID: "duet-" + strconv.FormatInt(now, 36), Content: words})
	r.queue = append(r.queue, queued{from: &Person{User: comms.NoticeUser, Operator: true}, message: notice}) // No session waits for a response.
}

// heldOf returns the user's records that the rate limit is delaying.
func (t *rateLimiter) heldOf(user string) []queued {
	if sender := t.senders[user]; sender != nil {
		return sender.held
	}
	return nil
}

// pruneHolding removes the senders that no longer have delayed records from t.holding.
func (t *rateLimiter) pruneHolding() {
	t.holding = slices.DeleteFunc(t.holding, func(sender *senderLimit) bool {
		if len(sender.held) > 0 {
			return false
		}
		sender.held = nil // Release the memory, which is unlikely to be needed soon.
		return true
	})
}
