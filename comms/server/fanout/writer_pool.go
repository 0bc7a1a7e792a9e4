package fanout

import (
	"context"
	"net"
	"sync"
	"time"
)

// At shutdown, a Pool closes closeConcurrency connections at a time, and waits up to goodbyeTimeout for each goodbye.
const (
	closeConcurrency = 100
	goodbyeTimeout   = 10 * time.Millisecond
)

// Pool owns the Writer of each of a server's connections, and the goroutines that write to slow peers and large
// rings.
type Pool struct {
	writeTimeout time.Duration // limit on a write that makes no progress
	goodbye      []byte        // sent to every peer at shutdown

	ctx     context.Context // canceled at shutdown
	cancel  context.CancelFunc
	wg      sync.WaitGroup // tracks the goroutines launched by start
	threads walkThreads
	buffers sync.Pool // reusable *[]byte buffers for combined or encrypted writes

	mu      sync.Mutex // no other lock is acquired while it is held
	writers map[*Writer]struct{}
	stopped bool // new connections and goroutines are rejected
}

// NewPool returns a Pool that closes any connection whose writes make no progress for writeTimeout. At shutdown it
// sends goodbye, which may be nil, to every peer.
func NewPool(writeTimeout time.Duration, goodbye []byte) *Pool {
	p := &Pool{writeTimeout: writeTimeout, goodbye: goodbye, writers: map[*Writer]struct{}{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.buffers.New = func() any { return new([]byte) }
	p.threads.pool, p.threads.wake.L = p, &p.threads.mu
	return p
}

// Run waits until ctx is canceled, then closes every connection and waits for all writers to stop.
func (p *Pool) Run(ctx context.Context) error {
	<-ctx.Done()
	p.mu.Lock()
	p.stopped = true
	writers := p.writers
	p.writers = map[*Writer]struct{}{}
	p.mu.Unlock()
	p.cancel()
	p.threads.stop()
	p.closeAll(writers, ctx.Err())
	p.wg.Wait()
	return ctx.Err()
}

// closeAll closes connections concurrently, because with TLS each close can block briefly on a peer that does not
// read.
func (p *Pool) closeAll(writers map[*Writer]struct{}, err error) {
	var ending sync.WaitGroup
	defer ending.Wait()
	semaphore := make(chan struct{}, closeConcurrency)
	for o := range writers {
		semaphore <- struct{}{}
		ending.Go(func() {
			defer func() { <-semaphore }()
			o.sendGoodbye()
			o.closeWithError(err)
		})
	}
}

// NewWriter returns the sending side of nc. The goroutine that closes nc then calls closed, exactly once: with nil
// after Close, and otherwise with the cause.
func (p *Pool) NewWriter(nc net.Conn, closed func(error)) *Writer {
	o := &Writer{pool: p, nc: nc, onClosed: closed}
	if sealer, ok := nc.(Sealer); !ok {
		o.descriptor.open(nc)
	} else if o.descriptor.open(sealer.Underlying()) {
		o.sealer = sealer
	}
	p.mu.Lock()
	stopped := p.stopped
	if !stopped {
		p.writers[o] = struct{}{}
	}
	p.mu.Unlock()
	if stopped {
		o.closeWithError(context.Canceled)
	}
	return o
}

// remove unregisters a closed connection.
func (p *Pool) remove(o *Writer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.writers, o)
}

// start runs f in a goroutine. It returns false, without running f, if the pool has stopped.
func (p *Pool) start(f func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return false
	}
	p.wg.Go(f)
	return true
}
