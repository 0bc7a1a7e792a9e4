package stress

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"positivity-exchange/cmd/internal/load/checker"
)

// maxFaults is how many verification failures are kept as text.
const maxFaults = 10

// engine is the state of a run. One lock guards all of it.
type engine struct {
	dialect  Dialect
	profile  Profile
	numbered bool   // the protocol gives each message a room-wide sequence number
	nonce    string // prefix of this run's message IDs
	start    time.Time
	ctx      context.Context         // ends with the run
	fail     context.CancelCauseFunc // aborts the run after a rejected command or a broken connection
	wg       sync.WaitGroup          // all goroutines of the run

	mu           sync.Mutex
	poller       *poller
	rooms        []*room
	sessions     []*session
	users        int           // number of usernames issued
	senders      []*sender     // all senders, indexed by sender ID
	schedule     []*session    // for fixed-rate sending: the sending sessions, in round-robin order
	turn         int           // index in schedule of the session that sends next
	period       time.Duration // for fixed-rate sending: interval between a session's messages
	pendingJoins int           // joins without an answer yet
	sending      bool          // senders are active
	frame        Frame         // buffer that is reused to decode each received frame
	scratch      []byte        // buffer that is reused to build each outgoing message

	tally       checker.Tally           // message counts since the start of the run
	violations  []string                // the first verification failures
	recording   bool                    // whether delivery and acknowledgement latencies are being recorded
	latencies   *hdrhistogram.Histogram // latency from a message's scheduled send time to each delivery
	ackTimes    *hdrhistogram.Histogram // latency from a message's scheduled send time to its acknowledgement
	joinTimes   *hdrhistogram.Histogram // time from a session's login until it has joined all its rooms
	probeTimes  *hdrhistogram.Histogram // time a probe client needs to connect, join and have a message acknowledged
	statusTimes *hdrhistogram.Histogram // latency of the probes' status requests

	waits   []*wait
	recheck bool // a condition in waits may have become true while sending
}

// wait is a pending call of await.
type wait struct {
	condition func() bool
	done      chan struct{} // closed once condition was true
}

func newEngine(ctx context.Context, d Dialect, p Profile, nonce string) *engine {
	e := &engine{
		dialect: d, profile: p, numbered: d.Numbered(), nonce: nonce, start: time.Now(),
		latencies: histogram(), ackTimes: histogram(), joinTimes: histogram(), probeTimes: histogram(), statusTimes: histogram(),
	}
	e.ctx, e.fail = context.WithCancelCause(ctx)
	prefix := p.Prefix
	if prefix == "" {
		prefix = "stress"
	}
	for i := range p.Rooms {
		r := &room{Room: Room{Name: fmt.Sprintf("%s-%d", prefix, i), Index: i}}
		e.rooms = append(e.rooms, r)
	}
	return e
}

// histogram returns a new histogram of durations in microseconds.
func histogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, int64(10*time.Minute/time.Microsecond), 3)
}

// record adds a time to a histogram.
func record(h *hdrhistogram.Histogram, d time.Duration) {
	h.RecordValue(int64(d / time.Microsecond)) //nolint:errcheck // values above ten minutes are not counted
}

// resetTimes resets all histograms except joinTimes.
func (e *engine) resetTimes() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, h := range []*hdrhistogram.Histogram{e.latencies, e.ackTimes, e.probeTimes, e.statusTimes} {
		h.Reset()
	}
}

// recordUnacked records the current age of every unacknowledged message. Otherwise a server that never responds would
// show no high latencies.
func (e *engine) recordUnacked() {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.now()
	for _, sp := range e.senders {
		for _, due := range sp.times[sp.acked:] {
			record(e.ackTimes, now-due)
		}
	}
}

// now is the time since the run began.
func (e *engine) now() time.Duration { return time.Since(e.start) }

// recordViolation records a verification failure. The run continues, so that all failures are counted. The caller holds
// e.mu.
func (e *engine) recordViolation(err error) {
	if len(e.violations) < maxFaults {
		e.violations = append(e.violations, err.Error())
	}
}

