package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/dnd"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
	"positivity-exchange/shard/stored"
)

const (
	// maxAge is how old a message may be when it is notified. It exceeds the longest pause that a push server can demand.
	maxAge = 48 * time.Hour
	// maxNotices is the number of a room's messages after which a notification stands for all later ones too.
	maxNotices = 100
	// maxUnsaved is how many records without a notice are examined before that is stored, which bounds the work after a
	// restart.
	maxUnsaved = 1000

	readTimeout = 10 * time.Second // for one step that waits for storage
	// The pause after a failure is a quarter of the time for which the checks have been failing, within these limits.
	minRetryDelay, maxRetryDelay = 10 * time.Second, 5 * time.Minute
)

// check is one attempt to notify a recipient. Its steps are read, send, save and finish.
type check struct {
	*Checker
	recipient *recipient

	account   account
	isCached  bool // account was read by an earlier check
	silence   dnd.Settings
	isClaimed bool
	activeAt  int64 // set by claim

	examined  []*examination // without those that have failed
	reminders []reminder
	result    *Result   // nil if nothing was sent
	againAt   time.Time // when postponed notices are due; zero if there are none
	err       error     // the first failure, other than the Outlet's
}

// examination is what a check has found in one room.
type examination struct {
	room *watchedRoom
	position
	notices   []Notice
	mustSave  bool // a later shard must not, or should not, examine these records again
	isHandled bool // the notices are sent, or there are none
}

func (k *check) fail(err error) { k.err = cmp.Or(k.err, err) }

// read finds the notices. A room that fails does not hold up the others.
func (k *check) read(ctx context.Context) {
	r := k.recipient
	reading, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if err := k.loadAccount(reading); err != nil {
		k.fail(err)
		return
	}
	facts := k.account.facts
	k.silence = dnd.Parse(facts[comms.FactPause], facts[comms.FactQuiet], facts[comms.FactTimeZone])
	r.progress = r.progress.with(parseProgress(facts[roomlog.FactNotified+r.outlet]))
	if !r.skipsReminders {
		k.fail(k.readReminders(reading))
	}
	for _, e := range k.changedRooms(r, k.account.rooms) {
		if err := k.examine(ctx, e); err != nil {
			k.fail(err)
			continue
		}
		e.isHandled = len(e.notices) == 0
		k.examined = append(k.examined, e)
	}
	if errors.Is(k.err, errOutdated) {
		k.examined, k.reminders, k.err, k.againAt = nil, nil, nil, time.Now()
	}
}

// errOutdated means that a check has used settings that have changed, and must start again.
var errOutdated = errors.New("the user's settings have changed")

// loadAccount sets k.account, from the recipient's copy if no change is known.
func (k *check) loadAccount(ctx context.Context) error {
	r := k.recipient
	k.isCached = k.setAccountCurrent(true)
	if !k.isCached {
		facts, err := k.readFacts(ctx)
		if err != nil {
			k.setAccountCurrent(false)
			return err
		}
		r.account = parseAccount(facts)
	}
	k.account = r.account
	return nil
}

func (k *check) setAccountCurrent(is bool) (was bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	was, k.recipient.isAccountCurrent = k.recipient.isAccountCurrent, is
	return was
}

// readFacts returns the values of the user's personal room, without the drafts.
func (k *check) readFacts(ctx context.Context) (map[string]string, error) {
	personal, err := stored.Facts(ctx, k.opts.Log, comms.PersonalRoom(k.recipient.user))
	facts := maps.Clone(personal.Set)
	delete(facts, comms.FactVisit)
	return facts, err
}

// examine finds the notices in a room, and advances e.seq to the room's end.
func (k *check) examine(ctx context.Context, e *examination) error {
	name, since := e.room.name, time.Now().Add(-maxAge).UnixMilli()
	saved := k.recipient.progress[name].seq
	e.seq = max(e.seq, saved)
	var last end
	err := k.unlessFailing(e.room, func() (err error) {
		last, err = k.endOf(ctx, e.room)
		return err
	})
	unread := k.account.unread(name)
	hasNews := last.time >= since && unread.Overlaps(e.seq+1, last.seq) && e.seq < last.seq
	mayBeCut := e.seq > last.seq && last.seq > 0 // Only the room's shard can tell whether storage has lost records.
	if err != nil || !hasNews && !mayBeCut {
		return err
	}
	request := comms.FindUnread{User: k.recipient.user, Room: name, Since: since, Settings: k.account.settingsFor(name)}
	for {
		request.After = e.seq
		var page comms.RoomUnread
		err := k.unlessFailing(e.room, func() (err error) {
			owner := func() string {
				shard, _ := k.opts.Gossip.Table().Owner(membership.Partition(name))
				return shard.Client
			}
			page, err = k.opts.Nodes.FindUnread(ctx, owner, request)
			return err
		})
		if err == nil && len(page.Items) > 0 {
			err = k.addNotices(ctx, e, page.Items)
		}
		if err != nil {
			return err
		}
		e.mustSave = e.mustSave || len(page.Items) > 0 || page.Head < saved || unread.Count(saved+1, page.To) >= maxUnsaved
		e.seq = page.To
		if page.To >= page.Head || len(e.notices) >= maxNotices {
			e.seq = page.Head
			return nil
		}
	}
}

