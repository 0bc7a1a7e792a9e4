package idle

import (
	"container/heap"
	"context"
	"errors"
	"os"
	"sync"
	"syscall"
	"time"
)

// Owner is the user of a parked connection: an idle connection that the Watcher monitors so that no goroutine has to
// block reading it. The Watcher notifies the owner when it must resume reading.
type Owner interface {
	// Wake is called exactly once for each successful Park, possibly before Park returns. The argument is true if the
	// timeout expired and nothing else happened. Wake must not block.
	Wake(due bool)
}

// wakeStep is the resolution of timeouts. Rounding them lets many idle connections share one wakeup.
const wakeStep = 100 * time.Millisecond

// Entry is the state of one connection in a Watcher. The owner creates it once with NewEntry and embeds it, and may park
// it repeatedly.
type Entry struct {
	owner       Owner
	conn        syscall.RawConn
	wakeAt      time.Duration // timeout, relative to Watcher.created; accurate to wakeStep
	fd          int32         // the connection's file descriptor; valid only while it is parked
	heapIndex   int32         // 1 + index in Watcher.byWakeTime; 0 if not parked
	armedBefore bool          // the descriptor was previously added to the poller
}

// NewEntry returns the state for a connection. The conn must not be nil.
func NewEntry(owner Owner, conn syscall.RawConn) Entry { return Entry{owner: owner, conn: conn} }

// Watcher watches parked connections. Parking works only while Run is running.
type Watcher struct {
	created     time.Time
	firstParked chan struct{} // closed when a connection is parked for the first time

	mu           sync.Mutex
	running      bool          // Run is running, so connections can be parked
	poller       *poller       // created at the first Park
	pollerErr    error         // error from creating the poller
	byDescriptor []*Entry      // parked connections, indexed by descriptor; nil for others
	byWakeTime   wakeHeap      // parked connections, earliest timeout first
	deadline     time.Duration // the poller's deadline, relative to created; 0 for none
}

// NewWatcher returns an empty Watcher.
func NewWatcher() *Watcher { return &Watcher{created: time.Now(), firstParked: make(chan struct{})} }

// Run wakes the owners of connections that are readable or have timed out. When ctx is canceled, it wakes all
// remaining owners and returns. On systems that do not support parking, it returns nil early.
//
// It makes no system calls until a connection is parked, so that tests can use it with virtual time and in-memory
// connections.
func (l *Watcher) Run(ctx context.Context) error {
	l.mu.Lock()
	l.running = true
	l.mu.Unlock()
	select {
	case <-ctx.Done():
	case <-l.firstParked:
	}
	l.mu.Lock()
	p, err := l.poller, l.pollerErr
	l.running = p != nil
	l.mu.Unlock()
	switch {
	case p != nil:
		return l.runPoller(ctx, p)
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, errors.ErrUnsupported):
		return nil
	}
	return err
}

// runPoller is the main loop of Run, which starts at the first Park.
func (l *Watcher) runPoller(ctx context.Context, p *poller) (err error) {
	stop := context.AfterFunc(ctx, p.close) // interrupts the wait below
	defer stop()
	for ctx.Err() == nil && err == nil {
		var ready []int32
		ready, err = p.wait()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = nil
		}
		for _, fd := range ready {
			l.wakeReady(fd)
		}
		l.wakeDue()
	}
	l.stop()
	p.close()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// Park watches the connection until it is readable or closed, Wake is called, or the time until is reached. If Park
// returns true, the owner has been or will be woken, and the caller must stop reading. If it returns false, it has
// had no effect.
func (l *Watcher) Park(p *Entry, until time.Time) bool {
	added, armed := false, false
	p.conn.Control(func(fd uintptr) { //nolint:errcheck // a closed connection is not armed
		poller, armedBefore := l.add(p, int32(fd), until)
		if added = poller != nil; added {
			armed = poller.arm(int32(fd), armedBefore) == nil
		}
	})
	if added && !armed {
		// The descriptor could not be watched, so undo the parking. If the entry was already removed, its owner is
		// being woken, and Park must report success.
		return !l.remove(p)
	}
	return added
}

// Wake wakes the owner if p is parked. Call it after closing the connection locally, which epoll does not report.
func (l *Watcher) Wake(p *Entry) {
	if l.remove(p) {
		p.owner.Wake(false)
	}
}

