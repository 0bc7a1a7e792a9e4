package chat

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// A session cannot take back what it has been given. This file keeps the user's messages and changes in the state until
// they can be transmitted, by the table in state/pending/actions.go.

const (
	// settingTimeout limits moderation and settings from their transmission. Changes of messages have no limit.
	settingTimeout = 30 * time.Second

	// staleAfter is the time offline after which moderation and settings need the user's confirmation.
	staleAfter = time.Minute

	// FinishTimeout limits how long quitting waits for the user's last actions.
	FinishTimeout = 5 * time.Second
)

const discarded = "the message is discarded"

var (
	// ErrTakenBack ends an action that the user has cancelled or replaced. It is no failure.
	ErrTakenBack = errors.New("taken back")

	errStale = errors.New("you were offline for over a minute, so it needs your confirmation")
)

// Queue transmits a client's messages and actions. Only the event loop may use it.
type Queue struct {
	*core

	jobs     map[*pending.Action]*Job
	revised  map[string]string              // see Revise: the new texts by message ID
	changes  map[*client.Change]func(error) // what follows each change that the session has yet to report
	hasTimer bool
}

func newQueue(c *core) *Queue {
	return &Queue{
		core: c, jobs: map[*pending.Action]*Job{}, revised: map[string]string{}, changes: map[*client.Change]func(error){},
	}
}

// Job is the work of an action.
type Job struct {
	Run     func(context.Context) error // runs in the background
	Then    func(error)                 // runs in the event loop, once the state shows the result
	Timeout time.Duration               // for an action that expires, if it needs more than settingTimeout

	cancel               context.CancelFunc // nil until the action is transmitted
	steppedAt, reachedAt time.Time          // when the queue last visited the job, and when its room was last reachable then
}

// fail applies the failure of a message that the queue rejects itself.
func (q *Queue) fail(e client.SendFailed) { *q.st = q.st.Apply(e) }

// wallTime is the current time by a clock that continues while the computer sleeps.
func wallTime() time.Time { return time.Now().Round(0) }

// Add queues an action.
func (q *Queue) Add(a *pending.Action, job Job) {
	job.steppedAt, job.reachedAt = wallTime(), wallTime()
	earlier := q.st.Pending.Actions()
	*q.st, q.jobs[a] = q.st.WithAction(a), &job
	for _, other := range earlier {
		if a.Supersedes(other) {
			q.end(other, ErrTakenBack)
		}
	}
	q.Step()
}

// Step transmits whatever need not wait any longer. Call it after every event of the session.
func (q *Queue) Step() {
	s := q.session
	if s == nil {
		return
	}
	for _, a := range q.st.Pending.Actions() {
		if job := q.jobs[a]; job != nil { // An earlier one may have ended it.
			q.stepAction(s, a, job)
		}
	}
	for _, r := range q.st.Rooms {
		if len(r.Waiting) > 0 {
			q.submit(r.Name)
		}
	}
	if len(q.jobs) > 0 && !q.hasTimer {
		q.hasTimer = true
		q.effects.After(q.stepInterval(), func() {
			q.hasTimer = false
			q.Step()
		})
	}
}

// stepInterval is short only while a brief wait may end. Each step also redraws the screen.
func (q *Queue) stepInterval() time.Duration {
	isRecent := func(a *pending.Action) bool { return a.Connected < pending.BriefWait && q.st.IsReachable(a.Room) }
	if slices.ContainsFunc(q.st.Pending.Actions(), isRecent) {
		return 100 * time.Millisecond
	}
	return 400 * time.Millisecond
}

func (q *Queue) stepAction(s *client.Session, a *pending.Action, job *Job) {
	now, isReachable := wallTime(), q.st.IsReachable(a.Room)
	isStale := a.Expires() && !q.opts.Unattended && now.Sub(job.reachedAt) > staleAfter
	if isReachable {
		a.Connected += max(0, now.Sub(job.steppedAt))
		job.reachedAt = now
	}
	job.steppedAt = now
	switch {
	case a.Stage == pending.Transmitted:
	case isStale:
		q.end(a, errStale)
	case isReachable && q.st.Obstacle(a) == "":
		q.transmit(s, a, job)
	}
}

func (q *Queue) transmit(s *client.Session, a *pending.Action, job *Job) {
	timeout := time.Duration(math.MaxInt64)
	if a.Expires() {
		timeout = max(settingTimeout, job.Timeout, q.effects.MinTimeout)
	}
	ctx, cancel := context.WithTimeout(q.effects.Ctx, timeout)
	a.Stage, job.cancel = pending.Transmitted, cancel
	end := func(err error) {
		q.end(a, err)
		q.Step()
	}
	if a.Fact == (comms.Fact{}) { // No later line depends on its records.
		q.effects.Go(func() { // The action outlasts the Task of its line.
			err := job.Run(ctx)
			q.effects.Deliver(func() { end(err) })
		})
		return
	}
	change := s.NewChange(a.Room)
	q.changes[change] = end
	q.effects.Go(func() { change.Apply(ctx, job.Run) })
}