// addNotices adds the items that the user should still be notified of.
func (k *check) addNotices(ctx context.Context, e *examination, items []comms.UnreadItem) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if err := k.claim(ctx); err != nil {
		return err
	}
	level := attention.Level(k.account.facts, e.room.name)
	items = slices.DeleteFunc(items, func(item comms.UnreadItem) bool {
		wasShown := item.Time <= k.activeAt // An active client shows at least a badge.
		return wasShown || !attention.Notifies(item.Reason, level) || k.isWithheld(item.User, item.Time)
	})
	if len(items) == 0 {
		return nil
	}
	notice, mayRead, err := k.noticeIn(ctx, e.room.name)
	if !mayRead {
		return err
	}
	for _, item := range items {
		notice.Seq, notice.By, notice.Time, notice.Reason, notice.Text = item.Message, item.User, item.Time, item.Reason, item.Text
		// The parts of a long message, and an edit that adds a mention, are items of the same message.
		e.notices = slices.DeleteFunc(e.notices, func(other Notice) bool { return other.Seq == item.Message })
		e.notices = append(e.notices, notice)
	}
	return nil
}

// claim prepares for decisions about notices. Most checks find none, and leave the user's partition closed.
func (k *check) claim(ctx context.Context) (err error) {
	if k.isClaimed {
		return nil
	}
	if k.activeAt, err = k.shard.Claim(ctx, k.recipient.user); err != nil {
		return fmt.Errorf("acquire the personal room: %w", err)
	}
	if k.isCached { // The personal room may have had another owner.
		facts, err := k.readFacts(ctx)
		if err != nil {
			return err
		}
		if !maps.Equal(facts, k.account.facts) {
			k.setAccountCurrent(false)
			return errOutdated
		}
	}
	// The recipient or an author may just have been blocked.
	if err := query.ReadAccounts(ctx, k.opts.Log, membership.Partition(accounts.Room), k.opts.Accounts); err != nil {
		return fmt.Errorf("read accounts: %w", err)
	}
	k.isClaimed = true
	return nil
}

// isWithheld reports whether a notice with this author and time is never sent.
func (k *check) isWithheld(author string, at int64) bool {
	return k.silence.Silences(time.UnixMilli(at)) || k.opts.Accounts.IsBlocked(author)
}

// noticeIn returns what the notices of a room have in common, if the user may read the room.
func (k *check) noticeIn(ctx context.Context, name string) (notice Notice, mayRead bool, err error) {
	user := k.recipient.user
	facts, err := stored.Facts(ctx, k.opts.Log, name)
	if err != nil || !k.shard.MayRead(&facts, user) {
		return notice, false, err
	}
	notice = Notice{User: user, Room: name, Title: facts.Entry().Title}
	if !facts.IsDirect() { // The lack of a title tells a group from a room named "group".
		notice.Title = cmp.Or(notice.Title, comms.RoomTitle(name, user))
	}
	return notice, true, nil
}

