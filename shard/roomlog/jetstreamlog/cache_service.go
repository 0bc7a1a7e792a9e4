package jetstreamlog

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// A machine that cached every stream would do the work of the whole cluster. Each stream is therefore cached only by its
// holders, the machines with a replica. This file answers the queries of other processes (cache_remote.go) from those
// caches, after the same check for freshness as for a local read.

const (
	// querySubject is followed by the name of a server. Its number is the version of the encoding: increment it when query,
	// result or a type in them gains a field, because an older holder would silently drop that.
	querySubject = "$PX.READ.1."
	// headerResultSize has the size of an encoded result, which is split into as many replies as NATS requires.
	headerResultSize = "Px-Result-Size"
	// headerNoResult has one of the following reasons.
	headerNoResult                              = "Px-No-Result"
	reasonMissing, reasonPending, reasonFailure = "missing", "pending", "failure"

	resultPartBytes = 256 << 10
	// maxResultBytes keeps a result from delaying the pings between servers. The stream returns larger ones in steps.
	maxResultBytes = 2 * pageBytes

	// A holder answers one bulk query at a time, and then rests for bulkRest times as long, but at most for maxBulkRest.
	bulkRest, maxBulkRest = 3, 20 * time.Millisecond
)

// serve answers the queries to this machine's server until the log is closed.
func (c *readCaches) serve() error {
	_, err := c.log.nc.Subscribe(querySubject+c.log.embedded.LocalName, func(request *nats.Msg) {
		ctx, done, err := c.log.calls.begin(context.Background(), cacheTimeout)
		if err != nil {
			request.RespondMsg(refusal(err)) //nolint:errcheck // the caller asks another holder anyway
			return
		}
		go func() {
			defer done()
			for _, reply := range c.repliesTo(ctx, request.Data) {
				request.RespondMsg(reply) //nolint:errcheck // as above
			}
		}()
	})
	return err
}

// repliesTo returns the replies to an encoded query.
func (c *readCaches) repliesTo(ctx context.Context, request []byte) (replies []*nats.Msg) {
	encoded, err := c.encodedResult(ctx, request)
	if err != nil {
		return []*nats.Msg{refusal(err)}
	}
	for part := range slices.Chunk(encoded, resultPartBytes) {
		replies = append(replies, &nats.Msg{Header: nats.Header{headerResultSize: {strconv.Itoa(len(encoded))}}, Data: part})
	}
	return replies
}

func (c *readCaches) encodedResult(ctx context.Context, request []byte) ([]byte, error) {
	q, err := decodeGob[query](request)
	if err != nil {
		return nil, err
	}
	if _, err := c.log.stateOf(q.Partition); err != nil {
		return nil, err
	}
	q.MaxBytes = min(q.MaxBytes, maxResultBytes) // A result that this has shortened is rejected below.
	found, err := c.read(ctx, q)
	if err != nil {
		return nil, err
	}
	encoded, err := encodeGob(found)
	if len(encoded) > maxResultBytes {
		return nil, readcache.ErrMissing
	}
	return encoded, err
}

// answerInTurn is like follower.answer, but leaves most of the machine's time to other work.
func (c *readCaches) answerInTurn(ctx context.Context, f *follower, q query) (result, error) {
	if err := c.bulkTurn.Acquire(ctx, 1); err != nil {
		return result{}, err
	}
	began := time.Now()
	found, err := f.answer(q)
	time.AfterFunc(min(bulkRest*time.Since(began), maxBulkRest), func() { c.bulkTurn.Release(1) })
	return found, err
}

// refusal returns the reply for an error. errorOfRefusal is its inverse.
func refusal(err error) *nats.Msg {
	reason := reasonFailure
	switch {
	case errors.Is(err, readcache.ErrMissing):
		reason = reasonMissing
	case errors.Is(err, errCachePending):
		reason = reasonPending
	}
	return &nats.Msg{Header: nats.Header{headerNoResult: {reason}}}
}

func errorOfRefusal(reply *nats.Msg) error {
	switch reply.Header.Get(headerNoResult) {
	case reasonMissing:
		return readcache.ErrMissing
	case reasonPending:
		return errCachePending
	}
	return errNoCache // This includes NATS's reply for a subject without subscribers.
}

// encodeGob is used instead of JSON, which would change text that is not valid UTF-8.
func encodeGob[T query | result](value T) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(value)
	return b.Bytes(), err
}

func decodeGob[T query | result](encoded []byte) (value T, err error) {
	err = gob.NewDecoder(bytes.NewReader(encoded)).Decode(&value)
	return value, err
}