// end ends an action, unless it has ended already. After a failed removal, the text that has waited for it fails too.
func (q *Queue) end(a *pending.Action, err error) {
	job := q.jobs[a]
	if job == nil || q.effects.Ctx.Err() != nil { // At the exit, the action is saved instead.
		return
	}
	delete(q.jobs, a)
	if job.cancel != nil {
		job.cancel()
	}
	later := q.st.Pending.Actions()[slices.Index(q.st.Pending.Actions(), a)+1:]
	hasLaterChange := slices.ContainsFunc(later, func(other *pending.Action) bool { return other.Room == a.Room && other.Key == a.Key })
	if hasLaterChange && refusal.Code(err) == comms.CodeEditConflict { // The user's next edit may be stored already.
		err = ErrTakenBack
	}
	if err != nil && a.Kind == pending.ActionRemoval {
		for _, failure := range q.st.Withheld(a) {
			q.fail(failure)
		}
		for _, other := range later {
			if other.Room == a.Room && other.HasText() {
				q.end(other, state.ErrNotRemoved)
			}
		}
	}
	job.Then(err) // It may post the records of an upload, for which later actions then wait instead.
	q.st.Pending.EndAction(a)
}

// dropEdits ends the edits that wait in this client or for a connection, without calling Job.Then.
func (q *Queue) dropEdits() {
	for a, job := range q.jobs {
		isOnItsWay := a.Stage == pending.Transmitted && q.st.IsReachable(a.Room)
		if a.Kind == pending.ActionEdit && !isOnItsWay {
			job.Then = func(error) {}
			q.end(a, nil)
		}
	}
}

// abandon fails the actions of a session that has ended.
func (q *Queue) abandon() {
	for _, a := range q.st.Pending.Actions() {
		q.end(a, client.ErrClosed)
	}
	for change := range q.changes {
		q.endChange(change, client.ErrClosed)
	}
}

// Apply reports whether an event concerns only the queue.
func (q *Queue) Apply(e client.Event) bool {
	switch e := e.(type) {
	case client.SendFailed:
		pause := q.st.SlowModePause(e)
		if pause > 0 {
			*q.st = q.st.PauseForSlowMode(e.Room, pause)
			q.effects.After(pause, func() { q.endPause(e.Room) })
		}
		return pause > 0
	case client.Message:
		q.reviseCopy(e)
	case client.Changed:
		q.endChange(e.Change, e.Err)
		return true
	}
	return false
}

func (q *Queue) endPause(room string) {
	if q.st.Room(room) != nil {
		*q.st = q.st.Update(room, func(r *state.Room) { r.Slow.IsPaused = false })
		q.Step()
	}
}

// submit passes a room's records to the session, as far as they need not wait.
func (q *Queue) submit(room string) {
	r := q.st.Room(room)
	for _, failure := range r.ExcessInSlowMode() {
		q.fail(failure)
	}
	for _, l := range r.Unposted() {
		if r.Slow.IsPaused || !q.st.MayTransmit(room, l.ID) {
			return
		}
		q.post(room, l, r.Slow.Every != 0 && l.IsLocal && l.Kind == comms.KindMessage)
	}
}

func (q *Queue) post(room string, l state.Line, noWait bool) {
	p := l.Pending(room)
	p.NoWait, p.IsNew = noWait, l.IsNew
	if l.IsNew {
		p.Seen = q.st.Room(room).Last
	}
	*q.st = q.st.Submitted(p)
	if _, err := q.postRecord(p); err != nil {
		q.fail(client.SendFailed{Room: room, ID: l.ID, Err: err})
	}
}

// HandOver gives the messages that wait for slow mode to the room's shard, which posts them after the user has gone.
func (q *Queue) HandOver(room string) {
	s, r := q.session, q.st.Room(room)
	if s == nil || r == nil {
		return
	}
	for _, a := range q.st.Pending.ActionsIn(room) {
		a.Connected = pending.BriefWait
	}
	for _, l := range r.Unposted() {
		if l.HasChange || !q.st.MayTransmit(room, l.ID) {
			return
		}
		q.post(room, l, false)
	}
}

// Revise takes back a message or an upload of a room, and returns the confirmation.
func (q *Queue) Revise(room string, change pending.Revision) (notice string, err error) {
	if a := change.Action; a != nil {
		q.end(a, ErrTakenBack)
		if a.Kind == pending.ActionScheduling {
			return discarded + ", and was not scheduled", nil
		}
		return "the upload is cancelled", nil
	}
	if *q.st, err = q.st.Revise(room, change); err != nil {
		return "", err
	}
	q.revised[state.MessageID(change.ID)] = change.Text
	q.effects.After(0, q.Step) // Not at once, because another change may be waiting for the message.
	if change.Text == "" {
		return discarded + ", and was not posted", nil
	}
	return "", nil
}

// reviseCopy repeats a revision if the old message is posted after all. A second SSH session restores the first one's
// saved outbox, and sends it.
func (q *Queue) reviseCopy(m client.Message) {
	id := state.MessageID(m.ID)
	text, isRevised := q.revised[id]
	part, _ := comms.FindPart(m.ID)
	if !isRevised || m.User != q.st.User || part.Number < part.Count {
		return
	}
	delete(q.revised, id)
	// The copy also counts as the acknowledgement of the revised message, if that is in flight under the same ID.
	mayBeCopy := !m.Mine || part.Count == 0
	if s := q.session; mayBeCopy && (state.Line{Record: m.Record}).Text() != text {
		*q.st = q.st.WithoutWaiting(m.Room, id) // A shard rejects another text under the same ID.
		fact := comms.ChangeOf(m.Seq, text)
		q.Add(stateAt(*q.st, m.Room, 0).NewAction(m.Room, fact, commandFor(fact)), Job{
			Run:  func(ctx context.Context) error { return s.Rewrite(ctx, m.Room, m.Seq, text) },
			Then: func(error) {}, // After a failure, the room displays the old message.
		})
	}
}
