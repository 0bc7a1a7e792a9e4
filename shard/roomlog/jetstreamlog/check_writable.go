package jetstreamlog

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

var _ roomlog.Checker = (*Log)(nil)

// checkTimeout limits CheckWritable and Inspect.
const checkTimeout = 2 * time.Second

// CheckWritable tries each kind of request that shards make. The requests are deliberately invalid (an impossible
// expected sequence, an erase without a message, a contradictory purge), so the server checks the NATS user's
// permissions and then rejects them. If no server responds, the check passes and shards wait for one. A missing purge
// permission only causes a warning, because older versions did not need it.
func (l *Log) CheckWritable(ctx context.Context) error {
	ctx, done, err := l.calls.begin(ctx, checkTimeout)
	if err != nil {
		return err
	}
	defer done()
	ctx, stop := l.denials.watch(ctx, "")
	defer stop()
	p := l.partitions[0]
	_, err = l.readOwner(ctx, p) // tests reading from the leader
	if err == nil {
		_, _, err = l.getFromReplica(ctx, p.stream, getMessageRequest{MultiLast: []string{p.ownerSubject}})
	}
	for _, subject := range []string{p.ownerSubject, topicSubject(p, "probe"), registryStream(l.cluster) + ".probe"} {
		if err == nil {
			err = l.probeWritePermission(ctx, subject)
		}
	}
	if err == nil && !p.denyDelete {
		_, err = l.nc.RequestWithContext(ctx, l.eraseSubject(p.stream), nil)
	}
	switch denied := explainDenial(ctx, nil); {
	case denied != nil:
		return fmt.Errorf("storage: %w", denied)
	case err != nil:
		l.logger.Warn("cannot verify that storage is writable; starting anyway", "err", err)
		return nil
	}
	purge := fmt.Appendf(nil, `{"filter":%q,"seq":1,"keep":1}`, topicSubject(p, "probe")) // an empty request would purge all messages
	l.nc.RequestWithContext(ctx, l.purgeSubject(p.stream), purge)                         //nolint:errcheck // a permission error cancels ctx
	if denied := explainDenial(ctx, nil); denied != nil {
		l.logger.Warn("the NATS user has no permission to purge streams, so expired messages will remain on the NATS servers", "err", denied)
	}
	return nil
}

// probeWritePermission publishes a message that the server must reject as stale. It returns an error if there is no reply or a
// different failure.
func (l *Log) probeWritePermission(ctx context.Context, subject string) error {
	m := nats.NewMsg(subject)
	expectNewest(m, subject, math.MaxInt64)
	reply, err := l.nc.RequestMsgWithContext(ctx, m)
	if err != nil {
		return err
	}
	var a publishAck
	if err := json.Unmarshal(reply.Data, &a); err != nil {
		return err
	}
	if a.Error != nil && a.Error.ErrorCode != codeStale && a.Error.ErrorCode != codeInFlight {
		return a.Error
	}
	return nil
}
