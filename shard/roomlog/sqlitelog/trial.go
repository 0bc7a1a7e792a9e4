package sqlitelog

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
)

const (
	// probeInterval is the time between SQLite probes while nothing fails. Each probe writes three new files, which
	// is more than everything else that an idle shard writes.
	probeInterval = 10 * time.Minute
	// ampleSpace is the number of free bytes above which a new file certainly fits.
	ampleSpace = 16 << 20
)

// probeCache remembers the last SQLite probe of a log's directory. All nodes in a process share it.
type probeCache struct {
	outdated atomic.Bool // a storage operation has failed since the probe

	mu          sync.Mutex
	succeededAt time.Time   // time of the last probe; zero if it failed
	dir         os.FileInfo // the directory that was probed
}

// invalidateProbe makes the next Inspect probe SQLite again. It is called after storage failures.
func (l *Log) invalidateProbe() { l.lastProbe.outdated.Store(true) }

// probeIfDue is like probe, but reuses a recent successful result if the directory is the same, is writable and has
// ample space.
func (l *Log) probeIfDue(ctx context.Context, free uint64) (fault *comms.Fault, full bool) {
	t, path := &l.lastProbe, l.partitionsDir()
	t.mu.Lock()
	defer t.mu.Unlock()
	dir, err := os.Stat(path)
	outdated := t.outdated.Swap(false) || time.Since(t.succeededAt) >= probeInterval
	if err == nil && !outdated && os.SameFile(dir, t.dir) && mayWrite(path) == nil && free >= ampleSpace {
		return nil, false
	}
	t.succeededAt = time.Time{}
	if fault, full = l.probe(ctx, "off"); fault == nil && err == nil {
		t.succeededAt, t.dir = time.Now(), dir
	}
	return fault, full
}
