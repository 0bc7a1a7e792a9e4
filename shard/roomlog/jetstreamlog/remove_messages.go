package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Erasure, retention and replaced settings all remove NATS messages. This file has the requests that they share.

// eraseMessage makes all replicas overwrite a message.
func (l *Log) eraseMessage(ctx context.Context, stream string, streamSeq uint64) error {
	for {
		err := l.requestRemoval(ctx, stream, l.eraseSubject(stream), fmt.Sprintf(`{"seq":%d}`, streamSeq))
		if err == nil || errors.Is(err, nats.ErrPermissionViolation) {
			return err
		}
		// The erasure may have succeeded even though the reply was lost.
		if _, look := l.getFromLeader(ctx, stream, getMessageRequest{Seq: streamSeq}); errors.Is(look, errNoMessage) {
			return nil
		}
		if ctx.Err() != nil || ctxtime.Sleep(ctx, eraseRetryDelay) != nil {
			return unreachableError(stream, err)
		}
	}
}

// eraseSubject returns the API subject for erasing one message of a stream.
func (l *Log) eraseSubject(stream string) string { return l.apiPrefix + "STREAM.MSG.DELETE." + stream }

// purgeSubject returns the API subject for purging a stream.
func (l *Log) purgeSubject(stream string) string { return l.apiPrefix + "STREAM.PURGE." + stream }

// requestRemoval sends one erase or purge request to a stream's leader. It fails immediately on a permission
// violation.
func (l *Log) requestRemoval(ctx context.Context, stream, subject, request string) error {
	ctx, stop := l.denials.watch(ctx, subject)
	defer stop()
	ctx, cancel := l.canceler.begin(ctx, stream)
	defer cancel()
	reply, err := l.nc.RequestWithContext(ctx, subject, []byte(request))
	if denied := explainDenial(ctx, nil); err != nil && denied != nil {
		return fmt.Errorf("%w: %w", roomlog.ErrRefused, denied)
	}
	if err != nil {
		return err
	}
	var answer struct {
		Error   *jetstream.APIError `json:"error"`
		Success bool                `json:"success"`
	}
	if err := json.Unmarshal(reply.Data, &answer); err != nil {
		return err
	}
	if answer.Error != nil {
		return answer.Error
	}
	if !answer.Success {
		return fmt.Errorf("JetStream did not report success for the request %s with body %s", subject, request)
	}
	return nil
}
