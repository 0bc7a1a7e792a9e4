package jetstreamlog

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/shard/roomlog"
)

const (
	appendFor = 10 * time.Second // Append
	ownerFor  = 3 * time.Second  // Acquire, Release, Register
	readFor   = 2 * time.Second  // reads, and heartbeats
	eraseFor  = 5 * time.Minute  // Erase
	openFor   = 20 * time.Second // the first connection to a server, and then making and checking the streams
	closeFor  = time.Second      // Close waits so long for calls under way, then ends them
)

// Log is the room log in JetStream streams, as one process sees it.
type Log struct {
	nc       *nats.Conn
	js       jetstream.JetStream
	attempts *attempts
	denials  *denials
	replies  *repliesByRequest
	logger   *slog.Logger

	cluster    string // begins the names of streams and subjects
	apiPrefix  string // begins the subjects of JetStream's API
	identity   string
	partitions []*partitionState // by partition
	places     knownPlaces       // of records, to find pages fast
	leaders    leaderChecks      // of the streams' leaders
	calls      *openCalls        // under way
}

var _ roomlog.Log = (*Log)(nil)

// partitionState is what a Log knows of one partition.
type partitionState struct {
	number int
	stream string // that has its records

	filter       string // matches all subjects of the partition: each write's expectation is about it
	ownerSubject string // of the owner record
	takenSubject string // see Acquire
	keepsAll     bool   // the stream was made by the first release, and lets no message be erased

	// mustReach is the stream sequence of our own newest write. Answers of servers that
	// have not got there yet do not count, not even the leader's: one just elected answers
	// before it has caught up.
	mustReach atomic.Uint64

	knownOwner atomic.Pointer[ownerAt] // the owner record as it was read or written last
	unchanged  atomic.Bool             // we own the partition, and no record of it was ever changed: none is stored singly

	tooFullToAcquire atomic.Bool // the last Acquire failed for lack of space
	purgedCreations  sync.Map    // room name to roomlog.Record: see Reclaim

	mu        sync.Mutex        // held for each write; guards what follows
	epoch     uint64            // the ownership under which newestSeq and heads were learnt; 0: they are not known
	newestSeq uint64            // stream sequence of the partition's newest message
	heads     map[string]uint64 // by room: its newest record's sequence, of rooms written to
}

// maxHeads bounds a partition's heads. Those that are dropped are read again when needed.
const maxHeads = 4096

// Open connects, makes the streams that are missing and checks those that are
// there. A process opens a log once and shares it among its members.
func Open(opts Options) (*Log, error) {
	urls, err := opts.fillIn()
	if err != nil {
		return nil, err
	}
	attempts, denials := newAttempts(), &denials{watchers: map[*watcher]bool{}}
	opening, stop := denials.watch(opts.Opening, "")
	defer stop()
	nc, err := connect(urls, opts, attempts.connectionLost, denials.note)
	if err != nil {
		return nil, err
	}
	l := &Log{
		nc: nc, attempts: attempts, denials: denials, logger: opts.Logger, cluster: opts.Cluster, apiPrefix: opts.apiPrefix(), calls: newOpenCalls(),
		places:  knownPlaces{bySubject: map[string][]place{}},
		leaders: leaderChecks{at: map[string]time.Time{}},
	}
	for p := range opts.Partitions {
		base := fmt.Sprintf("%s.%d.", opts.Cluster, p)
		l.partitions = append(l.partitions, &partitionState{number: p, stream: recordsName(opts.Cluster, p%recordStreams), filter: base + ">", ownerSubject: base + "_owner", takenSubject: base + "_taken"})
	}
	if l.replies, err = newReplies(nc); err == nil {
		l.js, err = jetstream.NewWithAPIPrefix(nc, l.apiPrefix)
	}
	if err == nil {
		err = checkServers(nc, urls, opts)
	}
	if err == nil {
		err = l.ensureStreams(opening, opts)
	}
	if err != nil {
		err = cmp.Or(opts.Opening.Err(), explainDenial(opening, err))
		l.calls.cancel()
		nc.Close()
		return nil, fmt.Errorf("room log at %s: %w", Redacted(opts.URL), err)
	}
	return l, nil
}

// Identity names this log for ever.
func (l *Log) Identity() string { return l.identity }

// CloseIdle forgets what is known of a partition; the next use reads it again.
func (l *Log) CloseIdle(partition int) {
	p, err := l.stateOf(partition)
	if err != nil {
		return
	}
	p.mu.Lock()
	p.forget()
	p.mustReach.Store(0)
	p.unchanged.Store(false)
	p.mu.Unlock()
}

// forget makes the next write read what it depends on from the log. The caller holds p.mu.
func (p *partitionState) forget() { p.epoch, p.newestSeq, p.heads = 0, 0, nil }

// stateOf returns what is known of a partition; an error if there is no such partition.
func (l *Log) stateOf(partition int) (*partitionState, error) {
	if partition < 0 || partition >= len(l.partitions) {
		return nil, fmt.Errorf("%w: there is no partition %d", roomlog.ErrRefused, partition)
	}
	return l.partitions[partition], nil
}

// Close closes the connection, after calls under way.
func (l *Log) Close() error {
	if l.calls.close() {
		l.nc.Close()
	}
	return nil
}

// openCalls counts the calls of a Log's methods under way, for Close.
type openCalls struct {
	ctx    context.Context // its end ends the calls
	cancel context.CancelFunc

	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

func newOpenCalls() *openCalls {
	c := &openCalls{}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// begin counts a call and returns its ctx, which ends after bound at the latest. The
// caller must call done. After close it returns an error.
func (c *openCalls) begin(ctx context.Context, bound time.Duration) (_ context.Context, done func(), err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, nil, fmt.Errorf("%w: the log is closed", roomlog.ErrRefused)
	}
	c.wg.Add(1)
	ctx, cancel := context.WithTimeout(ctx, bound)
	stop := context.AfterFunc(c.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
		c.wg.Done()
	}, nil
}

// close refuses new calls and waits for those under way, which end within closeFor. It
// returns false if it was called before.
func (c *openCalls) close() bool {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return false
	}
	c.closed = true
	c.mu.Unlock()
	hurry := time.AfterFunc(closeFor, c.cancel)
	c.wg.Wait()
	hurry.Stop()
	c.cancel()
	return true
}