// add registers p. It must precede arming the descriptor, because an event can arrive before arm returns. It returns
// the poller to arm, or nil if parking is unavailable.
func (l *Watcher) add(p *Entry, fd int32, until time.Time) (_ *poller, armedBefore bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.ensurePoller() {
		return nil, false
	}
	for int(fd) >= len(l.byDescriptor) {
		l.byDescriptor = append(l.byDescriptor, nil)
	}
	// If this slot holds another entry, its connection was closed and the descriptor number reused. Overwriting it is
	// safe, because whoever closed that connection calls Wake.
	l.byDescriptor[fd] = p
	armedBefore, p.armedBefore = p.armedBefore, true
	p.fd, p.wakeAt = fd, until.Sub(l.created)
	heap.Push(&l.byWakeTime, p)
	if p.heapIndex == 1 {
		l.setDeadline()
	}
	return l.poller, armedBefore
}

// ensurePoller creates the poller on first use, and reports whether connections can be parked.
func (l *Watcher) ensurePoller() bool {
	if l.running && l.poller == nil && l.pollerErr == nil {
		l.poller, l.pollerErr = newPoller()
		close(l.firstParked)
	}
	return l.running && l.poller != nil
}

// remove unparks p and reports whether it was parked. Only the caller that gets true wakes the owner, so concurrent
// events cause a single wakeup.
func (l *Watcher) remove(p *Entry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.removeLocked(p)
}

// removeLocked is remove for callers that hold l.mu.
func (l *Watcher) removeLocked(p *Entry) bool {
	if p == nil || p.heapIndex == 0 {
		return false
	}
	heap.Remove(&l.byWakeTime, int(p.heapIndex-1))
	if l.byDescriptor[p.fd] == p {
		l.byDescriptor[p.fd] = nil
	}
	return true
}

// wakeReady wakes the owner of the connection parked under fd.
func (l *Watcher) wakeReady(fd int32) {
	l.mu.Lock()
	var p *Entry
	if int(fd) < len(l.byDescriptor) {
		p = l.byDescriptor[fd]
	}
	parked := l.removeLocked(p)
	l.mu.Unlock()
	if parked {
		p.owner.Wake(false)
	}
}

// wakeDue wakes the owners whose timeouts have expired.
func (l *Watcher) wakeDue() {
	for {
		l.mu.Lock()
		if len(l.byWakeTime) == 0 || l.byWakeTime[0].wakeAt > time.Since(l.created) {
			l.setDeadline()
			l.mu.Unlock()
			return
		}
		p := l.byWakeTime[0]
		l.removeLocked(p)
		l.mu.Unlock()
		p.owner.Wake(true)
	}
}

// setDeadline sets the poller's deadline to the earliest timeout. The caller holds l.mu.
func (l *Watcher) setDeadline() {
	var next time.Duration
	var at time.Time
	if len(l.byWakeTime) > 0 {
		next = (max(l.byWakeTime[0].wakeAt, 0)/wakeStep + 1) * wakeStep
		at = l.created.Add(next)
	}
	if next != l.deadline && l.running {
		l.deadline = next
		l.poller.setDeadline(at)
	}
}

// stop disables parking and wakes the owners of all parked connections.
func (l *Watcher) stop() {
	l.mu.Lock()
	l.running = false
	all := l.byWakeTime
	l.byWakeTime, l.byDescriptor = nil, nil
	for _, p := range all {
		p.heapIndex = 0
	}
	l.mu.Unlock()
	for _, p := range all {
		p.owner.Wake(false)
	}
}

// wakeHeap implements heap.Interface, ordered by wakeAt.
type wakeHeap []*Entry

func (q wakeHeap) Len() int           { return len(q) }
func (q wakeHeap) Less(i, j int) bool { return q[i].wakeAt < q[j].wakeAt }

func (q wakeHeap) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].heapIndex, q[j].heapIndex = int32(i+1), int32(j+1)
}

func (q *wakeHeap) Push(x any) {
	p := x.(*Entry)
	*q = append(*q, p)
	p.heapIndex = int32(len(*q))
}

func (q *wakeHeap) Pop() any {
	last := len(*q) - 1
	p := (*q)[last]
	(*q)[last] = nil
	*q = (*q)[:last]
	p.heapIndex = 0
	return p
}