// send sends one notification for the reminders, and for all messages once the oldest has waited for the delay.
func (k *check) send(ctx context.Context) {
	var messages []Notice
	for _, e := range k.examined {
		messages = append(messages, e.notices...)
	}
	if len(messages) == 0 && len(k.reminders) == 0 {
		return
	}
	now := time.Now()
	outlets := k.opts.Outlets(k.recipient.user) // claim has read the accounts again.
	at := slices.IndexFunc(outlets, func(o Outlet) bool { return o.ID == k.recipient.outlet })
	if at < 0 { // The recipient is about to be removed, unless the outlet returns.
		k.againAt = now.Add(tick)
		return
	}
	if k.silence.Silences(now) { // The notices arose before the quiet hours began, so they only wait.
		k.againAt = now.Add(maxRetryDelay)
		return
	}
	if k.againAt = k.recipient.progress.pausedUntil(outlets[at].Interval, now); !k.againAt.IsZero() {
		return
	}
	var notices []Notice
	for _, r := range k.reminders {
		notices = append(notices, r.Notice)
	}
	if k.againAt = postponement(messages, outlets[at].Delay, now); k.againAt.IsZero() {
		notices = append(notices, messages...)
	}
	if len(notices) == 0 {
		return
	}
	slices.SortStableFunc(notices, func(a, b Notice) int { return cmp.Compare(a.Time, b.Time) })
	k.result = new(outlets[at].Send(ctx, notices))
	if k.result.Retry {
		return
	}
	if outlets[at].Interval > 0 {
		k.advance(keySent, 0)
	}
	for _, r := range k.reminders {
		k.advance(r.key, r.cursor)
	}
	for _, e := range k.examined {
		e.isHandled = e.isHandled || k.againAt.IsZero()
	}
}

// postponement returns when the oldest message will have waited for delay, or zero if it has. A message from a shard
// whose clock is far ahead does not wait.
func postponement(messages []Notice, delay time.Duration, now time.Time) (until time.Time) {
	for _, m := range messages {
		due := time.UnixMilli(m.Time).Add(delay)
		if !due.After(now) || due.After(now.Add(2*delay)) {
			return time.Time{}
		}
		until = earlier(until, due)
	}
	return until
}

// advance moves a cursor of the recipient's progress, which save then stores.
func (k *check) advance(key string, seq uint64) {
	k.recipient.progress[key] = cursor{seq: seq, at: time.Now().UnixMilli()}
	k.recipient.isUnsaved = true
}

// save stores the recipient's progress if it has changed, and removes the expired progress of former outlets.
func (k *check) save(ctx context.Context) {
	r := k.recipient
	for _, e := range k.examined {
		if e.isHandled && e.mustSave {
			k.advance(e.room.name, e.seq)
		}
	}
	if !r.isUnsaved {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	r.progress.dropExpired(time.Now())
	if err := k.shard.Store(ctx, r.user, comms.Fact{Key: roomlog.FactNotified + r.outlet, Value: r.progress.String()}); err != nil {
		k.fail(fmt.Errorf("store the progress: %w", err))
		return
	}
	r.isUnsaved = false
	for key, value := range k.account.facts {
		id, isProgress := strings.CutPrefix(key, roomlog.FactNotified)
		if !isProgress || id == r.outlet {
			continue
		}
		old := parseProgress(value)
		old.dropExpired(time.Now())
		if len(old) == 0 && !slices.ContainsFunc(k.opts.Outlets(r.user), func(o Outlet) bool { return o.ID == id }) {
			k.fail(k.shard.Store(ctx, r.user, comms.Fact{Key: key}))
		}
	}
}

// finish records the outcome in the recipient, and schedules its next check if anything is left to do.
func (k *check) finish(ctx context.Context) {
	if ctx.Err() != nil {
		return
	}
	if k.err != nil || len(k.examined) > 0 {
		k.outage.Observe(k.err)
	}
	r, now := k.recipient, time.Now()
	hasOutletFailed := k.result != nil && k.result.Retry
	var retryAt time.Time
	if k.err != nil || hasOutletFailed {
		r.failingSince = earlier(r.failingSince, now)
		retryAt = now.Add(min(max(now.Sub(r.failingSince)/4, minRetryDelay), maxRetryDelay))
	} else {
		r.failingSince = time.Time{}
	}

	k.mu.Lock()
	for _, e := range k.examined {
		if e.isHandled && e.room.watchers[r] {
			r.rooms[e.room] = e.position
		}
	}
	r.isChecking = false
	if hasOutletFailed {
		retryAt = cmp.Or(k.result.RetryAt, retryAt)
		r.heldUntil, r.dueAt = retryAt, time.Time{}
	}
	if next := earlier(retryAt, k.againAt); !next.IsZero() {
		k.schedule(r, next)
	}
	failure := ""
	if k.result != nil {
		r.failure = k.result.Failure
		for _, other := range k.recipients[r.user] {
			failure = max(failure, other.failure) // Each change is announced, so the choice must be stable.
		}
	}
	k.mu.Unlock()
	if k.result != nil {
		k.shard.ReportFailure(r.user, failure)
	}
}
