package faulttest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/comms"
)

// LoadOptions configures the load. Zero fields get the stated defaults.
type LoadOptions struct {
	Rooms      int           // number of ordinary rooms; default 40
	Writers    int           // writers per room; default 3
	Readers    int           // readers per room, alternately using the SDK and the raw protocol; default 2
	HotWriters int           // writers in the busiest room; default 20
	Every      time.Duration // interval between messages in a room; default 150 ms
	Grace      time.Duration // final wait for acknowledgements; default 20 s
	Guests     bool          // start only guests; the test calls startAccountUsers later
}

func (o *LoadOptions) setDefaults() {
	for _, f := range []struct {
		value     *int
		otherwise int
	}{{&o.Rooms, 40}, {&o.Writers, 3}, {&o.Readers, 2}, {&o.HotWriters, 20}} {
		if *f.value == 0 {
			*f.value = f.otherwise
		}
	}
	if o.Every == 0 {
		o.Every = 150 * time.Millisecond
	}
	if o.Grace == 0 {
		o.Grace = 20 * time.Second
	}
}

// Load simulates the users of a run.
type Load struct {
	opts    LoadOptions
	routers []string
	history *checker.History
	rand    *rand.Rand
	logf    func(format string, args ...any)

	creator           *client.Session // creates rooms
	writers, readers  sync.WaitGroup  // goroutines that stop with writeCtx and readCtx
	stopWriters       context.CancelFunc
	stopReaders       context.CancelFunc
	writeCtx, readCtx context.Context
	// senders, listeners and rawReaders are the simulated users in the rooms that Load.Rooms lists.
	senders     []*simuser.Person
	listeners   []*simuser.Person
	rawReaders  []*rawReader
	restart     map[string]bool // names of the senders that restart periodically
	editor      *editor
	accessTests []*accessTest

	mu     sync.Mutex
	quiet  []string // rooms that were written to only once
	probes int
	errs   []error
}

func newLoad(opts LoadOptions, routers []string, history *checker.History, seed uint64, logf func(string, ...any)) *Load {
	opts.setDefaults()
	l := &Load{
		opts: opts, routers: routers, history: history, rand: rand.New(rand.NewPCG(seed, 1)), logf: logf, restart: map[string]bool{},
	}
	l.editor = newEditor(l, seed)
	return l
}

// HotRoom returns the name of the room with the most writers.
func (l *Load) HotRoom() string { return "hot" }

// Rooms lists the rooms with traffic.
func (l *Load) Rooms() []string {
	names := []string{l.HotRoom()}
	for i := range l.opts.Rooms {
		names = append(names, fmt.Sprintf("room-%d", i))
	}
	if l.opts.Guests {
		return names
	}
	return append(names, retentionRoom)
}

// start joins all users to their rooms, writers first and then readers. It returns once the writers are sending.
func (l *Load) start(ctx context.Context) (err error) {
	l.writeCtx, l.stopWriters = context.WithCancel(ctx)
	l.readCtx, l.stopReaders = context.WithCancel(ctx)
	if l.creator, err = l.connect(ctx, "founder"); err != nil {
		return err
	}
	discardEvents(l.creator)
	if !l.opts.Guests {
		if err := l.createRetentionRoom(ctx); err != nil {
			return err
		}
	}
	if err := l.create(ctx, l.Rooms()...); err != nil {
		return err
	}
	var came sync.WaitGroup
	failed := make(chan error, 1000)
	enter := func(run func(context.Context) error) {
		came.Go(func() {
			limited, cancel := context.WithTimeout(ctx, 2*startTimeout)
			defer cancel()
			if err := run(limited); err != nil {
				failed <- err
			}
		})
	}
	var talks []func()
	for i, room := range l.Rooms() {
		for k := range l.writersOf(room) {
			w := l.newUser(fmt.Sprintf("w%d-%d", i, k))
			l.senders = append(l.senders, w)
			rng, restarts := l.rng(), (i*l.opts.Writers+k)%10 == 1
			l.restart[w.Name] = restarts
			enter(func(ctx context.Context) error { return l.joinWithQuietRoom(ctx, w, room) })
			talks = append(talks, func() { l.startWriter(w, room, l.writerSchedule(i, k), rng, restarts) })
		}
	}
	came.Wait()
	for i, room := range l.Rooms() {
		for k := range l.opts.Readers {
			name, rng, n := fmt.Sprintf("r%d-%d", i, k), l.rng(), (i*l.opts.Readers+k)%10
			if k%2 == 1 {
				r := &rawReader{load: l, room: room, user: name, rand: rng, slow: n == 3, reconnectsOften: n == 6}
				l.rawReaders = append(l.rawReaders, r)
				enter(r.start)
				continue
			}
			r := l.addSDKReader(name, room, n == 3, rng)
			enter(func(ctx context.Context) error { return r.Enter(ctx, room) })
			stay := simuser.Stay{Least: time.Second, More: 8 * time.Second}
			if room == retentionRoom { // Keep this reader disconnected for long enough that messages expire meanwhile.
				stay.Away = 5 * retentionPeriod
			}
			if n == 6 || stay.Away > 0 {
				talks = append(talks, func() { l.startReconnecting(r, stay, rng, func() error { return r.Enter(l.readCtx, room) }) })
			}
		}
	}
	came.Wait()
	if !l.opts.Guests {
		if err := l.startAccountUsers(ctx); err != nil {
			return err
		}
	}
	for _, talk := range talks {
		talk()
	}
	select {
	case err := <-failed:
		return err
	default:
		return nil
	}
}

