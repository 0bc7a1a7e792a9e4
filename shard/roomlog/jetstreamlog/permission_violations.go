package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/nats-io/nats.go"
)

// permissionWatchers cancels contexts when the server reports a permission violation. Denied requests get no reply, so callers
// would otherwise wait for their timeout.
type permissionWatchers struct {
	mu       sync.Mutex
	watchers map[*denialWatcher]bool
}

// denialWatcher waits for a permission violation.
type denialWatcher struct {
	subject string // empty matches any subject
	cancel  context.CancelCauseFunc
}

// watch returns a context that is cancelled by the next permission violation for subject, with that error as its
// cause. An empty subject matches all. The caller must call stop.
func (d *permissionWatchers) watch(ctx context.Context, subject string) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	w := &denialWatcher{subject, end}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.watchers[w] = true
	return ctx, func() {
		end(nil)
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.watchers, w)
	}
}

// notify cancels the watchers that match a permission violation. The server names the subject only in the error text.
func (d *permissionWatchers) notify(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for w := range d.watchers {
		if strings.Contains(err.Error(), w.subject) {
			w.cancel(err)
		}
	}
}

// explainDenial returns an error with advice if a permission violation cancelled ctx, which must come from watch.
// Otherwise it returns err.
func explainDenial(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if !errors.Is(cause, nats.ErrPermissionViolation) {
		return err
	}
	return fmt.Errorf("%w: grant the NATS user the permissions listed in px help clustering; if its inbox is private, set --nats-inbox-prefix", cause)
}