// checkWaits wakes the pending calls of await whose condition is now true. The caller holds e.mu.
func (e *engine) checkWaits() {
	kept := e.waits[:0]
	for _, w := range e.waits {
		if w.condition() {
			close(w.done)
		} else {
			kept = append(kept, w)
		}
	}
	clear(e.waits[len(kept):])
	e.waits = kept
}

// await blocks until condition, which is called with e.mu held, returns true. If ctx ends
// before, await returns its cause.
func (e *engine) await(ctx context.Context, condition func() bool) error {
	w := &wait{condition, make(chan struct{})}
	e.mu.Lock()
	e.waits = append(e.waits, w)
	e.checkWaits()
	e.mu.Unlock()
	select {
	case <-w.done:
		return nil
	case <-ctx.Done():
	}
	e.mu.Lock()
	e.waits = slices.DeleteFunc(e.waits, func(other *wait) bool { return other == w })
	e.mu.Unlock()
	return context.Cause(ctx)
}

// sendNext sends a sender's next message. Its latency counts from due. The caller holds e.mu and flushes the link.
func (e *engine) sendNext(sp *sender, due time.Duration) {
	if e.profile.Messages > 0 && e.tally.Sent >= int64(e.profile.Messages) || sp.sent == maxNumber {
		e.sending = false
		return
	}
	sp.sent++
	e.tally.Sent++
	sp.times = append(sp.times, due)
	from := len(e.nonce) + 1
	e.scratch = append(append(e.scratch[:0], e.nonce...), '.')
	e.scratch = appendContent(e.scratch, sp.id, sp.sent, e.profile.Size)
	l := sp.subscription.link
	l.out = e.dialect.AppendSend(l.out, &sp.subscription.room.Room, e.scratch[:from+headSize], e.scratch[from:])
}

// startSending starts the senders of all sessions. With fixed-rate sending, their first messages are spread evenly over
// one send interval.
func (e *engine) startSending() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sending = true
	if err := e.poller.delayAcks(); err != nil {
		e.fail(err)
	}
	var senders []*session
	for _, s := range e.sessions {
		if len(s.senders) > 0 {
			senders = append(senders, s)
		}
	}
	e.period = e.profile.Every
	if e.profile.Rate > 0 {
		e.period = time.Duration(float64(len(senders)) / e.profile.Rate * float64(time.Second))
	}
	for i, s := range senders {
		e.startSession(s, e.period*time.Duration(i)/time.Duration(len(senders)))
	}
}

// startSession starts the senders of a session. With fixed-rate sending, the session's first message is due after the
// given delay, and not before any message that is already scheduled.
func (e *engine) startSession(s *session, after time.Duration) {
	now := e.now()
	if e.profile.openLoop() {
		s.due = now + after
		e.schedule = slices.Insert(e.schedule, e.turn, s)
		e.turn++
		return
	}
	for _, sp := range s.senders {
		for range e.profile.Window {
			e.sendNext(sp, now)
		}
		sp.subscription.link.flush()
	}
}

// schedulePollInterval is the longest time between checks of the schedule. A new session may become due before the
// time that sendDue would otherwise return.
const schedulePollInterval = 50 * time.Millisecond

// sendDue sends the messages that are due under fixed-rate (open-loop) sending, and returns when to call it again. The
// caller holds e.mu. A session sends to its rooms in turn.
func (e *engine) sendDue() (again time.Duration) {
	for e.sending && len(e.schedule) > 0 {
		e.turn %= len(e.schedule)
		s := e.schedule[e.turn]
		if now := e.now(); s.due > now {
			return min(now+schedulePollInterval, s.due)
		}
		sp := s.senders[s.sent%len(s.senders)]
		e.sendNext(sp, s.due)
		sp.subscription.link.flush()
		s.due += e.period
		s.sent++
		e.turn++
	}
	return e.now() + schedulePollInterval
}

// stopSending stops all senders.
func (e *engine) stopSending() {
	e.mu.Lock()
	e.sending = false
	e.mu.Unlock()
}

// isIDFromThisRun reports whether a message ID belongs to this run.
func (e *engine) isIDFromThisRun(id []byte) bool {
	return len(id) == len(e.nonce)+1+headSize && strings.HasPrefix(string(id), e.nonce) && id[len(e.nonce)] == '.'
}
