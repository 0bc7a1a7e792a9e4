package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

var _ roomlog.Checker = (*Log)(nil)

// checkFor is how long CheckWritable takes at most.
const checkFor = 2 * time.Second

// CheckWritable tries each kind of request that shards make. The server refuses its writes, which
// expect what cannot be, its erasing, which names no message, and its purge, which contradicts itself,
// after it has looked whether the user may do that. While no server answers, nothing is known, and shards wait for them.
// Earlier versions did not purge: where the user may not, shards serve all the same.
func (l *Log) CheckWritable(ctx context.Context) error {
	ctx, done, err := l.calls.begin(ctx, checkFor)
	if err != nil {
		return err
	}
	defer done()
	ctx, stop := l.denials.watch(ctx, "")
	defer stop()
	p := l.partitions[0]
	_, _, err = l.readOwner(ctx, p) // asks the leader
	if err == nil {
		_, _, err = l.askReplica(ctx, p.stream, request{MultiLast: []string{p.ownerSubject}})
	}
	for _, subject := range []string{p.ownerSubject, topicSubject(p, "probe"), rollName(l.cluster) + ".probe"} {
		if err == nil {
			err = l.tryWrite(ctx, subject)
		}
	}
	if err == nil && !p.keepsAll {
		_, err = l.nc.RequestWithContext(ctx, l.eraseSubject(p.stream), nil)
	}
	switch denied := explainDenial(ctx, nil); {
	case denied != nil:
		return fmt.Errorf("room log: %w", denied)
	case err != nil:
		l.logger.Warn("whether the room log can be written to is not known yet", "err", err)
		return nil
	}
	purge := fmt.Appendf(nil, `{"filter":%q,"seq":1,"keep":1}`, topicSubject(p, "probe")) // servers would take an empty request for all messages
	l.nc.RequestWithContext(ctx, l.purgeSubject(p.stream), purge)                         //nolint:errcheck // a denial ends ctx
	if denied := explainDenial(ctx, nil); denied != nil {
		l.logger.Warn("messages that rooms remove will stay in the servers' files", "err", denied)
	}
	return nil
}

// tryWrite sends a message that cannot enter, and returns an error if there is no answer.
func (l *Log) tryWrite(ctx context.Context, subject string) error {
	m := nats.NewMsg(subject)
	expectNewest(m, subject, math.MaxInt64)
	reply, err := l.nc.RequestMsgWithContext(ctx, m)
	if err != nil {
		return err
	}
	var a ack
	if err := json.Unmarshal(reply.Data, &a); err != nil {
		return err
	}
	if a.Error != nil && a.Error.ErrorCode != codeStale && a.Error.ErrorCode != codeInFlight {
		return a.Error
	}
	return nil
}

// denials ends a context once the server says that the user lacks a permission. Requests
// without one have no answer, so they would be waited for.
type denials struct {
	mu       sync.Mutex
	watchers map[*watcher]bool
}

// watcher waits for a denial.
type watcher struct {
	subject string // "": any
	end     context.CancelCauseFunc
}

// watch returns a context that ends with the next denial of a subject as its cause, until stop is called. An empty
// subject stands for all.
func (d *denials) watch(ctx context.Context, subject string) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(ctx)
	w := &watcher{subject, end}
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

// note follows each denial. The server names the subject only in the error's text.
func (d *denials) note(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for w := range d.watchers {
		if strings.Contains(err.Error(), w.subject) {
			w.end(err)
		}
	}
}

// explainDenial returns what to do if a denial has ended ctx, a context of watch; else err.
func explainDenial(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if !errors.Is(cause, nats.ErrPermissionViolation) {
		return err
	}
	return fmt.Errorf("%w: allow the NATS user what cmd/THREE-MACHINES.md lists; if its inbox is private, name it with --nats-inbox-prefix", cause)
}