// rng returns a new random source derived from the seed.
func (l *Load) rng() *rand.Rand { return rand.New(rand.NewPCG(l.rand.Uint64(), 2)) }

func (l *Load) newUser(name string) *simuser.Person {
	return &simuser.Person{Name: name, Connect: l.connect, History: l.history}
}

func (l *Load) writersOf(room string) int {
	if room == l.HotRoom() {
		return l.opts.HotWriters
	}
	return l.opts.Writers
}

// writerSchedule returns the send schedule of the k-th writer of the i-th room. Rooms are staggered; otherwise all
// would send at the same instant, and pauses would measure queueing in storage.
func (l *Load) writerSchedule(i, k int) simuser.Schedule {
	n := l.writersOf(l.Rooms()[i])
	every := l.opts.Every * time.Duration(n)
	if i == 0 {
		every /= 4 // the hot room has four times a room's traffic
	}
	return simuser.Schedule{Every: every, Offset: l.opts.Every*time.Duration(i)/time.Duration(l.opts.Rooms+1) + every*time.Duration(k)/time.Duration(n)}
}

// startWriter makes w post to a room until the writers stop. If restarts is set, w also restarts every few seconds and
// resends unacknowledged messages, as a restarted client does.
func (l *Load) startWriter(w *simuser.Person, room string, beat simuser.Schedule, rng *rand.Rand, restarts bool) {
	l.writers.Go(func() { w.PostLoop(l.writeCtx, room, beat, rng) })
	if restarts {
		l.startReconnecting(w, simuser.Stay{Least: time.Second, More: 8 * time.Second}, l.rng(), func() error { return l.joinWithQuietRoom(l.readCtx, w, room) })
	}
}

// startReconnecting makes p disconnect and rejoin repeatedly until the writers stop. A rejoin is retried for as long
// as faults prevent it.
func (l *Load) startReconnecting(p *simuser.Person, stay simuser.Stay, rng *rand.Rand, enter func() error) {
	l.writers.Go(func() {
		p.ReconnectLoop(l.writeCtx, stay, rng, func() error { //nolint:errcheck // fails only when the run ends
			for {
				err := enter()
				if err == nil || l.readCtx.Err() != nil {
					return err
				}
				l.logf("%s comes again: %v", p.Name, err)
			}
		})
	})
}

// joinWithQuietRoom joins w to room and to a new room, to which w posts once and which then stays idle. This imitates
// real users, who are in several rooms at once.
func (l *Load) joinWithQuietRoom(ctx context.Context, w *simuser.Person, room string) error {
	quiet, err := l.createQuietRoom(ctx, "q-"+w.Name)
	if err != nil {
		return err
	}
	if err := w.Enter(ctx, room, quiet); err != nil {
		return err
	}
	w.Post(quiet, "here is "+w.Name, 0)
	return nil
}

// create creates rooms. An existing room is not an error, because an earlier response may have been lost.
func (l *Load) create(ctx context.Context, names ...string) error {
	for _, name := range names {
		if err := createRoom(ctx, l.creator, name); err != nil {
			return err
		}
	}
	return nil
}

func createRoom(ctx context.Context, s *client.Session, name string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err := s.Create(ctx, name, "")
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code == comms.CodeRoomExists {
		return nil
	}
	if err != nil {
		return fmt.Errorf("create #%s: %w", name, err)
	}
	return nil
}

// finishWriting stops the writers and disconnects them once their messages are acknowledged or opts.Grace has passed.
func (l *Load) finishWriting() {
	l.stopWriters()
	l.writers.Wait()
	over, cancel := context.WithTimeout(l.readCtx, l.opts.Grace)
	defer cancel()
	for _, w := range l.senders {
		for w.Unanswered() > 0 && simuser.Pause(over, 5*time.Millisecond) {
		}
		if n := w.Unanswered(); n > 0 {
			l.fail("I12 converges: %d messages of %s have no outcome after %s without a fault", n, w.Name, l.opts.Grace)
		}
		w.GiveUp()
		w.Leave()
	}
}

// stop stops the rest of the load.
func (l *Load) stop() {
	l.stopReaders()
	l.readers.Wait()
	if l.creator != nil {
		l.creator.Close()
	}
	for _, p := range slices.Concat(l.senders, l.listeners) {
		p.Leave()
		if err := p.Err(); err != nil {
			l.fail("%w", err)
		}
	}
}

// connect logs a user in at a random router.
func (l *Load) connect(ctx context.Context, user string) (*client.Session, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	routers := slices.Clone(l.routers)
	rand.Shuffle(len(routers), func(i, j int) { routers[i], routers[j] = routers[j], routers[i] })
	return client.Connect(ctx, client.Options{Routers: routers, User: user})
}
